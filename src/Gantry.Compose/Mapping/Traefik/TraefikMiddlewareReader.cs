using Gantry.Model.Ingress;
using static Gantry.Compose.ComposeProblemCollector;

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
                Problem = $"Gantry does not support its middleware {Quote(reference)}",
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

        var route = type switch
        {
            "compress" => router.Route with { Compresses = options.ReadFlag() ?? true },
            "forwardauth" => ReadForwardAuth(router.Route, options),
            "headers" => TraefikHeadersReader.Read(router.Route, options),
            "ipallowlist" or "ipwhitelist" => ReadAllowList(router.Route, options),
            "stripprefix" => ReadStripPrefix(router, options),
            _ => null,
        };
        return route is null ? null : router with { Route = route };
    }

    private static IngressRoute? ReadStripPrefix(TraefikRouter router, TraefikLabels options)
    {
        var prefixes = options["prefixes"].ReadList().Select(IngressRoute.ToPrefix).ToHashSet();
        return prefixes.SetEquals(router.Rules.Select(rule => IngressRoute.ToPrefix(rule.Path ?? "")))
            ? router.Route with
            {
                StripsPrefix = true,
            }
            : null;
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
