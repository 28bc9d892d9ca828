using System.Globalization;
using Gantry.Model.Ingress;
using Gantry.Model.Services;
using static Gantry.Compose.Reading.ComposeProblemCollector;

namespace Gantry.Compose.Mapping.Traefik;

/// <summary>Reads the routers in the labels of one service.</summary>
/// <param name="stack">The labels of all services: Traefik's middlewares and services have global names.</param>
internal sealed class TraefikRouterReader(ServiceSpec service, TraefikLabels labels, IReadOnlyList<TraefikLabels> stack)
{
    // Traefik's own configuration names its entry points. These are the names in its documentation, and their usual
    // variants.
    private static readonly string[] HttpEntryPoints = ["web", "http", "insecure", "webinsecure", "80", "port80"];
    private static readonly string[] HttpsEntryPoints =
    [
        "websecure",
        "https",
        "secure",
        "websecured",
        "httpsecure",
        "443",
        "port443",
    ];

    /// <summary>Leaves out routers without a rule: Traefik serves those under the name of the container only.</summary>
    public IEnumerable<TraefikRouter> Read() =>
        from name in labels["http.routers"].Names
        let router = labels["http.routers"][name]
        where router["rule"].Exists
        select Read(name, router);

    /// <summary>
    /// Returns a name without <c>@docker</c> or <c>@swarm</c>; null if it is defined elsewhere than in labels.
    /// </summary>
    public static string? GetLocalName(string reference) =>
        reference.ToLowerInvariant().Split('@') is [_] or [_, "docker" or "swarm"] ? reference.Split('@')[0] : null;

    private TraefikRouter Read(string name, TraefikLabels options)
    {
        var rule = options["rule"].ReadText() ?? "";
        var router = new TraefikRouter(name, service.Name, TraefikRule.Parse(rule), new IngressRoute(0))
        {
            Priority =
                long.TryParse(options["priority"].ReadText(), CultureInfo.InvariantCulture, out var priority)
                && priority != 0
                    ? priority
                    : rule.Length,
        };
        router = new TraefikMiddlewareReader([labels, .. stack]).Apply(
            ReadEntryPoints(ReadService(router, options), options),
            options["middlewares"].ReadList()
        );
        if (!router.Rules.All(alternative => alternative.IsExact))
            return router with { Problem = $"Gantry does not support its rule {Quote(rule)}" };
        var needsCertificate = router.ServesHttps || router.RedirectsToHttps;
        return
            needsCertificate
            && router.Rules.Any(alternative =>
                alternative.Host is not { } host || IngressHostNameNormalizer.IsWildcard(host)
            )
            ? router with
            {
                Problem = "it uses TLS, and its rule has no full host name for a certificate",
            }
            : router;
    }

    private static TraefikRouter ReadEntryPoints(TraefikRouter router, TraefikLabels options)
    {
        var written = options["entrypoints"].ReadList();
        var names = written
            .Select(name => string.Concat(name.ToLowerInvariant().Where(char.IsAsciiLetterOrDigit)))
            .DefaultIfEmpty("web")
            .ToList();
        var (hasHttp, hasHttps) = (names.Exists(HttpEntryPoints.Contains), names.Exists(HttpsEntryPoints.Contains));
        var tls = options["tls"];
        var isTls = tls.ReadFlag() ?? (tls.Exists ? true : (bool?)null);
        tls.Skip([.. tls.Names.Except(["options"], StringComparer.OrdinalIgnoreCase)]);
        return hasHttp || hasHttps
            ? router with
            {
                ServesHttp = !isTls ?? hasHttp,
                ServesHttps = isTls ?? hasHttps,
            }
            : router with
            {
                Problem = $"its entry point {Quote(written[0])} may not be public, unlike web and websecure",
            };
    }

    private TraefikRouter ReadService(TraefikRouter router, TraefikLabels options)
    {
        var own = labels["http.services"];
        var reference = options["service"].ReadText() ?? (own.Names.ToList() is [var only] ? only : router.Name);
        if (
            GetLocalName(reference) is not { } name
            || (
                !own[name].Exists
                && options["service"].Exists
                && stack.Any(other => other["http.services"][name].Exists)
            )
        )
            return router with
            {
                Problem = $"its service {Quote(reference)} is not defined in the labels of {service.Name}",
            };
        return ReadLoadBalancer(router, own[name]["loadbalancer"]);
    }

    private TraefikRouter ReadLoadBalancer(TraefikRouter router, TraefikLabels balancer)
    {
        var scheme = balancer["server.scheme"].ReadText()?.ToLowerInvariant() ?? "http";
        if (FindPort(balancer["server.port"].ReadText()) is not { } port)
            return router with
            {
                Problem = "the container port is not set to a number in loadbalancer.server.port or `expose:`",
            };
        if (scheme is BackendTlsMapper.Https)
            return router with { Problem = "the scheme 'https' needs `protocol: https` and `backend_tls`" };
        if (scheme is not ("http" or "h2c"))
            return router with
            {
                Problem = $"Gantry connects to services over http, https or h2c, not {Quote(scheme)}",
            };
        balancer.Skip("passhostheader");
        var isSticky = balancer["sticky.cookie"].ReadFlag()
            ?? balancer["sticky"].ReadFlag()
            ?? balancer["sticky"].Exists;
        return router with
        {
            Route = new IngressRoute(port) { IsH2c = scheme is "h2c", IsSticky = isSticky },
        };
    }

    // Without a label, Traefik would take a port from the image, which is not known here.
    private int? FindPort(string? label)
    {
        if (label is null)
            return IngressRouteMapper.GetPorts(service.GetAllPorts(), service.Container) is [var only] ? only : null;
        return ushort.TryParse(label, NumberStyles.None, CultureInfo.InvariantCulture, out var port) && port > 0
            ? port
            : null;
    }
}
