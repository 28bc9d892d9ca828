using Gantry.Manager.State;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;

namespace Gantry.Manager.BlobStorage;

/// <summary>Finds which connected nodes have an image. Pure.</summary>
internal static class ImageSourceNodeFinder
{
    /// <param name="isOnlyIfLocal">If true, no nodes are returned when any copy comes from a registry.</param>
    public static IReadOnlyList<NodeId> Find(Snapshot state, string image, bool isOnlyIfLocal)
    {
        var found = state
            .Images.Where(i => state.Find(i.NodeId) is { State: NodeState.Ready })
            .Select(i => (i.NodeId, Image: i.Find(image)))
            .Where(i => i.Image is not null)
            .ToList();
        return isOnlyIfLocal && found.Exists(i => i.Image!.Digests.Count > 0) ? [] : found.ConvertAll(i => i.NodeId);
    }
}
