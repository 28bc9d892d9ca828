using System.Net;
using Gantry.Model.Networks;

namespace Gantry.Worker.Dns;

/// <summary>
/// All names that this node's DNS answers, and which clients may see them. Immutable: a change creates a new table,
/// which replaces the old one with a single write to <see cref="DnsServer.Names"/>.
/// </summary>
internal sealed class NameTable
{
    private readonly List<(IPNetwork Subnet, ClientVisibleNames View)> _subnets = [];
    private readonly Dictionary<IPAddress, ClientVisibleNames> _clients = [];
    private readonly ClientVisibleNames _host;

    /// <param name="clients">Containers of this node that are on several networks or have their own DNS servers; all
    /// others are identified by their subnet. Networks that are not in <paramref name="networks"/> are ignored.</param>
    public NameTable(IReadOnlyList<DnsNetwork> networks, IReadOnlyList<DnsClientContainer> clients)
    {
        var names = networks.ToDictionary(n => n.Id, n => new NetworkNameIndex(n));
        foreach (var network in networks)
        {
            var view = ClientVisibleNames.Of([names[network.Id]], [], network.Stack, network.IsInternal ? ExternalLookupPolicy.Unknown : ExternalLookupPolicy.Allowed);
            _subnets.Add((network.Subnet, view));
            if (network.Ipv6 is { } ipv6)
                _subnets.Add((ipv6.Subnet, view));
        }

        var closed = networks.Where(n => n.IsInternal).Select(n => n.Id).ToHashSet();
        foreach (var client in clients)
        {
            var outside = client.Servers.Count == 0 && client.Networks.Count > 0 && client.Networks.All(closed.Contains) ? ExternalLookupPolicy.Denied : ExternalLookupPolicy.Allowed;
            var view = ClientVisibleNames.Of([.. client.Networks.Where(names.ContainsKey).Select(id => names[id])], client.Servers, client.Stack, outside, OwnNames(client, networks));
            foreach (var address in client.Addresses)
                _clients[address] = view;
        }

        _host = ClientVisibleNames.OfHost([.. networks.Select(n => names[n.Id])]);
    }

    public static NameTable Empty { get; } = new([], []);

    /// <summary>Whether the client is known by its address, with all its networks, and not only by its subnet.</summary>
    public bool Lists(IPAddress source) => _clients.ContainsKey(source) || IPAddress.IsLoopback(source);

    /// <returns>Null for an unknown client: its address is neither in a known subnet nor loopback.</returns>
    public ClientVisibleNames? ViewOf(IPAddress source)
    {
        if (_clients.TryGetValue(source, out var client))
            return client;
        if (IPAddress.IsLoopback(source))
            return _host;

        foreach (var (subnet, view) in _subnets)
        {
            if (subnet.Contains(source))
                return view;
        }

        return null;
    }

    /// <summary>
    /// Whether an address belongs to the cluster, visible to the client or not. Queries about such addresses are never
    /// forwarded.
    /// </summary>
    public bool Owns(IPAddress address) =>
        _host.NameOf(address) is not null || _subnets.Any(s => s.Subnet.Contains(address));

    // A health check often calls its own service by name, as it may with Docker Compose. The first replica could never pass it.
    private static Dictionary<string, NameTarget[]>? OwnNames(DnsClientContainer client, IReadOnlyList<DnsNetwork> networks)
    {
        Dictionary<string, NameTarget[]>? names = null;
        var unserved =
            from id in client.Service is null ? [] : client.Networks
            from network in networks
            where network.Id == id
            from service in network.Services
            where service.Replicas.Count == 0 && service.Name == client.Service && service.Stack == client.Stack
            from address in client.Addresses.Where(network.Subnet.Contains)
            select new NameTarget(service, null, address);
        foreach (var self in unserved)
        {
            foreach (var name in NetworkNameIndex.FullNamesOf(self.Service).Concat(self.Service.Aliases).Append(self.Service.Name))
                (names ??= new(StringComparer.OrdinalIgnoreCase)).TryAdd(name, [self]);
        }

        return names;
    }
}

/// <summary>
/// A container of this node whose address alone does not tell how to answer it, or others: it is on more than one network, on
/// one that is internal, that another stack owns or that has the same range on all nodes, or has a health check or its own DNS servers. The engine's resolver queries us
/// from inside the container, so we see only the address that its routes choose towards our gateway address, and must look up
/// its other networks by it.
/// </summary>
/// <param name="Addresses">All its addresses; any of them identifies it.</param>
/// <param name="Networks">Ids of its networks, the preferred first: the first that has an address for a name answers.</param>
internal sealed record DnsClientContainer(IReadOnlyList<IPAddress> Addresses, IReadOnlyList<string> Networks)
{
    /// <summary>DNS servers for names that we do not know, in order of preference. Empty uses the node's.</summary>
    public IReadOnlyList<IPEndPoint> Servers { get; init; } = [];

    /// <summary>Its stack, whose services have precedence over those of others with the same name. Null: none has.</summary>
    public string? Stack { get; init; }

    /// <summary>Its service in <see cref="Stack"/>, whose names lead to itself while no replica is ready. Null: unknown.</summary>
    public string? Service { get; init; }
}

/// <summary>A container network of this node, with every service that has a name on it, on whatever node the service runs.</summary>
/// <param name="Id">Any text that is unique among the networks; <see cref="DnsClientContainer.Networks"/> refers to it.</param>
/// <param name="Subnet">The part of the network on this node: a client with an address in it is on this network.</param>
internal sealed record DnsNetwork(string Id, IPNetwork Subnet, IReadOnlyList<DnsServiceEntry> Services)
{
    /// <summary>The stack that owns the network and has the containers that are not listed as clients. Null: an external network.</summary>
    public string? Stack { get; init; }

    /// <summary>It gives its containers no way out. All of them are listed as clients, a moment after they have started.</summary>
    public bool IsInternal { get; init; }

    /// <summary>The same network with its IPv6 subnet and addresses; null if it has none.</summary>
    public DnsNetwork? Ipv6 { get; init; }
}

/// <summary>Whether a client's questions about other names may leave the node. Questions can carry data out, too.</summary>
internal enum ExternalLookupPolicy
{
    Allowed,

    /// <summary>All its networks are internal, and its file names no DNS server.</summary>
    Denied,

    /// <summary>It has just started on an internal network, and may be on others too.</summary>
    Unknown,
}

/// <summary>
/// A service as seen from one network. Without replicas it stays in the table: its name then has the virtual address or
/// none, which is a different answer from a name that does not exist.
/// </summary>
/// <param name="Aliases">Further names of the service on this network.</param>
internal sealed record DnsServiceEntry(
    string Stack, string Name, IReadOnlyList<string> Aliases, IReadOnlyList<DnsReplicaAddress> Replicas)
{
    /// <summary>What the service's names resolve to, with or without replicas. Null: the addresses of the replicas.</summary>
    public IPAddress? VirtualAddress { get; init; }

    public IReadOnlyList<ContainerPort> Ports { get; init; } = [];

    /// <summary>Its running containers, ready or not, each with its <c>hostname</c> in place of the slot.</summary>
    public IReadOnlyList<DnsReplicaAddress> Hostnames { get; init; } = [];

    public string FullName => $"{Stack}_{Name}";
}

/// <summary>One replica's address for a service on one network.</summary>
/// <param name="Slot">The part after the dot in <c>web.1</c>: the slot's number, or the node's name for a global service.</param>
internal sealed record DnsReplicaAddress(string Slot, IPAddress Address);

/// <summary>An address that a name leads to: of one replica, or the virtual address of a service.</summary>
/// <param name="Slot">Null: the address stands for the whole service.</param>
internal sealed record NameTarget(DnsServiceEntry Service, string? Slot, IPAddress Address)
{
    /// <summary>The virtual address of a service without a ready replica: connections to it are refused for now.</summary>
    public bool IsUnserved { get; init; }

    /// <summary>A name that leads to this address alone.</summary>
    public string HostName => $"{(Slot is null ? "" : $"{Slot}.")}{Service.Name}.{Service.Stack}.{NetworkNameIndex.Domain}";
}

/// <summary>Index of every name on one network, in every spelling. Pure and immutable.</summary>
internal sealed class NetworkNameIndex
{
    /// <summary>Names below it are never forwarded. The top-level domain is reserved for private use (ICANN, 2024).</summary>
    public const string Domain = "gantry.internal";

    private readonly Dictionary<string, List<NameTarget>> _short = new(StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<string, Dictionary<string, List<NameTarget>>> _shortByStack = new(StringComparer.Ordinal);
    private readonly Dictionary<string, List<NameTarget>> _full = new(StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<IPAddress, string> _owners = [];

    public NetworkNameIndex(DnsNetwork network)
    {
        Ipv6 = network.Ipv6 is { } ipv6 ? new NetworkNameIndex(ipv6) : null;

        // Names above others exist, though without an address: "no such name" would deny all below them (RFC 8020).
        Add(_full, Domain, []);
        var isShared = network.Services.DistinctBy(s => s.Stack).Skip(1).Any();
        foreach (var service in network.Services)
        {
            var replicas = service.Replicas.Select(r => new NameTarget(service, r.Slot, r.Address)).ToList();

            // Also without replicas: programs such as nginx resolve a name once at their start, and exit if that fails.
            var targets = service.VirtualAddress is { } one ? [new NameTarget(service, null, one) { IsUnserved = replicas.Count == 0 }] : replicas;
            Add(_full, $"{service.Stack}.{Domain}", []);
            foreach (var name in FullNamesOf(service))
                AddForms(_full, name, targets, replicas);
            if (!_shortByStack.TryGetValue(service.Stack, out var own))
                _shortByStack[service.Stack] = own = isShared ? new(StringComparer.OrdinalIgnoreCase) : _short;
            foreach (var name in service.Aliases.Prepend(service.Name).Distinct(StringComparer.OrdinalIgnoreCase))
            {
                AddForms(_short, name, targets, replicas);
                if (isShared)
                    AddForms(own, name, targets, replicas);
            }

            foreach (var target in replicas.Concat(targets).Where(t => DnsNameEncoder.Fits(t.HostName)))
                _owners.TryAdd(target.Address, target.HostName);
        }

        foreach (var service in network.Services)
            AddHostnames(service);
    }

    /// <summary>The same names with their IPv6 addresses; null if the network has none.</summary>
    public NetworkNameIndex? Ipv6 { get; }

    public static string[] FullNamesOf(DnsServiceEntry service) => [service.FullName, $"{service.Name}.{service.Stack}", $"{service.Name}.{service.Stack}.{Domain}"];

    public IReadOnlyList<NameTarget>? Find(string name, bool onlyFullNames)
    {
        if (!onlyFullNames && _short.TryGetValue(name, out var targets))
            return targets;
        return _full.GetValueOrDefault(name);
    }

    /// <summary>Finds a short name among the services of one stack.</summary>
    public IReadOnlyList<NameTarget>? FindIn(string stack, string name) => _shortByStack.GetValueOrDefault(stack)?.GetValueOrDefault(name);

    public string? NameOf(IPAddress address) => _owners.GetValueOrDefault(address) ?? Ipv6?.NameOf(address);

    // After all other names: `hostname: db` on the service db must not lead to replicas that are not ready.
    private void AddHostnames(DnsServiceEntry service)
    {
        foreach (var same in service.Hostnames.GroupBy(h => h.Slot, h => new NameTarget(service, null, h.Address)).Where(h => !_full.ContainsKey(h.Key)))
        {
            _short.TryAdd(same.Key, [.. same]);
            _shortByStack[service.Stack].TryAdd(same.Key, [.. same]);
        }
    }

    private static void AddForms(Dictionary<string, List<NameTarget>> names, string name, List<NameTarget> targets, List<NameTarget> replicas)
    {
        Add(names, name, targets);
        Add(names, $"tasks.{name}", replicas);
        foreach (var replica in replicas)
        {
            Add(names, $"{name}.{replica.Slot}", [replica]);
            Add(names, $"{replica.Slot}.{name}", [replica]);
        }
    }

    // Two services with the same alias share it, as with the engine's own aliases: both answer, unless only one has a replica.
    private static void Add(Dictionary<string, List<NameTarget>> names, string name, IEnumerable<NameTarget> targets)
    {
        if (!names.TryGetValue(name, out var known))
            names.Add(name, known = []);
        known.AddRange(targets.ExceptBy(known.Select(t => t.Address), t => t.Address));
        if (known.Exists(t => !t.IsUnserved))
            known.RemoveAll(t => t.IsUnserved);
    }
}

/// <summary>The names that one client may see. Pure and immutable.</summary>
internal sealed class ClientVisibleNames
{
    private readonly NetworkNameIndex[] _networks;
    private readonly string? _stack;
    private readonly bool _onlyFullNames;
    private readonly Dictionary<string, NameTarget[]>? _own;
    private ClientVisibleNames? _ipv6;

    private ClientVisibleNames(IReadOnlyList<NetworkNameIndex> networks, IReadOnlyList<IPEndPoint> servers, string? stack, bool onlyFullNames, Dictionary<string, NameTarget[]>? own = null)
    {
        _own = own;
        _networks = [.. networks];
        _stack = stack;
        _onlyFullNames = onlyFullNames;
        Servers = servers;
    }

    /// <summary>DNS servers for names that we do not know. Empty uses the node's.</summary>
    public IReadOnlyList<IPEndPoint> Servers { get; }

    public ExternalLookupPolicy Outside { get; private init; }

    /// <summary>The names that a container of a stack on these networks sees.</summary>
    /// <param name="own">Names that lead to the container itself if they lead to nothing else.</param>
    public static ClientVisibleNames Of(IReadOnlyList<NetworkNameIndex> networks, IReadOnlyList<IPEndPoint> servers, string? stack, ExternalLookupPolicy outside, Dictionary<string, NameTarget[]>? own = null) =>
        new(networks, servers, stack, onlyFullNames: false, own)
        {
            Outside = outside,
            _ipv6 = networks.Any(n => n.Ipv6 is not null) ? new([.. networks.Select(n => n.Ipv6).OfType<NetworkNameIndex>()], [], stack, onlyFullNames: false) : null,
        };

    /// <summary>
    /// The names that the host sees: full names of every network. Short names are excluded, because they mean a
    /// different service in every stack. So is IPv6: all nodes have the same address there, and no answer would come back.
    /// </summary>
    public static ClientVisibleNames OfHost(IReadOnlyList<NetworkNameIndex> networks) => new(networks, [], stack: null, onlyFullNames: true);

    /// <returns>Null if this client may not see the name; empty if the service has neither a virtual address nor a replica in service.</returns>
    /// <remarks>
    /// While a service of the client's own stack has no replica, its clients must not reach one of another stack that has the
    /// same name: it may be somebody else's database. Nor does another stack's alias take the full name of a service.
    /// </remarks>
    public IReadOnlyList<NameTarget>? Find(string name)
    {
        IReadOnlyList<NameTarget>? found = null;
        if (_stack is not null)
        {
            foreach (var network in _networks)
                found = FirstWithAddress(found, network.FindIn(_stack, name));
        }

        found ??= FindOnAny(name, onlyFullNames: true) ?? (_onlyFullNames ? null : FindOnAny(name, onlyFullNames: false));
        return FirstWithAddress(found, _own?.GetValueOrDefault(name));
    }

    /// <param name="targets">What <see cref="Find"/> gave: on a network with IPv6 the name may be that of another service.</param>
    /// <returns>The IPv6 addresses of the same services.</returns>
    public IReadOnlyList<NameTarget> FindIpv6(string name, IReadOnlyList<NameTarget> targets) =>
        _ipv6?.Find(name) is { } found ? [.. found.Where(f => targets.Any(t => t.Service.Name == f.Service.Name && t.Service.Stack == f.Service.Stack && t.IsUnserved == f.IsUnserved))] : [];

    private IReadOnlyList<NameTarget>? FindOnAny(string name, bool onlyFullNames)
    {
        IReadOnlyList<NameTarget>? found = null;
        foreach (var network in _networks)
            found = FirstWithAddress(found, network.Find(name, onlyFullNames));
        return found;
    }

    // Only the first network with an address answers: mixing networks would return the same replica twice.
    // A virtual address without replicas gives way to an address at which something answers.
    private static IReadOnlyList<NameTarget>? FirstWithAddress(IReadOnlyList<NameTarget>? found, IReadOnlyList<NameTarget>? next) =>
        found switch
        {
            null or [] => next ?? found,
            [{ IsUnserved: true }, ..] when next is [{ IsUnserved: false }, ..] => next,
            _ => found,
        };

    /// <returns>The full name of the replica or service at this address, or null if it is on none of this client's networks.</returns>
    public string? NameOf(IPAddress address) =>
        _networks.Select(network => network.NameOf(address)).FirstOrDefault(name => name is not null);
}
