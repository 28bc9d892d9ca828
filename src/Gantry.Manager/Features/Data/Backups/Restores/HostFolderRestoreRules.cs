using Gantry.Model.Backups;
using Gantry.Model.NodeOperations;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.Backups.Restores;

/// <summary>What differs when a backup has a host folder: the folder belongs to its service, and has no record of its own. Pure.</summary>
internal static class HostFolderRestoreRules
{
    /// <returns>The ready node on which the service has the folder now; null if there is none.</returns>
    public static Node? FindNode(Snapshot state, VolumeBackup backup, string path) =>
        FindFolder(state, backup, path) is { } folder && state.Find(folder.Node) is { State: NodeState.Ready } node
            ? node
            : null;

    /// <returns>Why the folder cannot be replaced now; null if it can.</returns>
    public static string? FindProblem(Snapshot state, VolumeBackup backup, string path, string? file)
    {
        if (file is not null)
            return $"Only all of host folder {path} can be restored in place. For one file, use --as or 'gantry backup cat'.";
        return FindService(state, backup) is { } service && state.GetTasks(service.Id).Any(task => task.HoldsResources)
            ? $"Host folder {path} is used by {service.FullName}. Stop it first: gantry stack stop {service.Stack}"
            : null;
    }

    /// <summary>Makes the service follow its folders, if they were restored on another node.</summary>
    public static void Complete(Transaction tx, RestoreInput input, Node node)
    {
        if (tx.State.FindBackup(input.Backup) is not { } backup)
            return;
        foreach (var path in input.Volumes.Where(HostPaths.IsPath))
            Follow(tx, backup, path, node);
    }

    private static void Follow(Transaction tx, VolumeBackup backup, string path, Node node)
    {
        if (
            FindService(tx.State, backup) is not { } service
            || FindFolder(tx.State, backup, path) is not { } old
            || old.Node == node.Id
        )
            return;
        var restored = old with { Node = node.Id, NodeName = node.Name };
        tx.Put(
            service with
            {
                HostFolders = [.. service.HostFolders!.Select(folder => folder == old ? restored : folder)],
            }
        );

        // The last task of the slot would count as the last writer, and take the service back to its node.
        foreach (var task in tx.State.GetTasks(service.Id).Where(task => task.Slot == old.Slot).ToList())
            tx.Put(task with { Observed = task.Observed with { LocalFolders = null } });
    }

    private static Service? FindService(Snapshot state, VolumeBackup backup) =>
        state.GetServices(backup.Stack).FirstOrDefault(service => backup.BelongsTo(service.FullName));

    private static HostFolder? FindFolder(Snapshot state, VolumeBackup backup, string path) =>
        FindService(state, backup)
            ?.HostFolders?.FirstOrDefault(folder =>
                folder.LeftAt is null
                && folder.ExpandPath() == path
                && (!backup.IsPerNode || folder.NodeName == backup.Node)
            );
}
