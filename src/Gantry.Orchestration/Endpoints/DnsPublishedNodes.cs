using Gantry.Model.Ids;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Orchestration.Endpoints;

/// <summary>
/// The nodes whose task addresses may be published, with what <see cref="ServingTaskSelector"/> reads of them. Nodes
/// whose engine is down are included: their worker withdraws the addresses of containers that ended.
/// </summary>
internal static class DnsPublishedNodes
{
    /// <returns>The same object as before if unchanged.</returns>
    public static IReadOnlyDictionary<NodeId, PublishedNode> Build(
        SnapshotChanges changes,
        IReadOnlyDictionary<NodeId, PublishedNode>? before
    )
    {
        if (before is not null && !changes.Includes(tables => tables.Nodes))
            return before;

        var nodes = changes
            .After.Nodes.Where(node => !node.HasUnseenTasks)
            .ToDictionary(node => node.Id, node => new PublishedNode(node.Name, ServingTaskSelector.IsSilent(node)));
        if (before is null || nodes.Count != before.Count)
            return nodes;
        return nodes.All(node => before.GetValueOrDefault(node.Key) == node.Value) ? before : nodes;
    }
}

/// <summary>The fields of a node that affect the published addresses.</summary>
internal sealed record PublishedNode(string Name, bool IsSilent);
