using System.Net;
using Gantry.Model.Networks;
using Gantry.Wire;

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
            var view = ClientVisibleNames.CreateForContainer(
                [names[network.Id]],
                [],
                network.Stack,
                network.IsInternal ? ExternalLookupPolicy.Unknown : ExternalLookupPolicy.Allowed
            );
            _subnets.Add((network.Subnet, view));
            if (network.Ipv6 is { } ipv6)
                _subnets.Add((ipv6.Subnet, view));
        }

        var closed = networks.Where(n => n.IsInternal).Select(n => n.Id).ToHashSet();
        foreach (var client in clients)
        {
            var outside =
                client.Servers.Count == 0 && client.Networks.Count > 0 && client.Networks.All(closed.Contains)
                    ? ExternalLookupPolicy.Denied
                    : ExternalLookupPolicy.Allowed;
            var view = ClientVisibleNames.CreateForContainer(
                [.. client.Networks.Where(names.ContainsKey).Select(id => names[id])],
                client.Servers,
                client.Stack,
                outside,
                BuildOwnNames(client, networks)
            );
            foreach (var address in client.Addresses)
                _clients[address] = view;
        }

        _host = ClientVisibleNames.CreateForHost([.. networks.Select(n => names[n.Id])]);
    }

    public static NameTable Empty { get; } = new([], []);

    /// <summary>
    /// Whether the client is known by its address, with all its networks, and not only by its subnet.
    /// </summary>
    public bool ContainsClient(IPAddress source) => _clients.ContainsKey(source) || IPAddress.IsLoopback(source);

    /// <returns>Null for an unknown client: its address is neither in a known subnet nor loopback.</returns>
    public ClientVisibleNames? FindView(IPAddress source)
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
        _host.FindName(address) is not null || _subnets.Any(s => s.Subnet.Contains(address));

    // A health check often calls its own service by name, as it may with Docker Compose. Without these names, the first
    // replica could never pass the check.
    private static Dictionary<string, NameTarget[]>? BuildOwnNames(
        DnsClientContainer client,
        IReadOnlyList<DnsNetwork> networks
    )
    {
        Dictionary<string, NameTarget[]>? names = null;
        var unserved =
            from id in client.Service is null ? [] : client.Networks
            from network in networks
            where network.Id == id
            from service in network.Services
            where !service.IsReady && service.Name == client.Service && service.Stack == client.Stack
            from address in client.Addresses.Where(network.Subnet.Contains)
            select new NameTarget(service, null, address);
        foreach (var self in unserved)
        {
            foreach (
                var name in NetworkNameIndex
                    .GetFullNames(self.Service)
                    .Concat(self.Service.Aliases)
                    .Append(self.Service.Name)
            )
                (names ??= new(StringComparer.OrdinalIgnoreCase)).TryAdd(name, [self]);
        }

        return names;
    }
}

/// <summary>
/// A container network of this node, with every service that has a name on it, on whatever node the service runs.
/// </summary>
/// <param name="Id">
/// Any text that is unique among the networks; <see cref="DnsClientContainer.Networks"/> refers to it.
/// </param>
/// <param name="Subnet">
/// The part of the network on this node: a client with an address in it is on this network.
/// </param>
internal sealed record DnsNetwork(string Id, IPNetwork Subnet, IReadOnlyList<DnsServiceEntry> Services)
{
    /// <summary>
    /// The stack that owns the network and has the containers that are not listed as clients. Null for an external
    /// network.
    /// </summary>
    public string? Stack { get; init; }

    /// <summary>
    /// Whether the network denies its containers external access. All of them are listed as clients, a moment after
    /// they have started.
    /// </summary>
    public bool IsInternal { get; init; }

    /// <summary>The same network with its IPv6 subnet and addresses; null if it has none.</summary>
    public DnsNetwork? Ipv6 { get; init; }
}

/// <summary>
/// Whether a client's queries for external names may leave the node. DNS queries can be used to exfiltrate data.
/// </summary>
internal enum ExternalLookupPolicy
{
    Allowed,

    /// <summary>All of the client's networks are internal, and its file names no DNS server.</summary>
    Denied,

    /// <summary>The client has just started on an internal network, and may be on others too.</summary>
    Unknown,
}

/// <summary>
/// A service as seen from one network. Without replicas it stays in the table: its name then has the virtual address or
/// none, which is a different answer from a name that does not exist.
/// </summary>
/// <param name="Aliases">Further names of the service on this network.</param>
internal sealed record DnsServiceEntry(
    string Stack,
    string Name,
    IReadOnlyList<string> Aliases,
    IReadOnlyList<DnsReplicaAddress> Replicas
)
{
    /// <summary>
    /// What the service's names resolve to, with or without replicas. If null, they resolve to the addresses of the
    /// replicas.
    /// </summary>
    public IPAddress? VirtualAddress { get; init; }

    public IReadOnlyList<ContainerPort> Ports { get; init; } = [];

    /// <summary>
    /// The service's running containers, ready or not, each with its <c>hostname</c> in place of the slot.
    /// </summary>
    public IReadOnlyList<DnsReplicaAddress> Hostnames { get; init; } = [];

    /// <inheritdoc cref="ServiceNetworkEndpoints.IsForming"/>
    public bool IsForming { private get; init; }

    public bool IsReady => Replicas.Count > 0 && !IsForming;

    public string FullName => $"{Stack}_{Name}";
}

/// <summary>One replica's address for a service on one network.</summary>
/// <param name="Slot">
/// The part after the dot in <c>web.1</c>: the slot's number, or the node's name for a global service.
/// </param>
internal sealed record DnsReplicaAddress(string Slot, IPAddress Address);

/// <summary>An address that a name resolves to: of one replica, or the virtual address of a service.</summary>
/// <param name="Slot">The slot, or null if the address stands for the whole service.</param>
internal sealed record NameTarget(DnsServiceEntry Service, string? Slot, IPAddress Address)
{
    /// <summary>
    /// The virtual address of a service without a ready replica.
    /// </summary>
    public bool IsUnserved { get; init; }

    /// <summary>A name that resolves to this address alone.</summary>
    public string HostName =>
        $"{(Slot is null ? "" : $"{Slot}.")}{Service.Name}.{Service.Stack}.{NetworkNameIndex.Domain}";
}
