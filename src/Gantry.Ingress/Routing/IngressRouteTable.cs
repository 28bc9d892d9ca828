using Gantry.Model.Ingress;

namespace Gantry.Ingress.Routing;

/// <summary>
/// Finds the route of a request: an exact host before a wildcard before a route for every host, and among those of one
/// host the longest path. Immutable.
/// </summary>
internal sealed class IngressRouteTable
{
    public static readonly IngressRouteTable Empty = new([]);

    private const string Wildcard = "*.";

    private readonly Dictionary<string, PathPrefixRoute[]> _exact;
    private readonly Dictionary<string, PathPrefixRoute[]> _wildcards;
    private readonly PathPrefixRoute[] _everyHost;

    /// <param name="routes">The routes. If two have the same host and path, the first one wins.</param>
    public IngressRouteTable(IReadOnlyList<ServiceRoute> routes)
    {
        var byHost = routes
            .SelectMany(r => r.Rule.Hosts.DefaultIfEmpty(""), (route, host) => (host, route))
            .GroupBy(r => r.host, r => r.route, StringComparer.Ordinal)
            .ToDictionary(g => g.Key, g => BuildEntries(g), StringComparer.Ordinal);
        _everyHost = byHost.GetValueOrDefault("") ?? [];
        _exact = byHost
            .Where(h => h.Key.Length > 0 && !h.Key.StartsWith(Wildcard, StringComparison.Ordinal))
            .ToDictionary(StringComparer.Ordinal);
        _wildcards = byHost
            .Where(h => h.Key.StartsWith(Wildcard, StringComparison.Ordinal))
            .ToDictionary(h => h.Key[Wildcard.Length..], h => h.Value, StringComparer.Ordinal);
    }

    /// <param name="host">The host as sent by the client, without the port.</param>
    /// <returns>Null if no route matches.</returns>
    public ServiceRoute? Find(string host, string path)
    {
        var name = IngressHostNameNormalizer.Normalize(host);
        if (_exact.TryGetValue(name, out var entries) && Find(entries, path) is { } exact)
            return exact;
        var dot = name.IndexOf('.', StringComparison.Ordinal);
        if (
            dot > 0
            && _wildcards.Count > 0
            && _wildcards.TryGetValue(name[(dot + 1)..], out entries)
            && Find(entries, path) is { } wild
        )
            return wild;
        return Find(_everyHost, path);
    }

    private static ServiceRoute? Find(PathPrefixRoute[] entries, string path)
    {
        foreach (var entry in entries)
        {
            if (entry.Matches(path))
                return entry.Route;
        }

        return null;
    }

    private static PathPrefixRoute[] BuildEntries(IEnumerable<ServiceRoute> routes) =>
        [
            .. from route in routes
            from path in route.Rule.Paths.DefaultIfEmpty("/")
            let prefix = IngressRoute.ToPrefix(path)
            orderby prefix.Length descending
            select new PathPrefixRoute(prefix, IsOpenEnded: path == $"{prefix}*", route with { Prefix = prefix }),
        ];

    /// <param name="Prefix">The prefix without a trailing slash. An empty prefix matches every path.</param>
    /// <param name="IsOpenEnded">The prefix may end within a segment.</param>
    private sealed record PathPrefixRoute(string Prefix, bool IsOpenEnded, ServiceRoute Route)
    {
        public bool Matches(string path) =>
            path.StartsWith(Prefix, StringComparison.Ordinal)
            && (IsOpenEnded || path.Length == Prefix.Length || path[Prefix.Length] == '/');
    }
}
