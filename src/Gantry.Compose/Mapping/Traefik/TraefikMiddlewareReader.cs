using Gantry.Model.Ingress;
using static Gantry.Compose.Reading.ComposeProblemCollector;

namespace Gantry.Compose.Mapping.Traefik;

/// <summary>Turns the middlewares of one router into options of its route.</summary>
/// <param name="sources">The labels in which a middleware is looked for, in this order.</param>
internal sealed class TraefikMiddlewareReader(IReadOnlyList<TraefikLabels> sources)
{
    /// <summary>A limit that stops recursion when middleware chains include each other.</summary>
    private const int MaxMiddlewares = 100;

    private int _count;

    public TraefikRouter Apply(TraefikRouter router, IEnumerable<string> references) =>
        references.Aggregate(router, Apply);

    private TraefikRouter Apply(TraefikRouter router, string reference)
    {
        var name = TraefikRouterReader.GetLocalName(reference);
        var definition = name is null
            ? null
            : sources.Select(labels => labels["http.middlewares"][name]).FirstOrDefault(node => node.Exists);
        if (definition is null)
            return router with
            {
                HasUnknownMiddleware = true,
                Problem = $"its middleware {Quote(reference)} is not defined in the labels of this stack",
            };
        return
            definition.Names.ToList() is [var type]
            && ++_count <= MaxMiddlewares
            && TryApply(router, type.ToLowerInvariant(), definition[type]) is { } next
            ? next
            : router with
            {
                HasUnknownMiddleware = true,
                Problem = $"Gantry does not support its middleware {Quote(reference)} with these options",
            };
    }

    private TraefikRouter? TryApply(TraefikRouter router, string type, TraefikLabels options)
    {
        if (type is "chain")
            return Apply(router, options["middlewares"].ReadList());
        if (type is "redirectscheme")
        {
            options.Skip("permanent");
            return options["scheme"].ReadText() is "https" ? router with { RedirectsToHttps = true } : null;
        }

        // The ingress retries by itself. The others keep no client out, so their labels only cause warnings.
        if (type is "retry")
            options.Skip("attempts", "initialinterval");
        if (type is "retry" or "circuitbreaker" or "contenttype" or "errors" or "inflightreq")
            return router;
        return ReadOptions(router, type, options) is { } route ? router with { Route = route } : null;
    }

    private static IngressRoute? ReadOptions(TraefikRouter router, string type, TraefikLabels options) =>
        type switch
        {
            "basicauth" => ReadBasicAuth(router.Route, options),
            "buffering" => options["maxrequestbodybytes"].ReadNumber(0) is { } bytes
                ? router.Route with
                {
                    MaxBodyBytes = bytes,
                }
                : null,
            "compress" => router.Route with { Compresses = options.ReadFlag() ?? true },
            "forwardauth" => ReadForwardAuth(router.Route, options),
            "headers" => TraefikHeadersReader.Read(router.Route, options),
            "ipallowlist" or "ipwhitelist" => ReadAllowList(router.Route, options),
            "ratelimit" => ReadRateLimit(router.Route, options),
            _ => TraefikRewriteReader.Read(router, type, options),
        };

    private static IngressRoute? ReadRateLimit(IngressRoute route, TraefikLabels options)
    {
        if (
            route.RateLimit is not null
            || options["average"].ReadNumber(0) is not { } average
            || options["burst"].ReadNumber(1) is not { } burst
            || options["period"].ReadDuration("1s") is not { Ticks: > 0 } period
        )
            return null;
        var window = IngressRouteMapper.Periods.Values.FirstOrDefault(
            span => span.Ticks % period.Ticks == 0,
            TimeSpan.FromHours(1)
        );
        return average == 0
            ? route
            : route with
            {
                RateBurst = (int)Math.Clamp(burst, 1, int.MaxValue),
                RateLimit = new RateLimit(
                    (int)Math.Clamp(Math.Round(average * (window / period)), 1, int.MaxValue),
                    window
                ),
            };
    }

    // A service that trusts headerField would take the user's name from the client.
    private static IngressRoute? ReadBasicAuth(IngressRoute route, TraefikLabels options)
    {
        var users = options["users"].ReadList();
        if (
            route.NeedsPassword()
            || users.Length == 0
            || !users.All(IngressRouteMapper.IsUser)
            || options["headerfield"].Exists
        )
            return null;
        return route with
        {
            BasicAuthUsers = users,
            RequestHeaders = options["removeheader"].ReadFlag() is true
                ? new Dictionary<string, string>(route.RequestHeaders, StringComparer.OrdinalIgnoreCase)
                {
                    ["Authorization"] = "",
                }
                : route.RequestHeaders,
        };
    }

    // Here and below, an option that is left out could let more clients in.
    private static IngressRoute? ReadAllowList(IngressRoute route, TraefikLabels options)
    {
        var ranges = options["sourcerange"].ReadList().Select(IpRangeNormalizer.Normalize).ToList();
        return route.Allow.Count == 0 && ranges.Count > 0 && !ranges.Contains(null) && !options.FindUnread().Any()
            ? route with
            {
                Allow = [.. ranges.OfType<string>()],
            }
            : null;
    }

    // Which proxies are trusted is a setting of the node.
    private static IngressRoute? ReadForwardAuth(IngressRoute route, TraefikLabels options)
    {
        var policy = new ForwardAuthPolicy(options["address"].ReadText() ?? "")
        {
            CopyHeaders = options["authresponseheaders"].ReadList(),
            CopyCookies = options["addauthcookiestoresponse"].ReadList() is [_, ..] cookies ? cookies : null,
        };
        options.Skip("trustforwardheader", "maxresponsebodysize", "preservelocationheader");
        return route.ForwardAuth is null && ForwardAuthPolicy.IsAddress(policy.Address) && !options.FindUnread().Any()
            ? route with
            {
                ForwardAuth = policy,
            }
            : null;
    }
}
