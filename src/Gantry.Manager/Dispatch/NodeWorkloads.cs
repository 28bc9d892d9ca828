using System.Collections.Immutable;
using Gantry.Model.Ids;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Endpoints;
using Gantry.Orchestration.Queries;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Dispatch;

/// <summary>
/// The <see cref="NodeWorkload"/> of each node, for one snapshot. Pure. This decides what a change can affect: a task's
/// assignment is derived again if the task or its stack has changed, or if it is in transition. A stack with mounts also
/// counts as changed when a volume or a node has.
/// </summary>
internal sealed record NodeWorkloads
{
    public static readonly NodeWorkloads None = new();

    private static readonly object NoNames = new();

    private ImmutableDictionary<NodeId, NodeWorkload> ByNode { get; init; } = [];

    private ImmutableDictionary<NodeId, object> NamesMarks { get; init; } = [];

    private ImmutableHashSet<NodeId> NodesInTransition { get; init; } = [];

    private StackItems<string> StacksWithMounts { get; init; } = StackItems<string>.None;

    private StackItems<(string Network, string Address)> FixedAddresses { get; init; } =
        StackItems<(string, string)>.None;

    public NodeWorkload GetForNode(NodeId node) => ByNode.GetValueOrDefault(node, NodeWorkload.None);

    /// <summary>Returns a change token that stays the same object until the DNS names on one of the node's networks change.</summary>
    public object GetNamesMark(NodeId node) => NamesMarks.GetValueOrDefault(node, NoNames);

    public NodeWorkloads Update(ServiceRoutingTables tables)
    {
        var changes = tables.Changes;
        var next = this with
        {
            StacksWithMounts = StacksWithMounts.Update(changes, ListIfMounting),
            FixedAddresses = FixedAddresses.Update(changes, ListFixedAddresses),
        };
        return next.UpdateTasks(changes)
            .UpdateNetworks(tables, before: this)
            .UpdateVolumes(changes)
            .UpdateNamesMarks(tables.Names)
            .RemoveUnused(changes);
    }

    private static string[] ListIfMounting(Snapshot state, string stack)
    {
        var revisions = state.GetServices(stack).SelectMany(service => state.GetRevisions(service.Id));
        return revisions.Any(revision => revision.Container.Mounts.Count > 0) ? [stack] : [];
    }

    private static IEnumerable<(string Network, string Address)> ListFixedAddresses(Snapshot state, string stack) =>
        state
            .GetServices(stack)
            .Where(service => !service.IsRemoved)
            .SelectMany(service => service.Spec.Container.GetFixedAddresses())
            .Select(address => (address.Network, address.Address));

    private static IEnumerable<NodeId> ListNodes(Snapshot state, string stack) =>
        state
            .GetServices(stack)
            .SelectMany(service => state.GetTasks(service.Id))
            .Select(task => task.NodeId)
            .OfType<NodeId>();

    /// <summary>Returns the tasks that differ, and the hosts of those that are sidecars.</summary>
    private static HashSet<TaskId> FindChangedTasks(SnapshotChanges changes)
    {
        var different = new HashSet<ServiceTask>(
            changes.Services.SelectMany(changes.After.GetTasks),
            ReferenceEqualityComparer.Instance
        );
        different.SymmetricExceptWith(changes.Services.SelectMany(changes.Before.GetTasks));

        var changed = different.Select(task => task.Id).ToHashSet();
        changed.UnionWith(different.Select(task => task.HostTask).OfType<TaskId>());
        return changed;
    }

    private NodeWorkloads UpdateTasks(SnapshotChanges changes)
    {
        var state = changes.After;
        var stacks = changes.Stacks.ToHashSet();
        if (changes.Includes(tables => tables.Volumes) || changes.Includes(tables => tables.Nodes))
            stacks.UnionWith(StacksWithMounts.All);

        var nodes = changes.FindNodesWithChangedTasks();
        nodes.UnionWith(NodesInTransition);
        nodes.UnionWith(stacks.SelectMany(stack => ListNodes(state, stack).Concat(ListNodes(changes.Before, stack))));
        var changed = FindChangedTasks(changes);
        var byNode = ByNode.ToBuilder();
        var inTransition = ImmutableHashSet.CreateBuilder<NodeId>();
        foreach (var node in nodes)
        {
            byNode[node] = GetForNode(node).WithTasks(state, node, IsStale);
            if (state.GetTasksOnNode(node).Any(NodeWorkload.IsInTransition))
                inTransition.Add(node);
        }

        return this with
        {
            ByNode = byNode.ToImmutable(),
            NodesInTransition = inTransition.ToImmutable(),
        };

        bool IsStale(ServiceTask task) =>
            stacks.Contains(task.Stack)
            || NodeWorkload.IsInTransition(task)
            || changed.Contains(task.Id)
            || (task.HostTask is { } host && changed.Contains(host));
    }

    private NodeWorkloads UpdateNetworks(ServiceRoutingTables tables, NodeWorkloads before)
    {
        var changed = tables.Changes.Networks.ToHashSet();
        if (FixedAddresses != before.FixedAddresses)
            changed.UnionWith(FixedAddresses.All.Concat(before.FixedAddresses.All).Select(address => address.Network));

        var byNode = ByNode.ToBuilder();
        foreach (var (node, workload) in ByNode)
        {
            if (workload.NetworkNames != before.GetForNode(node).NetworkNames || workload.UsesAny(changed))
                byNode[node] = workload.WithNetworks(changed, name => CreateNetwork(tables, name, node));
        }

        return this with
        {
            ByNode = byNode.ToImmutable(),
        };
    }

    private NodeWorkloads UpdateVolumes(SnapshotChanges changes)
    {
        if (!changes.Includes(tables => tables.Volumes))
            return this;

        var volumes = changes
            .After.Volumes.SelectMany(volume => volume.Nodes, (volume, node) => (Node: node, Volume: volume))
            .ToLookup(entry => entry.Node, entry => entry.Volume);
        var byNode = ByNode.ToBuilder();
        foreach (var node in ByNode.Keys.Union(volumes.Select(group => group.Key)))
            byNode[node] = GetForNode(node).WithVolumes(node, volumes[node]);
        return this with { ByNode = byNode.ToImmutable() };
    }

    private NodeWorkloads UpdateNamesMarks(NetworkServiceAddresses names)
    {
        if (names.ChangedNetworks.Count == 0)
            return this;
        var nodes = ByNode.Where(node => node.Value.UsesAny(names.ChangedNetworks));
        return this with
        {
            NamesMarks = NamesMarks.SetItems(nodes.Select(node => KeyValuePair.Create(node.Key, new object()))),
        };
    }

    // A node that has left the cluster keeps its entry while a task or volume still names it.
    private NodeWorkloads RemoveUnused(SnapshotChanges changes)
    {
        if (!changes.Includes(tables => tables.Nodes))
            return this;
        var unused = ByNode
            .Where(node => node.Value.IsEmpty && changes.After.Find(node.Key) is null)
            .Select(node => node.Key)
            .ToList();
        return this with { ByNode = ByNode.RemoveRange(unused), NamesMarks = NamesMarks.RemoveRange(unused) };
    }

    private AssignedNetwork? CreateNetwork(ServiceRoutingTables tables, string name, NodeId node)
    {
        var state = tables.Changes.After;
        if (state.FindNetwork(name) is not { } network)
            return null;

        var spec = network.Spec;
        var fixedAddresses = FixedAddresses
            .All.Where(address => address.Network == name)
            .Select(address => address.Address);
        return new AssignedNetwork(
            spec,
            network.Stack,
            spec.External ? null : network.Subnets.GetValueOrDefault(node),
            Services: null
        )
        {
            Gateway = spec.External ? null : spec.Addresses?.Gateway,
            Problem = network.Problems.GetValueOrDefault(node),
            Parts = tables.Mesh.GetSubnets(name),
            Blocks = network.Blocks.GetValueOrDefault(node) ?? [],
            Ipv6Subnet = spec.SpansNodes ? spec.GetIpv6Subnet($"{state.Settings.ClusterId}") : null,
            Ipv6Blocks = network.Ipv6Blocks.GetValueOrDefault(node) ?? [],
            FixedAddresses = [.. fixedAddresses.Distinct().Order(StringComparer.Ordinal)],
        };
    }
}
