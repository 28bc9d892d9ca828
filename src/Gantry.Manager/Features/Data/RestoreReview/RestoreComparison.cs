using Gantry.Manager.BlobStorage;
using Gantry.Manager.Changes;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Settings;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.RestoreReview;

/// <summary>Compares a restored store with what the nodes have reported. Pure.</summary>
internal static class RestoreComparison
{
    /// <returns>Null unless the cluster is being restored.</returns>
    /// <param name="hasBlob">Tells whether this manager has the blob with a digest.</param>
    public static RestoreItem? Compare(Snapshot state, Func<string, bool> hasBlob)
    {
        if (state.Settings is not { IsRestoring: true, Restore: { } restore })
            return null;
        var nodes = state
            .Nodes.Where(node => !node.HasNoWorker)
            .OrderBy(node => node.Name, StringComparer.Ordinal)
            .ToList();
        var outdated = OutdatedStackFinder.Find(state);
        return new RestoreItem(
            restore.BackupCreatedAt,
            restore.ConfirmedAt is not null,
            [
                .. nodes.Where(node => !HasReported(node)).Select(node => node.Name),
                .. FindUnknownNodes(nodes).Select(peer => peer.Name),
            ],
            [
                .. DescribeUnknownNodes(nodes),
                .. DescribeFormerManagers(restore.FormerManagers ?? [], nodes),
                .. nodes.Where(HasReported).SelectMany(node => DescribeContainers(state, node, outdated.Keys)),
                .. outdated.Values,
                .. DescribeVolumes(state),
                .. DescribeMissingBlobs(state, restore, hasBlob),
                .. DescribeUnfinishedWork(state),
            ]
        )
        {
            IsSetBack = restore.IsSetBack,
            IsReadingStorage = restore.IsReadingStorage,
            RemovesContainers = AreUnknownContainersRunning(state),
        };
    }

    /// <summary>Whether a new task could start beside a container that does the same work.</summary>
    public static bool AreUnknownContainersRunning(Snapshot state) =>
        state.Nodes.Any(node =>
            node is { Inventory: not null, State: not NodeState.Down } && FindUnknownContainers(state, node).Any()
        );

    public static bool HasReported(Node node) => node is { Inventory: not null, State: NodeState.Ready };

    private static IEnumerable<InventoryContainer> FindUnknownContainers(Snapshot state, Node node) =>
        node.Inventory!.Containers.Where(container => state.Find(container.TaskId)?.NodeId != node.Id);

    // A machine that has joined again has a new ID, but the same address.
    private static IEnumerable<InventoryPeer> FindUnknownNodes(List<Node> nodes) =>
        nodes
            .SelectMany(node => node.Inventory?.Peers ?? [])
            .DistinctBy(peer => peer.Id)
            .Where(peer => !nodes.Exists(node => node.Id == peer.Id || node.Address == peer.Address));

    private static IEnumerable<string> DescribeUnknownNodes(List<Node> nodes)
    {
        foreach (var peer in FindUnknownNodes(nodes))
            yield return $"Node {peer.Name} ({peer.Address}) joined after the backup. Join it again, with a new token: it may have newer data.";
    }

    private static IEnumerable<string> DescribeFormerManagers(IReadOnlyList<NodeId> managers, List<Node> nodes)
    {
        var silent = nodes.FindAll(node => managers.Contains(node.Id) && !HasReported(node));
        if (silent.Count > 1)
            yield return $"The former managers {string.Join(", ", silent.Select(node => node.Name))} have not reported. Start them only while they can reach this manager: otherwise they continue the old cluster, and changes made there are lost.";
    }

    private static IEnumerable<string> DescribeContainers(Snapshot state, Node node, ICollection<string> outdatedStacks)
    {
        foreach (var container in FindUnknownContainers(state, node))
            yield return $"Container {container.Name} on {node.Name} is not in the backup, and will be removed. Its volumes are kept.";

        var tasks = state.GetTasksOnNode(node.Id).Where(task => task is { IsLive: true, Run: null });
        foreach (var task in tasks.Where(task => state.IsOnlyInBackup(task)))
            yield return $"Task {TaskSlotQueries.GetName(state, task)} does not run on {node.Name}, and will {DescribeRestart(state, task, outdatedStacks)}.";
    }

    private static string DescribeRestart(Snapshot state, ServiceTask task, ICollection<string> outdatedStacks)
    {
        var stack = state.FindStack(task.Stack);
        if (stack is { IsStopped: true } || outdatedStacks.Contains(task.Stack))
            return "stay stopped";
        if (stack is not null && stack.Revision != stack.AppliedRevision)
            return $"be replaced by the version that was deployed at {stack.UpdatedAt:u}";
        return $"be started again with the image {state.FindRevision(task.ServiceId, task.Revision)?.Container.Image}";
    }

    private static IEnumerable<string> DescribeVolumes(Snapshot state)
    {
        foreach (var volume in state.Volumes)
        {
            var adopted = RestoredVolumeDecision.AdoptNewerCopies(state, volume);
            foreach (var home in adopted.Homes.Except(volume.Homes))
                yield return $"Volume {volume.Name} has newer data on {state.GetNodeName(home.Node)}, which will be used.";
        }
    }

    private static List<string> DescribeMissingBlobs(Snapshot state, ClusterRestore restore, Func<string, bool> hasBlob)
    {
        List<string> missing = [.. DescribeMissingImages(state, hasBlob), .. DescribeMissingFiles(state, hasBlob)];
        if (missing is [] || !restore.IsReadingStorage)
            return missing;
        if (restore.StorageProblem is { } problem)
            return [$"Images or project files could not be downloaded yet, which is retried every minute. {problem}"];
        return ["Images and project files are still being downloaded."];
    }

    private static IEnumerable<string> DescribeMissingImages(Snapshot state, Func<string, bool> hasBlob)
    {
        foreach (var service in state.Services.Where(service => !service.IsRemoved))
        {
            var identity = state.FindRevision(service.Id, service.Revision)?.ImageIdentity;
            foreach (var image in RegistryQueries.GetPinnedImages(service.Container, identity))
            {
                if (state.IsIncomplete(image, hasBlob))
                    yield return $"Image {image} of {service.FullName} is not in the backup. Unless a node still has it, build it again, or send it with: gantry image push";
            }
        }
    }

    private static IEnumerable<string> DescribeMissingFiles(Snapshot state, Func<string, bool> hasBlob) =>
        state
            .GetAll<StoredProjectTree>()
            .Where(tree => state.IsCurrent(tree) && !tree.GetBlobs().All(hasBlob))
            .Select(tree =>
                $"Project files of stack {tree.Stack} are not in the backup. Deploy it again from its folder."
            )
            .Distinct();

    private static IEnumerable<string> DescribeUnfinishedWork(Snapshot state) =>
        [
            .. state
                .JobRuns.Where(run => !run.HasFinished)
                .Select(run => $"Job {run.Name} had not finished when the backup was made, and may run again."),
            .. state
                .Deployments.Where(d => d.FinishedAt is null)
                .Select(d => $"Stack {d.Stack} has an unfinished change, which will continue.")
                .Distinct(),
        ];
}
