using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Planning.Explaining;
using Gantry.Orchestration.Usage;
using Gantry.Store;

namespace Gantry.Manager.Features.Cluster.Nodes;

/// <summary>Defines the watchable lists for nodes, and the changes that affect them.</summary>
internal static class NodeLists
{
    /// <param name="current">The node of this server.</param>
    public static WatchableList<NodeItem> Create(Func<NodeId?> current, NodeResourceUsageCache usages) =>
        new(
            state =>
                state
                    .Nodes.OrderBy(n => n.Name, StringComparer.Ordinal)
                    .Select(n => NodeItemMapper.ToItem(state, n, current(), usages)),
            item => item.Id.ToString(),
            (state, id) =>
                state.Find(NodeId.Parse(id)) is { } node ? NodeItemMapper.ToItem(state, node, current(), usages) : null,
            (_, change) =>
                change switch
                {
                    ObjectChange.Of<Node> { Latest: var node } => [node.Id.ToString()],
                    ObjectChange.Of<ServiceTask> { Old: var old, New: { NodeId: { } node } task }
                        when (old?.HoldsResources ?? false) != task.HoldsResources => [node.ToString()],
                    ObjectChange.Of<ServiceTask> { Old: { NodeId: { } node, HoldsResources: true }, New: null } =>
                    [
                        node.ToString(),
                    ],
                    _ => [],
                }
        );

    /// <param name="node">The node that is being drained.</param>
    public static WatchableList<DrainBlockingTask> CreateDrainList(NodeId node) =>
        new(
            state => DrainBlockerFinder.Find(state, node),
            item => item.Id.ToString(),
            (state, id) => DrainBlockerFinder.Find(state, node, TaskId.Parse(id)),
            (state, change) =>
                change switch
                {
                    // The reason why a task stays may be any other task of its service.
                    ObjectChange.Of<ServiceTask> { Latest: var task } => state
                        .GetTasks(task.ServiceId)
                        .Select(t => t.Id)
                        .Append(task.Id)
                        .Distinct()
                        .Select(id => id.ToString()),
                    ObjectChange.Of<Node> { Latest.Id: var changed } when changed == node => DrainBlockerFinder
                        .Find(state, node)
                        .Select(t => t.Id.ToString()),
                    _ => [],
                }
        );

    public static WatchableList<JoinTokenItem> CreateJoinTokenList(TimeProvider time) =>
        new(
            state =>
                state
                    .JoinTokens.OrderByDescending(t => t.CreatedAt)
                    .ThenBy(t => t.Id)
                    .Select(t => JoinTokenItemMapper.ToItem(t, time.GetUtcNow())),
            item => item.Id.ToString(),
            (state, id) =>
                state.Find(JoinTokenId.Parse(id)) is { } token
                    ? JoinTokenItemMapper.ToItem(token, time.GetUtcNow())
                    : null,
            (_, change) => change is ObjectChange.Of<JoinToken> { Latest: var token } ? [token.Id.ToString()] : []
        );
}
