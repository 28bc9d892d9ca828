using System.Net;

namespace Gantry.Worker.Dns;

/// <summary>Index of every name on one network, in every spelling. Pure and immutable.</summary>
internal sealed class NetworkNameIndex
{
    /// <summary>
    /// Names below this domain are never forwarded. The top-level domain is reserved for private use (ICANN, 2024).
    /// </summary>
    public const string Domain = "gantry.internal";

    private readonly Dictionary<string, List<NameTarget>> _short = new(StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<string, Dictionary<string, List<NameTarget>>> _shortByStack = new(
        StringComparer.Ordinal
    );
    private readonly Dictionary<string, List<NameTarget>> _full = new(StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<IPAddress, string> _owners = [];
    private readonly string _suffix;

    public NetworkNameIndex(DnsNetwork network)
    {
        _suffix = $".{network.Id}";
        Ipv6 = network.Ipv6 is { } ipv6 ? new NetworkNameIndex(ipv6) : null;

        // Names above others exist, though without an address: "no such name" would deny all below them (RFC 8020).
        Add(_full, Domain, []);
        var isShared = network.Services.DistinctBy(s => s.Stack).Skip(1).Any();
        foreach (var service in network.Services)
        {
            var replicas = service.Replicas.Select(r => new NameTarget(service, r.Slot, r.Address)).ToList();

            // The virtual address resolves even without replicas, because programs such as nginx resolve a name once at
            // startup and exit if that fails.
            var targets = service.VirtualAddress is { } one
                ? [new NameTarget(service, null, one) { IsUnserved = !service.IsReady }]
                : replicas;
            Add(_full, $"{service.Stack}.{Domain}", []);
            foreach (var name in GetFullNames(service))
                AddForms(_full, name, targets, replicas);
            if (!_shortByStack.TryGetValue(service.Stack, out var own))
                _shortByStack[service.Stack] = own = isShared ? new(StringComparer.OrdinalIgnoreCase) : _short;
            foreach (var name in service.Aliases.Prepend(service.Name).Distinct(StringComparer.OrdinalIgnoreCase))
            {
                AddForms(_short, name, targets, replicas);
                if (isShared)
                    AddForms(own, name, targets, replicas);
            }

            foreach (var target in replicas.Concat(targets).Where(t => DnsNameEncoder.CanEncode(t.HostName)))
                _owners.TryAdd(target.Address, target.HostName);
        }

        foreach (var service in network.Services)
            AddHostnames(service);
    }

    /// <summary>The same names with their IPv6 addresses; null if the network has none.</summary>
    public NetworkNameIndex? Ipv6 { get; }

    public static string[] GetFullNames(DnsServiceEntry service) =>
        [service.FullName, $"{service.Name}.{service.Stack}", $"{service.Name}.{service.Stack}.{Domain}"];

    public IReadOnlyList<NameTarget>? Find(string name, bool onlyFullNames)
    {
        if (!onlyFullNames && _short.TryGetValue(name, out var targets))
            return targets;
        return _full.GetValueOrDefault(name);
    }

    /// <returns>The first part of <c>NAME.NETWORK</c>; null if the name does not end with this network.</returns>
    public string? RemoveNetworkName(string name) =>
        name.EndsWith(_suffix, StringComparison.OrdinalIgnoreCase) ? name[..^_suffix.Length] : null;

    /// <summary>Finds a short name among the services of one stack.</summary>
    public IReadOnlyList<NameTarget>? FindIn(string stack, string name) =>
        _shortByStack.GetValueOrDefault(stack)?.GetValueOrDefault(name);

    public string? FindName(IPAddress address) => _owners.GetValueOrDefault(address) ?? Ipv6?.FindName(address);

    // Hostnames are added last, so that `hostname: db` on the service db does not resolve to replicas that are not
    // ready.
    private void AddHostnames(DnsServiceEntry service)
    {
        foreach (
            var group in service
                .Hostnames.GroupBy(h => h.Slot, h => new NameTarget(service, null, h.Address))
                .Where(h => !_full.ContainsKey(h.Key))
        )
        {
            _short.TryAdd(group.Key, [.. group]);
            _shortByStack[service.Stack].TryAdd(group.Key, [.. group]);
        }
    }

    private static void AddForms(
        Dictionary<string, List<NameTarget>> names,
        string name,
        List<NameTarget> targets,
        List<NameTarget> replicas
    )
    {
        Add(names, name, targets);
        Add(names, $"tasks.{name}", replicas);
        foreach (var replica in replicas)
        {
            Add(names, $"{name}.{replica.Slot}", [replica]);
            Add(names, $"{replica.Slot}.{name}", [replica]);
        }
    }

    // Two services with the same alias share it, as with the engine's own aliases: both answer, unless only one has a
    // replica.
    private static void Add(Dictionary<string, List<NameTarget>> names, string name, IEnumerable<NameTarget> targets)
    {
        if (!names.TryGetValue(name, out var known))
            names.Add(name, known = []);
        known.AddRange(targets.ExceptBy(known.Select(t => t.Address), t => t.Address));
        if (known.Exists(t => !t.IsUnserved))
            known.RemoveAll(t => t.IsUnserved);
    }
}
