using Gantry.Manager.State;
using Gantry.Model.Ids;
using Gantry.Wire;

namespace Gantry.Manager.Orchestration.Endpoints;

/// <summary>
/// The healthy addresses of each service on each network, for one snapshot. Pure. Whatever is unchanged since the
/// previous snapshot is the same object, so that updates for a thousand nodes only compare references.
/// </summary>
internal sealed class NetworkServiceAddresses
{
    private readonly object _services;
    private readonly DnsPublishedNodes _publishedNodes;
    private readonly IReadOnlyDictionary<string, IReadOnlyList<ServiceOnNetwork>> _members;
    private readonly Dictionary<ServiceId, ServiceTaskAddresses> _addresses = [];
    private readonly Dictionary<string, IReadOnlyList<ServiceNetworkEndpoints>> _networks = new(StringComparer.Ordinal);

    private NetworkServiceAddresses(Snapshot state, NetworkServiceAddresses? before)
    {
        _services = state.Tables.Services;
        _publishedNodes = DnsPublishedNodes.Build(state, before?._publishedNodes);
        _members =
            before is not null && ReferenceEquals(before._services, _services)
                ? before._members
                : ServiceOnNetwork.GroupByNetwork(state);
        foreach (var (network, members) in _members)
            _networks[network] = BuildEndpoints(state, network, members, before);
    }

    /// <param name="before">The result for an earlier snapshot; null is slower but gives the same result.</param>
    public static NetworkServiceAddresses Build(Snapshot state, NetworkServiceAddresses? before = null) =>
        new(state, before);

    public DnsPublishedNodes Nodes => _publishedNodes;

    /// <summary>The services on a network, given by its full name.</summary>
    public IReadOnlyList<ServiceNetworkEndpoints> GetEndpoints(string network) =>
        _networks.GetValueOrDefault(network) ?? [];

    private IReadOnlyList<ServiceNetworkEndpoints> BuildEndpoints(
        Snapshot state,
        string network,
        IReadOnlyList<ServiceOnNetwork> members,
        NetworkServiceAddresses? before
    )
    {
        var known = before?._networks.GetValueOrDefault(network) ?? [];
        var byName = known.ToDictionary(s => s.FullName, StringComparer.Ordinal);
        var answers = new ServiceNetworkEndpoints[members.Count];
        for (var i = 0; i < members.Count; i++)
        {
            var (service, names, ports) = members[i];
            var same = byName.GetValueOrDefault(service.FullName);
            var addresses = GetAddresses(state, service.Id, before);
            var answer = new ServiceNetworkEndpoints(
                service.Stack,
                service.Name,
                names.ReuseIfEqual(same?.Aliases),
                addresses.GetAddresses(network)
            )
            {
                Ipv6Replicas = addresses.GetIpv6Addresses(network),
                Hostnames = addresses.GetHostnames(network),
                Fallbacks = addresses.GetFallbacks(network),
                IsForming = addresses.IsForming,
                VirtualAddress = service.VirtualAddresses.GetValueOrDefault(network),
                Ports = ports.ReuseIfEqual(same?.Ports),
            };
            answers[i] = answer == same ? same : answer;
        }

        return answers.ReuseIfEqual(known);
    }

    // A service is on several networks, and all its addresses are read at once.
    private ServiceTaskAddresses GetAddresses(Snapshot state, ServiceId id, NetworkServiceAddresses? before)
    {
        if (!_addresses.TryGetValue(id, out var addresses))
            _addresses[id] = addresses = ServiceTaskAddresses.Build(
                state,
                id,
                _publishedNodes.Names,
                before?._addresses.GetValueOrDefault(id)
            );
        return addresses;
    }
}

/// <summary>
/// The nodes whose task addresses may be published, with what <see cref="ServingTaskSelector"/> reads of them. Nodes
/// whose engine is down are included: their worker withdraws the addresses of containers that ended.
/// </summary>
/// <param name="Seen">The node records that this was built from.</param>
/// <param name="Names">The same object as before if unchanged.</param>
internal sealed record DnsPublishedNodes(object Seen, IReadOnlyDictionary<NodeId, PublishedNode> Names)
{
    public static DnsPublishedNodes Build(Snapshot state, DnsPublishedNodes? before)
    {
        var nodes = state.Tables.Nodes;
        if (before is not null && ReferenceEquals(before.Seen, nodes))
            return before;
        var names = nodes
            .Values.Where(n => !n.HasUnseenTasks)
            .ToDictionary(n => n.Id, n => new PublishedNode(n.Name, ServingTaskSelector.IsSilent(n)));
        return
            before is not null
            && names.Count == before.Names.Count
            && names.All(n => before.Names.GetValueOrDefault(n.Key) == n.Value)
            ? before with
            {
                Seen = nodes,
            }
            : new DnsPublishedNodes(nodes, names);
    }
}

/// <summary>The fields of a node that affect the published addresses.</summary>
internal sealed record PublishedNode(string Name, bool IsSilent);
