using Gantry.Model.Ingress;

namespace Gantry.Compose.Mapping.Traefik;

/// <summary>Reads Traefik's <c>headers</c> middleware.</summary>
internal static class TraefikHeadersReader
{
    private static readonly (string Option, string Header, string Value)[] Flags =
    [
        ("framedeny", "X-Frame-Options", "DENY"),
        ("contenttypenosniff", "X-Content-Type-Options", "nosniff"),
        ("browserxssfilter", "X-XSS-Protection", "1; mode=block"),
        ("accesscontrolallowcredentials", "Access-Control-Allow-Credentials", "true"),
    ];

    private static readonly (string Option, string Header)[] Texts =
    [
        ("customframeoptionsvalue", "X-Frame-Options"),
        ("custombrowserxssvalue", "X-XSS-Protection"),
        ("contentsecuritypolicy", "Content-Security-Policy"),
        ("contentsecuritypolicyreportonly", "Content-Security-Policy-Report-Only"),
        ("referrerpolicy", "Referrer-Policy"),
        ("permissionspolicy", "Permissions-Policy"),
        ("featurepolicy", "Feature-Policy"),
        ("accesscontrolallowheaders", "Access-Control-Allow-Headers"),
        ("accesscontrolallowmethods", "Access-Control-Allow-Methods"),
        ("accesscontrolexposeheaders", "Access-Control-Expose-Headers"),
        ("accesscontrolmaxage", "Access-Control-Max-Age"),
    ];

    /// <returns>Null if a header is invalid, or the middleware also refuses requests.</returns>
    public static IngressRoute? Read(IngressRoute route, TraefikLabels options)
    {
        options.Skip("addvaryheader", "forcestsheader");
        route = route with
        {
            RequestHeaders = Merge(route.RequestHeaders, ReadCustom(options["customrequestheaders"])),
            ResponseHeaders = Merge(
                route.ResponseHeaders,
                [.. ReadKnown(options), .. ReadCustom(options["customresponseheaders"])]
            ),
            CorsOrigins = [.. route.CorsOrigins, .. options["accesscontrolalloworiginlist"].ReadList()],
        };
        var isValid = route
            .RequestHeaders.Concat(route.ResponseHeaders)
            .All(header => IngressRouteMapper.IsHeader(header.Key, header.Value));
        return isValid && !options["allowedhosts"].Exists ? route : null;
    }

    private static IEnumerable<(string, string)> ReadCustom(TraefikLabels headers) =>
        headers.Names.Select(name => (name, headers[name].ReadText() ?? ""));

    private static IEnumerable<(string, string)> ReadKnown(TraefikLabels options)
    {
        foreach (var (_, header, value) in Flags.Where(flag => options[flag.Option].ReadFlag() is true))
            yield return (header, value);
        foreach (var (option, header) in Texts)
        {
            if (options[option].ReadText() is { Length: > 0 } value)
                yield return (header, value);
        }

        var subdomains = options["stsincludesubdomains"].ReadFlag() is true ? "; includeSubDomains" : "";
        var preload = options["stspreload"].ReadFlag() is true ? "; preload" : "";
        if (options["stsseconds"].ReadText() is { Length: > 0 } and not "0" and var seconds)
            yield return ("Strict-Transport-Security", $"max-age={seconds}{subdomains}{preload}");
    }

    private static SortedDictionary<string, string> Merge(
        IReadOnlyDictionary<string, string> headers,
        IEnumerable<(string, string)> added
    )
    {
        var merged = new SortedDictionary<string, string>(headers.ToDictionary(), StringComparer.OrdinalIgnoreCase);
        foreach (var (name, value) in added)
            merged[name] = value;
        return merged;
    }
}
