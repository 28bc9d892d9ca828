using Gantry.Model.Ids;
using Gantry.Model.Networks;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Volumes;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Orchestration.Endpoints;

/// <summary>The addresses of one service's tasks in service, by network.</summary>
internal sealed class ServiceTaskAddresses
{
    private static readonly IReadOnlyList<ReplicaAddress> None = [];

    private readonly Dictionary<(string Network, AddressKind Kind), IReadOnlyList<ReplicaAddress>> _networks;

    private ServiceTaskAddresses(
        Dictionary<(string Network, AddressKind Kind), IReadOnlyList<ReplicaAddress>> networks
    ) => _networks = networks;

    /// <inheritdoc cref="ServiceNetworkEndpoints.IsForming"/>
    public bool IsForming { get; private init; }

    /// <param name="publishedNodes">Names of the nodes whose addresses are published.</param>
    /// <param name="before">The previous result, whose unchanged parts are reused.</param>
    public static ServiceTaskAddresses Build(
        Snapshot state,
        Service service,
        IReadOnlyDictionary<NodeId, PublishedNode> publishedNodes,
        ServiceTaskAddresses? before
    )
    {
        var networks = new Dictionary<(string Network, AddressKind Kind), List<ReplicaAddress>>();
        var servingTasks = ServingTaskSelector.Select(state, service.Id, service.ServingRevision);
        var forming = servingTasks.Count == 0 ? FindFormingMembers(state, service) : [];
        foreach (var task in servingTasks.Concat(forming))
            Add(networks, task, publishedNodes);

        if (servingTasks.Count == 0)
            AddFallbacks(
                networks,
                ServingTaskSelector.SelectFallbacks(state, service.Id, service.ServingRevision),
                publishedNodes
            );
        if (HasHostnames(state, service))
            AddHostnames(networks, state, service.Id, [.. servingTasks.Select(t => t.Id)], publishedNodes);
        return new ServiceTaskAddresses(
            networks.ToDictionary(n => n.Key, n => n.Value.ReuseIfEqual(before?._networks.GetValueOrDefault(n.Key)))
        )
        {
            IsForming = forming.Count > 0,
        };
    }

    private static bool HasHostnames(Snapshot state, Service service) =>
        service.FileSpec.Container.Hostname is not null || state.GetTasks(service.Id).Any(t => t.Hostname is not null);

    // The health check of a clustered store passes only after its members have reached each other.
    private static List<ServiceTask> FindFormingMembers(Snapshot state, Service service)
    {
        var starting = state
            .GetTasks(service.Id)
            .Where(t => t is { IsLive: true, State: TaskState.Running, Observed.Health: TaskHealth.Starting })
            .ToList();
        if (starting.Count == 0 || service.ServingRevision is not null)
            return [];
        return QuorumGroup.NeedsPeersToStart(state, service) ? starting : [];
    }

    private static void Add(
        Dictionary<(string Network, AddressKind Kind), List<ReplicaAddress>> networks,
        ServiceTask task,
        IReadOnlyDictionary<NodeId, PublishedNode> publishedNodes
    )
    {
        if (task.NodeId is not { } id || !publishedNodes.TryGetValue(id, out var node))
            return;
        foreach (var address in task.Observed.Addresses)
        {
            var kind = NetworkSubnetCalculator.IsIpv6(address.Address) ? AddressKind.Ipv6 : AddressKind.Ipv4;
            Add(networks, (address.Network, kind), ToReplicaAddress(task, node.Name, address));
        }
    }

    private static void Add(
        Dictionary<(string Network, AddressKind Kind), List<ReplicaAddress>> networks,
        (string Network, AddressKind Kind) key,
        ReplicaAddress replica
    )
    {
        if (!networks.TryGetValue(key, out var replicas))
            networks[key] = replicas = [];
        replicas.Add(replica);
    }

    private static void AddFallbacks(
        Dictionary<(string Network, AddressKind Kind), List<ReplicaAddress>> networks,
        IEnumerable<ServiceTask> tasks,
        IReadOnlyDictionary<NodeId, PublishedNode> publishedNodes
    )
    {
        Dictionary<(string Network, AddressKind Kind), List<ReplicaAddress>> fallbacks = [];
        foreach (var task in tasks)
            Add(fallbacks, task, publishedNodes);
        foreach (var (key, replicas) in fallbacks.Where(entry => entry.Key.Kind == AddressKind.Ipv4))
            networks[(key.Network, AddressKind.Fallback)] = replicas;
    }

    // Hostnames resolve before their tasks are ready, as in Docker, because members of a clustered application must
    // find each other to become ready. If tasks share a hostname, serving tasks are preferred, then tasks whose worker
    // still reports.
    private static void AddHostnames(
        Dictionary<(string Network, AddressKind Kind), List<ReplicaAddress>> networks,
        Snapshot state,
        ServiceId service,
        HashSet<TaskId> serving,
        IReadOnlyDictionary<NodeId, PublishedNode> publishedNodes
    )
    {
        var byHostname = state
            .GetTasks(service)
            .Where(task => task is { State: TaskState.Running, NodeId: { } node } && publishedNodes.ContainsKey(node))
            .Where(task => ServingTaskSelector.IsWanted(state, task))
            .GroupBy(task => GetHostname(state, task, publishedNodes));
        foreach (var tasks in byHostname.Where(tasks => Uri.CheckHostName(tasks.Key) == UriHostNameType.Dns))
        {
            var ranks = tasks.GroupBy(task =>
                (serving.Contains(task.Id), ServingTaskSelector.IsConfirmed(state, task))
            );
            var addresses = ranks.MaxBy(rank => rank.Key)!.SelectMany(task => task.Observed.Addresses);
            foreach (var address in addresses.Where(address => !NetworkSubnetCalculator.IsIpv6(address.Address)))
                Add(networks, (address.Network, AddressKind.Hostname), new ReplicaAddress(tasks.Key, address.Address));
        }
    }

    private static string GetHostname(
        Snapshot state,
        ServiceTask task,
        IReadOnlyDictionary<NodeId, PublishedNode> nodes
    ) =>
        task.NodeId is { } node && state.FindRevision(task.ServiceId, task.Revision)?.Container.Hostname is { } template
            ? SwarmPlaceholderExpander.Expand(
                template,
                AssignedTask.GetPlaceholders(
                    task.Id,
                    task.Slot,
                    task.ServiceId,
                    task.Stack,
                    task.Service,
                    node,
                    nodes[node].Name
                )
            )
            : task.Hostname ?? "";

    /// <summary>Returns the addresses, ordered by slot, or by node for a global service.</summary>
    public IReadOnlyList<ReplicaAddress> GetAddresses(string network) =>
        _networks.GetValueOrDefault((network, AddressKind.Ipv4)) ?? None;

    /// <returns>Null if there are no IPv6 addresses.</returns>
    public IReadOnlyList<ReplicaAddress>? GetIpv6Addresses(string network) =>
        _networks.GetValueOrDefault((network, AddressKind.Ipv6));

    /// <inheritdoc cref="ServiceNetworkEndpoints.Hostnames"/>
    public IReadOnlyList<ReplicaAddress>? GetHostnames(string network) =>
        _networks.GetValueOrDefault((network, AddressKind.Hostname));

    /// <inheritdoc cref="ServiceNetworkEndpoints.Fallbacks"/>
    public IReadOnlyList<ReplicaAddress>? GetFallbacks(string network) =>
        _networks.GetValueOrDefault((network, AddressKind.Fallback));

    private static ReplicaAddress ToReplicaAddress(ServiceTask task, string node, TaskAddress address) =>
        new(task.Slot > 0 ? $"{task.Slot}" : node, address.Address);

    private enum AddressKind
    {
        Ipv4,
        Ipv6,
        Hostname,
        Fallback,
    }
}
