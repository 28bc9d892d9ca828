using System.Net;
using Gantry.Manager.Transport;
using Microsoft.AspNetCore.Http;

namespace Gantry.Nodes.Http;

/// <summary>
/// Refuses requests for a DNS name that is not this server's. Whoever owns a name can point it to any address, and
/// their page in a visitor's browser could then read what is served there (DNS rebinding).
/// </summary>
/// <param name="names">The DNS names in the server's certificate.</param>
internal sealed class HostHeaderCheck(IReadOnlyList<string> names)
{
    public Task InvokeAsync(HttpContext http, RequestDelegate next)
    {
        var host = http.Request.Host.Host.TrimEnd('.');

        // Workers may join by any name: they know the manager by its CA, and prove themselves with a join token or a
        // certificate. Health checks of load balancers may name no host; browsers always do.
        return
            host.Length == 0
            || IPAddress.TryParse(host, out _)
            || names.Contains(host, StringComparer.OrdinalIgnoreCase)
            || http.Request.Path.StartsWithSegments("/v1/link")
            ? next(http)
            : ProblemResponseMiddleware.WriteAsync(
                http,
                ApiProblemFactory
                    .CreateMisdirected(
                        $"This server is not known by the name '{host}'. Use its IP address, or start it with --tls-san {host}."
                    )
                    .Problem
            );
    }
}
