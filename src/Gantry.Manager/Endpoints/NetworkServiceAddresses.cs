using Gantry.Manager.State;
using Gantry.Model.Ids;
using Gantry.Model.Networks;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Model.Wire;

namespace Gantry.Manager.Endpoints;

/// <summary>
/// The healthy addresses of each service on each network, for one snapshot. Pure. Whatever is unchanged since the
/// previous snapshot is the same object, so that updates for a thousand nodes only compare references.
/// </summary>
internal sealed class NetworkServiceAddresses
{
    private readonly object _services;
    private readonly DnsPublishedNodes _heard;
    private readonly IReadOnlyDictionary<string, IReadOnlyList<ServiceOnNetwork>> _members;
    private readonly Dictionary<ServiceId, ServiceTaskAddresses> _addresses = [];
    private readonly Dictionary<string, IReadOnlyList<ServiceNetworkEndpoints>> _networks = new(StringComparer.Ordinal);

    private NetworkServiceAddresses(Snapshot state, NetworkServiceAddresses? before)
    {
        _services = state.Tables.Services;
        _heard = DnsPublishedNodes.In(state, before?._heard);
        _members = before is not null && ReferenceEquals(before._services, _services) ? before._members : ServiceOnNetwork.AllOf(state);
        foreach (var (network, members) in _members)
            _networks[network] = Answers(state, network, members, before);
    }

    /// <param name="before">The result for an earlier snapshot; null is slower but gives the same result.</param>
    public static NetworkServiceAddresses Of(Snapshot state, NetworkServiceAddresses? before = null) => new(state, before);

    public DnsPublishedNodes Nodes => _heard;

    /// <summary>The services on a network, given by its full name.</summary>
    public IReadOnlyList<ServiceNetworkEndpoints> On(string network) => _networks.GetValueOrDefault(network) ?? [];

    private IReadOnlyList<ServiceNetworkEndpoints> Answers(Snapshot state, string network, IReadOnlyList<ServiceOnNetwork> members, NetworkServiceAddresses? before)
    {
        var known = before?._networks.GetValueOrDefault(network) ?? [];
        var byName = known.ToDictionary(s => s.FullName, StringComparer.Ordinal);
        var answers = new ServiceNetworkEndpoints[members.Count];
        for (var i = 0; i < members.Count; i++)
        {
            var (service, names, ports) = members[i];
            var same = byName.GetValueOrDefault(service.FullName);
            var addresses = AddressesOf(state, service.Id, before);
            var answer = new ServiceNetworkEndpoints(service.Stack, service.Name, names.Unless(same?.Aliases), addresses.On(network))
            {
                Ipv6Replicas = addresses.Ipv6On(network),
                Hostnames = addresses.HostnamesOn(network),
                VirtualAddress = service.VirtualAddresses.GetValueOrDefault(network),
                Ports = ports.Unless(same?.Ports),
            };
            answers[i] = answer == same ? same : answer;
        }

        return answers.Unless(known);
    }

    // A service is on several networks, and all its addresses are read at once.
    private ServiceTaskAddresses AddressesOf(Snapshot state, ServiceId id, NetworkServiceAddresses? before)
    {
        if (!_addresses.TryGetValue(id, out var addresses))
            _addresses[id] = addresses = ServiceTaskAddresses.Of(state, id, _heard.Names, before?._addresses.GetValueOrDefault(id));
        return addresses;
    }
}

/// <summary>
/// The nodes whose task addresses may be published, with what <see cref="ServingTaskSelector"/> reads of them. Nodes whose
/// engine is down are included: their worker withdraws the addresses of containers that ended.
/// </summary>
/// <param name="Seen">The node records that this was built from.</param>
/// <param name="Names">The same object as before if unchanged.</param>
internal sealed record DnsPublishedNodes(object Seen, IReadOnlyDictionary<NodeId, PublishedNode> Names)
{
    public static DnsPublishedNodes In(Snapshot state, DnsPublishedNodes? before)
    {
        var nodes = state.Tables.Nodes;
        if (before is not null && ReferenceEquals(before.Seen, nodes))
            return before;
        var names = nodes.Values.Where(n => !n.HasUnseenTasks).ToDictionary(n => n.Id, n => new PublishedNode(n.Name, ServingTaskSelector.IsSilent(n)));
        return before is not null && names.Count == before.Names.Count && names.All(n => before.Names.GetValueOrDefault(n.Key) == n.Value)
            ? before with { Seen = nodes }
            : new DnsPublishedNodes(nodes, names);
    }
}

/// <summary>What the published addresses depend on in a node's record.</summary>
internal sealed record PublishedNode(string Name, bool IsSilent);

/// <summary>The addresses of one service's tasks in service, by network.</summary>
internal sealed class ServiceTaskAddresses
{
    private static readonly IReadOnlyList<ReplicaAddress> None = [];

    private readonly object? _tasks;
    private readonly IReadOnlyDictionary<NodeId, PublishedNode> _heard;
    private readonly int? _serving;
    private readonly Dictionary<(string Network, AddressKind Kind), IReadOnlyList<ReplicaAddress>> _networks;

    private ServiceTaskAddresses(object? tasks, int? serving, IReadOnlyDictionary<NodeId, PublishedNode> heard, Dictionary<(string Network, AddressKind Kind), IReadOnlyList<ReplicaAddress>> networks)
    {
        _tasks = tasks;
        _serving = serving;
        _heard = heard;
        _networks = networks;
    }

    /// <param name="heard">Names of the nodes whose addresses are published.</param>
    /// <param name="before">Unchanged parts are reused from it.</param>
    public static ServiceTaskAddresses Of(Snapshot state, ServiceId service, IReadOnlyDictionary<NodeId, PublishedNode> heard, ServiceTaskAddresses? before)
    {
        var (tasks, serving) = (state.MarkOf(service), state.Find(service)?.ServingRevision);
        if (before is not null && ReferenceEquals(before._tasks, tasks) && before._serving == serving && ReferenceEquals(before._heard, heard))
            return before;

        var networks = new Dictionary<(string Network, AddressKind Kind), List<ReplicaAddress>>();
        var servingTasks = ServingTaskSelector.Select(state, service, serving);
        foreach (var task in servingTasks)
        {
            if (task.NodeId is { } node && heard.TryGetValue(node, out var published))
                Add(networks, task, published.Name);
        }

        if (state.Find(service)?.FileSpec.Container.Hostname is not null)
            AddHostnames(networks, state, service, [.. servingTasks.Select(t => t.Id)], heard);
        return new ServiceTaskAddresses(tasks, serving, heard, networks.ToDictionary(n => n.Key, n => n.Value.Unless(before?._networks.GetValueOrDefault(n.Key))));
    }

    private static void Add(Dictionary<(string Network, AddressKind Kind), List<ReplicaAddress>> networks, ServiceTask task, string node)
    {
        foreach (var address in task.Observed.Addresses)
        {
            var kind = NetworkSubnetCalculator.IsIpv6(address.Address) ? AddressKind.Ipv6 : AddressKind.Ipv4;
            Add(networks, (address.Network, kind), ReplicaOf(task, node, address));
        }
    }

    private static void Add(Dictionary<(string Network, AddressKind Kind), List<ReplicaAddress>> networks, (string Network, AddressKind Kind) key, ReplicaAddress replica)
    {
        if (!networks.TryGetValue(key, out var replicas))
            networks[key] = replicas = [];
        replicas.Add(replica);
    }

    // As with the engine on one machine, also before they are ready: members of a cluster must find each other to become so.
    // Of several tasks with one hostname, those that serve come first, then those whose worker still reports.
    private static void AddHostnames(Dictionary<(string Network, AddressKind Kind), List<ReplicaAddress>> networks, Snapshot state, ServiceId service, HashSet<TaskId> serving, IReadOnlyDictionary<NodeId, PublishedNode> heard)
    {
        var named =
            from task in state.TasksOf(service)
            where task is { State: TaskState.Running, NodeId: { } node } && heard.ContainsKey(node) && ServingTaskSelector.IsWanted(state, task)
            group task by HostnameOf(state, task, heard) into same
            where Uri.CheckHostName(same.Key) == UriHostNameType.Dns
            from task in same.GroupBy(t => (serving.Contains(t.Id), ServingTaskSelector.IsConfirmed(state, t))).MaxBy(rank => rank.Key) ?? same.AsEnumerable()
            from address in task.Observed.Addresses
            where !NetworkSubnetCalculator.IsIpv6(address.Address)
            select (address.Network, Replica: new ReplicaAddress(same.Key, address.Address));
        foreach (var (network, replica) in named)
            Add(networks, (network, AddressKind.Hostname), replica);
    }

    private static string HostnameOf(Snapshot state, ServiceTask task, IReadOnlyDictionary<NodeId, PublishedNode> nodes) =>
        task.NodeId is { } node && state.FindRevision(task.ServiceId, task.Revision)?.Container.Hostname is { } template
            ? SwarmPlaceholderExpander.Expand(template, AssignedTask.PlaceholdersOf(task.Id, task.Slot, task.ServiceId, task.Stack, task.Service, node, nodes[node].Name))
            : "";

    /// <summary>Ordered by slot, or by node for a global service.</summary>
    public IReadOnlyList<ReplicaAddress> On(string network) => _networks.GetValueOrDefault((network, AddressKind.Ipv4)) ?? None;

    /// <returns>Null if they have none.</returns>
    public IReadOnlyList<ReplicaAddress>? Ipv6On(string network) => _networks.GetValueOrDefault((network, AddressKind.Ipv6));

    /// <inheritdoc cref="ServiceNetworkEndpoints.Hostnames"/>
    public IReadOnlyList<ReplicaAddress>? HostnamesOn(string network) => _networks.GetValueOrDefault((network, AddressKind.Hostname));

    private static ReplicaAddress ReplicaOf(ServiceTask task, string node, TaskAddress address) =>
        new(task.Slot > 0 ? $"{task.Slot}" : node, address.Address);

    private enum AddressKind
    {
        Ipv4,
        Ipv6,
        Hostname,
    }
}

/// <summary>A service on a network, with its further names there.</summary>
internal sealed record ServiceOnNetwork(Service Service, IReadOnlyList<string> Names, IReadOnlyList<ContainerPort> Ports)
{
    /// <summary>The members of each network, ordered by full name.</summary>
    public static IReadOnlyDictionary<string, IReadOnlyList<ServiceOnNetwork>> AllOf(Snapshot state)
    {
        var services = state.Services.Where(s => !s.IsRemoved).OrderBy(s => s.FullName).ToList();
        var linked = Linked(services);
        return services.SelectMany(s => s.Container.Networks.DistinctBy(n => n.Network).Select(n => (Attachment: n, Service: s)))
            .GroupBy(of => of.Attachment.Network, StringComparer.Ordinal)
            .ToDictionary(
                on => on.Key,
                on => (IReadOnlyList<ServiceOnNetwork>)[.. on.Select(of => new ServiceOnNetwork(of.Service, NamesOf(of.Service, of.Attachment, linked), PortsOf(of.Service)))],
                StringComparer.Ordinal);
    }

    // The aliases that services on a network use for others of their stack.
    private static ILookup<(string Network, string Stack, string Service), string> Linked(List<Service> services) =>
        (from service in services
         from link in service.FileSpec.Links
         where link.Alias != link.Service
         from attachment in service.Container.Networks
         select ((attachment.Network, service.Stack, link.Service), link.Alias))
        .ToLookup(l => l.Item1, l => l.Alias);

    private static IReadOnlyList<string> NamesOf(
        Service service, NetworkAttachment attachment, ILookup<(string Network, string Stack, string Service), string> linked)
    {
        string[] own = service.FileSpec.ContainerName is { } name && name != service.Name ? [name] : [];
        var further = own.Concat(linked[(attachment.Network, service.Stack, service.Name)]).Except(attachment.Aliases).Order(StringComparer.Ordinal).ToList();
        return further.Count == 0 ? attachment.Aliases : [.. attachment.Aliases, .. further];
    }

    // A port may be published several times, and be in `expose` too: if it has a name anywhere, that is its name.
    private static IReadOnlyList<ContainerPort> PortsOf(Service service) =>
    [
        .. from port in service.Spec.Ports.Concat(service.Container.HostPorts).Select(p => new ContainerPort(p.Target, p.Protocol, p.Name)).Concat(service.Container.Expose.Select(ContainerPort.Exposed).OfType<ContainerPort>()).Distinct()
           group port by (port.Port, port.Protocol) into same
           orderby same.Key
           from port in same.Where(p => p.Name is not null).DefaultIfEmpty(same.First())
           select port,
    ];
}
