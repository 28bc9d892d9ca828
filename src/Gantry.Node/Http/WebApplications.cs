using Gantry.Http;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Gantry.Nodes.Http;

/// <summary>Builds the ASP.NET Core applications of a node.</summary>
internal static class WebApplications
{
    public static WebApplication Build(
        ILoggerFactory logs,
        Action<KestrelServerOptions> listen,
        Action<IServiceCollection> services
    )
    {
        // An empty builder: the others read appsettings.json from the working directory, watch that folder, and listen
        // on addresses from environment variables that may belong to another program.
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddSingleton(logs).AddRoutingCore();
        builder.Services.Configure<SocketTransportOptions>(options =>
        {
            options.CreateBoundListenSocket = ControlSocket.Bind;
            options.MaxReadBufferSize = ConnectionBudget.MaxReadAheadBytes;
        });
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel =>
            {
                kestrel.AddServerHeader = false;

                // A worker's logs, commands and forwarded ports share one connection. With the default window of
                // the connection, one client that stops reading blocks them all. Each stream keeps its own window.
                kestrel.Limits.Http2.MaxStreamsPerConnection = 1_000;
                kestrel.Limits.Http2.InitialConnectionWindowSize = int.MaxValue;
                listen(kestrel);
            });

        // Last, because Kestrel prefers the transport that was added last.
        services(builder.Services);
        return builder.Build();
    }
}
