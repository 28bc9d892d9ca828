#!/usr/bin/env bash
# .NET 10.0.12 under Yarp.ReverseProxy 2.3.0.
#
# Guess: YARP has no retries, so a POST reaches the service once.
# Seen:  if the service reads the request and closes the connection, a POST without Content-Length arrives four times, each
#        on a new connection. SocketsHttpHandler repeats it. With "Content-Length: 0", the same POST arrives once.
set -euo pipefail
folder="$(mktemp -d)"
trap 'rm -rf "$folder"' EXIT
cd "$folder"
cat >program.cs <<'CS'
#:sdk Microsoft.NET.Sdk.Web
#:package Yarp.ReverseProxy@2.3.0
using System.Net;
using System.Net.Sockets;
using System.Text;
using Yarp.ReverseProxy.Forwarder;

var received = 0;
using var service = new TcpListener(IPAddress.Loopback, 0);
service.Start();
_ = Task.Run(async () =>
{
    while (true)
    {
        using var connection = await service.AcceptSocketAsync();
        await connection.ReceiveAsync(new byte[4096]);
        received++;
    }
});

var builder = WebApplication.CreateSlimBuilder();
builder.Logging.ClearProviders();
builder.WebHost.UseUrls("http://127.0.0.1:0");
builder.Services.AddHttpForwarder();
await using var proxy = builder.Build();
using var client = new HttpMessageInvoker(new SocketsHttpHandler { UseProxy = false });
var forwarder = proxy.Services.GetRequiredService<IHttpForwarder>();
proxy.Run(async http => await forwarder.SendAsync(http, $"http://{service.LocalEndpoint}", client));
await proxy.StartAsync();

foreach (var length in new[] { "", "Content-Length: 0\r\n" })
{
    received = 0;
    using var visitor = new TcpClient("127.0.0.1", new Uri(proxy.Urls.First()).Port);
    await visitor.Client.SendAsync(Encoding.ASCII.GetBytes($"POST / HTTP/1.1\r\nHost: a.test\r\n{length}\r\n"));
    await visitor.Client.ReceiveAsync(new byte[4096]);
    Console.WriteLine($"seen length={length != ""} arrivals={received}");
}
CS
dotnet run program.cs 2>/dev/null | grep '^seen' | tee seen
diff seen - <<'SEEN'
seen length=False arrivals=4
seen length=True arrivals=1
SEEN
