using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Store;

namespace Gantry.Manager.BlobStorage;

/// <summary>Finds which nodes have an image. Pure.</summary>
internal static class ImageSourceNodeFinder
{
    /// <param name="isOnlyIfLocal">If true, no nodes are returned when any copy comes from a registry.</param>
    /// <returns>The nodes that are ready.</returns>
    public static IReadOnlyList<NodeId> Find(Snapshot state, string image, bool isOnlyIfLocal) =>
        Find(state, image, isOnlyIfLocal, node => node == NodeState.Ready);

    /// <summary>Like <see cref="Find(Snapshot, string, bool)"/>, but with the nodes that may be about to connect.</summary>
    public static IReadOnlyList<NodeId> FindUnlessDown(Snapshot state, string image, bool isOnlyIfLocal) =>
        Find(state, image, isOnlyIfLocal, node => node != NodeState.Down);

    private static List<NodeId> Find(Snapshot state, string image, bool isOnlyIfLocal, Func<NodeState, bool> counts)
    {
        var found = state
            .Images.Where(i => state.Find(i.NodeId) is { } node && counts(node.State))
            .Select(i => (i.NodeId, Image: i.Find(image)))
            .Where(i => i.Image is not null)
            .ToList();
        return isOnlyIfLocal && found.Exists(i => i.Image!.IsFromRegistry()) ? [] : found.ConvertAll(i => i.NodeId);
    }
}
