using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Store;

namespace Gantry.Orchestration.Schedule;

/// <summary>Finds which nodes have the image of a service, to break ties: the others must get it first. Pure.</summary>
internal static class ImageLocality
{
    public static IReadOnlyList<NodeId> FindNodesWithImage(Snapshot state, Service service)
    {
        var image = GetImage(state, service);
        return [.. state.Images.Where(i => i.Find(image) is not null).Select(i => i.NodeId).Order()];
    }

    /// <summary>The image of the current revision, exactly if it is known.</summary>
    public static string GetImage(Snapshot state, Service service)
    {
        var revision = state.FindRevision(service.Id, service.Revision);
        return revision?.ImageIdentity ?? (revision?.Container ?? service.Container).Image;
    }
}
