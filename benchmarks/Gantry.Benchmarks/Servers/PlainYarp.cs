using System.Net;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Yarp.ReverseProxy.Forwarder;

namespace Gantry.Benchmarks.Servers;

/// <summary>Kestrel and YARP's forwarder with nothing around them: no routes, guards or log. It runs as a process of its own.</summary>
internal static class PlainYarp
{
    public const string Command = "--serve-yarp";

    public static async Task RunAsync(int http, int https, string pemFile, string origin)
    {
        using var certificate = X509Certificate2.CreateFromPemFile(pemFile);
        using var client = new HttpMessageInvoker(
            new SocketsHttpHandler
            {
                UseProxy = false,
                AllowAutoRedirect = false,
                UseCookies = false,
                ActivityHeadersPropagator = null,
            }
        );
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.Services.AddHttpForwarder();
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel =>
            {
                kestrel.Listen(IPAddress.Loopback, http);
                kestrel.Listen(IPAddress.Loopback, https, listen => listen.UseHttps(certificate));
            });
        await using var application = builder.Build();
        var forwarder = application.Services.GetRequiredService<IHttpForwarder>();
        application.Run(async context => await forwarder.SendAsync(context, origin, client));
        await application.RunAsync();
    }
}
