namespace Gantry.SystemTests.Ingress;

/// <summary>
/// Every way in which Gantry's ingress differs from Caddy 2.6, by its reason. docs/ingress.md lists them for users.
/// </summary>
internal static class KnownDifferences
{
    public static readonly Dictionary<string, Func<Difference, bool>> All = new()
    {
        ["Caddy adds its name, and each announces its own HTTP/3."] = d =>
            d.Aspect is "response header server" or "response header alt-svc",
        ["Gantry adds these, as Traefik does."] = d =>
            d is { Aspect: "request header x-real-ip" or "request header x-forwarded-prefix", Caddy: null },
        ["Services trust these headers, so Gantry drops what a client claims in them."] = d =>
            d is { Aspect: "request header forwarded" or "request header x-forwarded-user", Gantry: null },
        ["Gantry's own redirects have a text, and are not cached."] = d =>
            d.Exchange.Host is ProxyPair.RedirectHost
            && d.Aspect.Replace("response ", "", StringComparison.Ordinal)
                is "body"
                    or "header content-length"
                    or "header content-type"
                    or "header cache-control"
                    or "header date",
        ["An empty body can be announced in several ways."] = d =>
            d.Aspect.Split(' ') is [var side, "header", "content-length" or "transfer-encoding"]
            && (side is "request" ? d.Exchange.Request : d.Exchange.Response).Body is null or [],
        [
            "On a route that rewrites, Caddy also encodes the rest of the path anew and merges its slashes. Gantry leaves it as it was sent."
        ] = d => d is { Aspect: "target", Exchange.Host: not ProxyPair.PlainHost } && d.Gantry == Rewrite(d.Exchange),
        ["Caddy writes the protocol of an upgrade in lower case."] = d =>
            d.Aspect is "request header upgrade" or "response header upgrade"
            && d.Caddy == d.Gantry?.ToLowerInvariant(),
        ["Kestrel adds a date to a 101 response, and Caddy a length."] = d =>
            d
                is {
                    Exchange.Pattern: ExchangePattern.Upgrade,
                    Aspect: "response header date" or "response header content-length"
                },
        ["Kestrel sends trailers only over HTTP/2 and 3."] = d =>
            d is { Aspect: "response trailer x-checksum", Exchange.IsHttp2: false, Gantry: null },
        [".NET passes on no interim response but 100 Continue."] = d =>
            d is { Aspect: "interim status", Caddy: "103", Gantry: null },
        [".NET's HTTP client joins the lines of a repeated header, which RFC 9110 allows."] = d =>
            d.Aspect is "request header x-twice" && d.Gantry == d.Caddy?.Replace("\n", ", ", StringComparison.Ordinal),
        ["Kestrel refuses an encoded NUL in a path."] = d => d.Exchange.Target is "/a%00b",
    };

    private static string Rewrite(Exchange exchange) =>
        exchange.Host is ProxyPair.StripHost
            ? exchange.Target["/api".Length..]
            : exchange.Target.Replace("/old/", "/new/", StringComparison.Ordinal);
}

/// <param name="Aspect">A key of <see cref="ExchangeRun.Seen"/>.</param>
/// <param name="Caddy">The value seen through Caddy, or null if it was absent.</param>
internal sealed record Difference(Exchange Exchange, string Aspect, string? Caddy, string? Gantry)
{
    public override string ToString() =>
        $"{Aspect}: Caddy {Shorten(Caddy)}, Gantry {Shorten(Gantry)} (HTTP/{(Exchange.IsHttp2 ? 2 : 1)} {Exchange.Method} "
        + $"{Exchange.Host} {Shorten(Exchange.Target)} {Exchange.Status} {Exchange.Pattern})";

    private static string Shorten(string? text) => text is null ? "none" : $"'{text[..Math.Min(60, text.Length)]}'";
}
