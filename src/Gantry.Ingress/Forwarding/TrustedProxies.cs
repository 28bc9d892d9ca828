using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.HttpOverrides;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Gantry.Ingress.Forwarding;

/// <summary>
/// The proxies in front of the ingress that are trusted to report the client's address and use of TLS.
/// </summary>
/// <param name="ranges">The trusted address ranges, in CIDR notation.</param>
internal sealed class TrustedProxies(IEnumerable<string> ranges)
{
    private const string OriginalFor = "X-Original-For";
    private const string OriginalProto = "X-Original-Proto";

    private readonly ForwardedHeadersMiddleware _headers = new(
        static _ => Task.CompletedTask,
        NullLoggerFactory.Instance,
        Options.Create(CreateOptions(ranges))
    );

    /// <summary>Replaces the request's origin with that of the client behind the trusted proxies.</summary>
    public void Apply(HttpContext http)
    {
        _headers.ApplyForwarders(http);
        http.Request.Headers.Remove(OriginalFor);
        http.Request.Headers.Remove(OriginalProto);
    }

    private static ForwardedHeadersOptions CreateOptions(IEnumerable<string> ranges)
    {
        var options = new ForwardedHeadersOptions
        {
            ForwardedHeaders = ForwardedHeaders.XForwardedFor | ForwardedHeaders.XForwardedProto,
            ForwardLimit = null,
            OriginalForHeaderName = OriginalFor,
            OriginalProtoHeaderName = OriginalProto,
        };

        // By default, the middleware trusts the loopback address.
        options.KnownProxies.Clear();
        options.KnownIPNetworks.Clear();
        foreach (var range in ranges)
            options.KnownIPNetworks.Add(System.Net.IPNetwork.Parse(range));
        return options;
    }
}
