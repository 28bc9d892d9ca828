using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Store;

namespace Gantry.Orchestration.Planning.Explaining;

/// <summary>Suggests fixes for tasks whose image is slow to pull or cannot be pulled. Pure.</summary>
internal static class ImagePullFailureAdvisor
{
    public static string? Suggest(Snapshot state, ServiceTask task, Node node)
    {
        if (state.FindRevision(task.ServiceId, task.Revision)?.Container is not { } container)
            return null;
        var check =
            $"If there is no progress, check that {ImageReferenceParser.GetRegistryHost(container.Image)} is reachable from {node.Name}: docker pull {container.Image}";
        return container.PullPolicy == PullPolicy.Always
            ? $"{check}. Set pull_policy: missing in {task.Service} to use an image that is already on the node without contacting the registry."
            : check;
    }
}
