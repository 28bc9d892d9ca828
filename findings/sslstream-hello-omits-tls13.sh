#!/usr/bin/env bash
# .NET 10.0.12 on Linux, with OpenSSL 3.0 as the client.
#
# Guess: SslClientHelloInfo.SslProtocols has the versions that the client offers.
# Seen:  it lacks TLS 1.3, even for a client that offers nothing else and then gets it. A server that enables the reported
#        versions speaks TLS 1.2 with everybody.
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

var options = new SslServerAuthenticationOptions { ServerCertificate = X509Certificate2.CreateFromPemFile("cert.pem", "key.pem") };
using var listener = new TcpListener(IPAddress.Loopback, 0);
listener.Start();
using var client = Process.Start("sh", ["-c", $"openssl s_client -connect {listener.LocalEndpoint} -servername localhost -tls1_3 -quiet </dev/null 2>/dev/null"]);
await using var tls = new SslStream((await listener.AcceptTcpClientAsync()).GetStream());
await tls.AuthenticateAsServerAsync((_, hello, _, _) => { Console.WriteLine($"seen offered {hello.SslProtocols}"); return new(options); }, null);
Console.WriteLine($"seen negotiated {tls.SslProtocol}");
CS
dotnet run program.cs 2>/dev/null | grep '^seen' | tee seen
diff seen - <<'SEEN'
seen offered Tls, Tls12
seen negotiated Tls13
SEEN
