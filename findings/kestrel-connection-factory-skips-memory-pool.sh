#!/usr/bin/env bash
# ASP.NET Core 10.0.12 on Linux.
#
# Guess: SocketConnectionContextFactory, the public way to give Kestrel sockets that another listener has accepted, uses the
#        same memory pool as Kestrel's own listener.
# Seen:  its connections rent from the process's shared array pool, and no public option chooses another. That pool keeps few
#        arrays, so the buffers of many closed connections become garbage.
set -euo pipefail
folder="$(mktemp -d)"
trap 'rm -rf "$folder"' EXIT
cd "$folder"
cat >program.cs <<'CS'
#:sdk Microsoft.NET.Sdk.Web
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging.Abstractions;

var builder = WebApplication.CreateEmptyBuilder(new());
builder.WebHost.UseKestrelCore();
var transport = builder.Build().Services.GetRequiredService<IConnectionListenerFactory>();
var kestrel = await transport.BindAsync(new IPEndPoint(IPAddress.Loopback, 0));
using var first = new TcpClient();
await first.ConnectAsync((IPEndPoint)kestrel.EndPoint);
Show("listener", (await kestrel.AcceptAsync())!);

using var listener = new TcpListener(IPAddress.Loopback, 0);
listener.Start();
using var second = new TcpClient();
await second.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
Show("factory", new SocketConnectionContextFactory(new(), NullLogger.Instance).Create(await listener.AcceptSocketAsync()));
Console.WriteLine($"seen options {typeof(SocketConnectionFactoryOptions).GetProperties().Count(option => option.Name.Contains("Pool"))}");

static void Show(string source, ConnectionContext connection) =>
    Console.WriteLine($"seen {source} {connection.Features.Get<IMemoryPoolFeature>()!.MemoryPool.GetType().Name}");
CS
dotnet run program.cs 2>/dev/null | grep '^seen' | tee seen
diff seen - <<'SEEN'
seen listener PinnedBlockMemoryPool
seen factory ArrayMemoryPool`1
seen options 0
SEEN
