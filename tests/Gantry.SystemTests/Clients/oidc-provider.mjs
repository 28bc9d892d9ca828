// oidc-provider with its development login page. Arguments: its port, and Gantry's redirect URI.
// GET /mint?CLAIMS returns a JWT with the provider's key, as a CI system gives to a job. GET /rotate replaces that key.
import { createServer } from 'node:http';
import { createPublicKey, generateKeyPairSync, sign } from 'node:crypto';
import Provider from '/opt/oidc-provider/node_modules/oidc-provider/lib/index.js';

const [port, redirect] = process.argv.slice(2);
const issuer = `http://127.0.0.1:${port}`;
let kid = 'test';
let { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
const provider = new Provider(issuer, {
  clients: [{ client_id: 'gantry', client_secret: 'client secret', redirect_uris: [redirect] }],
  jwks: { keys: [{ ...privateKey.export({ format: 'jwk' }), kid }] },
  pkce: { required: () => true },
  claims: { email: ['email', 'email_verified'], profile: ['realm_access'] },
  findAccount: (_, sub) => ({
    accountId: sub,
    claims: () => ({ sub, email: `${sub}@example.com`, email_verified: true, realm_access: { roles: sub === 'guest' ? [] : ['staff', 'developers'] } }),
  }),
});
const serve = provider.callback();
const encode = value => Buffer.from(JSON.stringify(value)).toString('base64url');

createServer((request, response) => {
  const url = new URL(request.url, issuer);
  if (url.pathname === '/rotate') {
    kid += '-next';
    ({ privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 }));
    return response.end();
  }
  if (url.pathname === '/jwks')
    return response.end(JSON.stringify({ keys: [{ ...createPublicKey(privateKey).export({ format: 'jwk' }), kid }] }));
  if (url.pathname !== '/mint') return serve(request, response);
  const { life = 600, ...claims } = Object.fromEntries(url.searchParams);
  const exp = Math.floor(Date.now() / 1000) + Number(life);
  const text = `${encode({ alg: 'RS256', kid })}.${encode({ iss: issuer, sub: 'job', aud: 'gantry', exp, ...claims })}`;
  response.end(`${text}.${sign('sha256', Buffer.from(text), privateKey).toString('base64url')}`);
}).listen(port, '127.0.0.1');
