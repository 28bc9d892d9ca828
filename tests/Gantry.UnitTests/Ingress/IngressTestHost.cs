using System.Net;
using Gantry.Ingress.Forwarding;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Yarp.ReverseProxy.Forwarder;

namespace Gantry.UnitTests.Ingress;

/// <summary>Creates the web servers and the request handler for tests that send real requests.</summary>
internal static class IngressTestHost
{
    /// <returns>A server that is not started yet.</returns>
    public static WebApplication CreateServer(
        IPAddress address,
        HttpProtocols protocols = HttpProtocols.Http1AndHttp2,
        int port = 0
    )
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddLogging().AddHttpForwarder();
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel => kestrel.Listen(address, port, listen => listen.Protocols = protocols));
        return builder.Build();
    }

    public static RequestHandler CreateHandler(WebApplication server, ServiceRequestCounters? counters = null) =>
        new(
            new RequestForwarder(server.Services.GetRequiredService<IHttpForwarder>(), TimeProvider.System),
            counters ?? new ServiceRequestCounters(TimeProvider.System),
            new AccessLog(TimeProvider.System),
            TimeProvider.System
        );
}
