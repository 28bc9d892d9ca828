using Gantry.Model.Ingress;
using Gantry.Wire;

namespace Gantry.Compose.Mapping.Traefik;

/// <summary>
/// Chooses one router for each host and path of a stack. Traefik allows several, for different entry points and
/// conditions. Where Gantry cannot do the same, the stricter one counts.
/// </summary>
internal static class TraefikRouteSelector
{
    /// <summary>Every route needs a port, although a closed route never forwards requests to it.</summary>
    private static readonly IngressRoute DenyAllRoute = new(80) { Deny = ["0.0.0.0/0", "::/0"] };

    /// <param name="declared">The stack's own routes, which take precedence.</param>
    public static IEnumerable<(TraefikRouter Router, IngressRoute Route)> Select(
        List<TraefikRouter> routers,
        List<IngressRoute> declared
    )
    {
        var hosts = routers
            .SelectMany(
                router => router.Rules.Where(rule => rule.Host is not null || router.Problem is null),
                (_, rule) => rule.Host
            )
            .Union(declared.SelectMany(route => route.Hosts.DefaultIfEmpty()))
            .ToList();
        var taken = declared.SelectMany(route => route.Claims).ToHashSet();
        var choices =
            from ofHost in routers.SelectMany(router => GetMatches(router, hosts)).GroupBy(match => match.Host)
            let guards = ofHost.Where(match => match.Router is { IsGuard: true, IsPublic: true }).ToList()
            from same in ofHost.GroupBy(match => IngressRoute.ToPrefix(match.Path))
            where !taken.Contains($"{ofHost.Key ?? "*"}{same.Key.PadRight(1, '/')}")
            select Choose([.. same], guards);

        // Hosts with the same paths are one route, as in the rule.
        return from choice in choices
            group choice.Path by (choice.Router, choice.Tls, choice.AllowsHttp, choice.Host) into paths
            group paths by (
                paths.Key.Router,
                paths.Key.Tls,
                paths.Key.AllowsHttp,
                paths.Key.Host is null,
                string.Join(' ', paths)
            ) into route
            select (
                route.Key.Router,
                (route.Key.Router.Problem is null ? route.Key.Router.Route : DenyAllRoute) with
                {
                    Hosts = [.. route.Select(paths => paths.Key.Host).OfType<string>()],
                    Paths = route.First().SequenceEqual(["/"]) ? [] : [.. route.First()],
                    Tls = route.Key.Tls,
                    AllowsHttp = route.Key.AllowsHttp,
                }
            );
    }

    // In Gantry a route for a host comes before one for all hosts, so a router that protects a path needs a route on
    // each.
    private static IEnumerable<Match> GetMatches(TraefikRouter router, List<string?> hosts) =>
        from rule in router.Rules
        from host in rule.Host is null && (router.IsGuard || router.Problem is not null) ? hosts : [rule.Host]
        select new Match(router, host, rule.Path ?? "/");

    /// <param name="same">The matches of one host and path.</param>
    /// <param name="guards">
    /// The matches for the whole host that restrict access: with a higher priority, they also get longer paths.
    /// </param>
    private static Match Choose(List<Match> same, List<Match> guards)
    {
        var (host, path, priority) = (same[0].Host, same[0].Path, same.Max(match => match.Router.Priority));
        var candidates = same.Concat(
                guards.Where(guard =>
                    guard.Router.Priority > priority && path.StartsWith(guard.Path, StringComparison.Ordinal)
                )
            )
            .Select(match => match.Router)
            .OrderByDescending(GetRank)
            .ToList();
        var router = candidates[0];

        // Traefik's prefixes may end within a segment, and paths that one router protects must not fall through to
        // another.
        var choice = new Match(
            router,
            host,
            (router.IsGuard || !router.IsPublic) && !path.EndsWith('/') ? $"{path}*" : path
        );
        return router is { Problem: null } and ({ ServesHttps: true } or { RedirectsToHttps: true })
            ? choice with
            {
                Tls = IngressTlsKeywords.Auto,
                AllowsHttp = IsSameOverHttp(router, candidates),
            }
            : choice;
    }

    private static (bool, bool, bool, bool, long) GetRank(TraefikRouter router) =>
        (
            router.IsPublic,
            router.Problem is null || router.IsGuard,
            router.ServesHttps,
            router.IsGuard,
            router.Priority
        );

    // Plain HTTP is redirected to HTTPS unless this returns true. The two routes must be equal only if the HTTP router
    // restricts access, so different headers alone do not cause a redirect.
    private static bool IsSameOverHttp(TraefikRouter secure, List<TraefikRouter> candidates) =>
        candidates.Find(router => router.ServesHttp) is { Problem: null, RedirectsToHttps: false } plain
        && (!plain.IsGuard || JsonWithoutDefaults.Write(plain.Route) == JsonWithoutDefaults.Write(secure.Route));

    private sealed record Match(
        TraefikRouter Router,
        string? Host,
        string Path,
        string? Tls = null,
        bool AllowsHttp = false
    );
}
