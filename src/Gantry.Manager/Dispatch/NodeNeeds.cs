using Gantry.Model.Ids;
using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Manager.Dispatch;

/// <summary>Decides which logins, secrets and images a node may ask for. Pure.</summary>
internal static class NodeNeeds
{
    /// <summary>
    /// Whether the node has or is about to get a task that has not ended and whose image, as named in its file, is from
    /// this registry.
    /// </summary>
    /// <param name="stack">The stack of the task; null for any.</param>
    public static bool NeedsRegistry(Snapshot state, NodeId node, string registryHost, string? stack) =>
        FindPresentAndArriving(state, node)
            .Any(task =>
                task.HoldsResources
                && (stack is null || task.Stack == stack)
                && state.FindRevision(task.ServiceId, task.Revision) is { } revision
                && revision
                    .Container.GetImages()
                    .Any(image => ImageReferenceParser.GetRegistryHost(image) == registryHost)
            );

    /// <summary>
    /// Whether the node has a task that has not ended and that gets this version of a secret or config.
    /// </summary>
    public static bool Uses(Snapshot state, NodeId node, SecretKind kind, string name, int version) =>
        state
            .GetTasksOnNode(node)
            .Any(task =>
                task.HoldsResources
                && state.FindRevision(task.ServiceId, task.Revision) is { } revision
                && revision.Container.GetGrants(kind).Any(g => g.Source == name && g.Version == version)
            );

    /// <summary>
    /// Whether the node has or is about to get a task that has not ended and that runs this image, given as assigned or
    /// as named in the file.
    /// </summary>
    public static bool NeedsImage(Snapshot state, NodeId node, string image) =>
        FindPresentAndArriving(state, node)
            .Any(task =>
                task.HoldsResources
                && state.FindRevision(task.ServiceId, task.Revision) is { } revision
                && (
                    AssignedTaskMapper.ResolveImage(revision, state.Find(task.ServiceId)) == image
                    || revision.Container.GetImages().Contains(image)
                )
            );

    // The target of a move, and the node of a standby copy, get the images ahead of the task.
    private static IEnumerable<ServiceTask> FindPresentAndArriving(Snapshot state, NodeId node) =>
        state
            .GetTasksOnNode(node)
            .Concat(
                state.Volumes.SelectMany(volume =>
                    volume switch
                    {
                        { Move: { IsActive: true } move } when move.To == node => state.FindHolders(
                            move.From,
                            [volume]
                        ),
                        { Standby: { } standby, Homes: [var home, ..] } when standby.Node == node => state.FindHolders(
                            home.Node,
                            [volume]
                        ),
                        _ => [],
                    }
                )
            );
}
