#!/usr/bin/env bash
# .NET 10.0.12 on Linux, with OpenSSL 3.0 as the client.
#
# Guess: CipherSuitesPolicy only limits the suites of a server.
# Seen:  with a policy, no session is resumed, although AllowTlsResume is true.
set -euo pipefail
folder="$(mktemp -d)"
trap 'rm -rf "$folder"' EXIT
cd "$folder"
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost -keyout key.pem -out cert.pem 2>/dev/null
cat >program.cs <<'CS'
using System.Diagnostics;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;

var certificate = SslStreamCertificateContext.Create(X509Certificate2.CreateFromPemFile("cert.pem", "key.pem"), null, offline: true);
using var listener = new TcpListener(IPAddress.Loopback, 0);
listener.Start();
foreach (var policy in new[] { null, new CipherSuitesPolicy([TlsCipherSuite.TLS_AES_256_GCM_SHA384]) })
{
    foreach (var session in new[] { "-sess_out", "-sess_in" })
    {
        var connect = $"openssl s_client -connect {listener.LocalEndpoint} -servername localhost -ign_eof {session} session </dev/null 2>/dev/null";
        using var client = Process.Start("sh", ["-c", $"echo seen policy={policy is not null} $({connect} | grep -Eo '^(New|Reused)')"]);
        await using (var tls = new SslStream((await listener.AcceptTcpClientAsync()).GetStream()))
        {
            await tls.AuthenticateAsServerAsync(new SslServerAuthenticationOptions { ServerCertificateContext = certificate, CipherSuitesPolicy = policy });
            await tls.WriteAsync(new byte[] { 10 });
            await tls.ShutdownAsync();
        }
        await client.WaitForExitAsync();
    }
}
CS
dotnet run program.cs 2>/dev/null | grep '^seen' | tee seen
diff seen - <<'SEEN'
seen policy=False New
seen policy=False Reused
seen policy=True New
seen policy=True New
SEEN
