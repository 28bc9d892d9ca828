#!/usr/bin/env bash
# Yarp.ReverseProxy 2.3.0.
#
# Guess: a proxy drops only hop-by-hop headers.
# Seen:  Upgrade-Insecure-Requests, which browsers send for the origin server, does not reach the service.
set -euo pipefail
folder="$(mktemp -d)"
trap 'rm -rf "$folder"' EXIT
cat >"$folder/program.cs" <<'CS'
#:sdk Microsoft.NET.Sdk.Web
#:package Yarp.ReverseProxy@2.3.0
using Yarp.ReverseProxy.Forwarder;

await using var service = Listen(_ => { });
service.Run(http => http.Response.WriteAsync($"{http.Request.Headers.ContainsKey("Upgrade-Insecure-Requests")}"));
await service.StartAsync();

await using var proxy = Listen(services => services.AddHttpForwarder());
using var client = new HttpMessageInvoker(new SocketsHttpHandler());
var forwarder = proxy.Services.GetRequiredService<IHttpForwarder>();
proxy.Run(async http => await forwarder.SendAsync(http, service.Urls.First(), client));
await proxy.StartAsync();

using var asking = new HttpClient();
asking.DefaultRequestHeaders.Add("Upgrade-Insecure-Requests", "1");
using var response = await asking.GetAsync(proxy.Urls.First());
Console.WriteLine($"passed Upgrade-Insecure-Requests {await response.Content.ReadAsStringAsync()}");

static WebApplication Listen(Action<IServiceCollection> services)
{
    var builder = WebApplication.CreateSlimBuilder();
    builder.Logging.ClearProviders();
    builder.WebHost.UseUrls("http://127.0.0.1:0");
    services(builder.Services);
    return builder.Build();
}
CS
cd "$folder"
dotnet run program.cs 2>/dev/null | grep '^passed' | tee seen
diff seen - <<'SEEN'
passed Upgrade-Insecure-Requests False
SEEN
