// Where containers start and stop on the reader's own machine, its networks change, and browsers abort what they are loading.
// So each file is asked for again, and the page as a whole if that does not help: a module that failed once stays failed.
const mostTries = 5;
const pause = () => new Promise(done => setTimeout(done, 300));
let isStarted = false;

// Browsers keep nothing of a server whose certificate they do not know, so this page does. The names of these files change with their
// content. All are one entry of the cache, since reading sixty takes a tenth of a second; a header lists their addresses, types and sizes.
const cache = globalThis.caches?.open('gantry').catch(() => undefined);
const entry = '/runtime';
const kept = readKept().catch(() => new Map());
const used = new Map();
let hasFetched = false;

async function readKept() {
    const all = await (await cache).match(entry);
    const bytes = new Uint8Array(await all.arrayBuffer());
    let end = 0;
    return new Map(JSON.parse(all.headers.get('files')).map(([uri, type, size]) => [uri, { type, content: bytes.subarray(end, end += size) }]));
}

// Not before the page is there: storing ten megabytes takes half a second.
async function keep() {
    await pause();
    const store = await cache;
    if (store && hasFetched) {
        const files = JSON.stringify([...used].map(([uri, { type, content }]) => [uri, type, content.byteLength]));
        for (const old of await store.keys()) await store.delete(old);
        await store.put(entry, new Response(new Blob([...used.values()].map(file => file.content)), { headers: { files } }));
    }
    used.clear();
    (await kept).clear();
}

async function download(uri) {
    for (let tries = 1; ; tries++) {
        try {
            const answer = await fetch(uri);
            if (!answer.ok) throw new Error(`${uri} was answered with status ${answer.status}.`);
            hasFetched = true;
            return { type: answer.headers.get('content-type'), content: await answer.arrayBuffer() };
        } catch (failure) {
            if (tries === mostTries) throw failure;
            await pause();
        }
    }
}

async function load(uri) {
    const file = (await kept).get(uri) ?? await download(uri);
    used.set(uri, file);
    return new Response(file.content, { headers: { 'content-type': file.type } });
}

function add(name, attributes) {
    const element = document.createElement(name);
    for (const [key, value] of Object.entries(attributes)) element.setAttribute(key, value);
    document.head.append(element);
    return new Promise((loaded, failed) => Object.assign(element, { onload: loaded, onerror: failed }));
}

async function start() {
    // The application says so if the server does not answer.
    const asking = fetch('v1/me').catch(() => undefined);
    await new Promise(loaded => addEventListener('load', loaded));
    if (!document.getElementById('own-styles').sheet || !globalThis.gantry || !globalThis.logIn) throw new Error('A style sheet or script is missing.');
    const caller = await asking;
    const login = caller?.status === 401 ? logIn(caller.headers.has('Gantry-First-User')) : undefined;
    gantry.whenLoggedIn = () => login;
    // The application loads while the user types. A scanner, or a visitor at the wrong address, downloads only the form.
    if (login) await Promise.race([login, new Promise(typed => addEventListener('input', typed, { once: true }))]);
    const starting = startRuntime();
    // A failure loads the page again, which must not empty the form.
    starting.catch(() => { });
    await login;
    await starting;
    isStarted = true;
    await keep();
}

async function startRuntime() {
    await Promise.all([
        add('link', { rel: 'modulepreload', href: '_framework/dotnet.js' }),
        add('script', { src: '_framework/blazor.webassembly.js', autostart: 'false' }),
    ]);
    await Blazor.start({ loadBootResource: (type, name, uri) => type === 'dotnetjs' || type === 'manifest' ? undefined : load(uri) });
}

async function startOver() {
    if (isStarted) return;
    await globalThis.gantry?.whenLoggedIn?.();
    await pause();
    location.reload();
}

// The runtime reports some failures only here.
addEventListener('unhandledrejection', startOver);
start().catch(startOver);
