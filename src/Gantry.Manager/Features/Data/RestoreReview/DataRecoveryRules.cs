using Gantry.Manager.Features.Data.Volumes;
using Gantry.Model.Backups;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.RestoreReview;

/// <summary>Finds the data that the stacks of a recovered cluster lack. Pure. See decision 0096.</summary>
internal static class DataRecoveryRules
{
    /// <summary>Stops the stacks that may lack data. A database would otherwise set itself up in an empty host folder.</summary>
    public static void Hold(Transaction tx)
    {
        var state = tx.State;
        foreach (var stack in state.Stacks.Where(stack => !stack.IsRemoved && MayLackData(state, stack.Name)))
            tx.Put(
                stack with
                {
                    IsStopped = true,
                    PendingRestore = stack.PendingRestore ?? new PendingRestore(StartsStack: !stack.IsStopped),
                }
            );
    }

    /// <summary>Ends the wait of a stack.</summary>
    public static void Release(Transaction tx, Stack stack) =>
        tx.Put(
            stack with
            {
                IsStopped = stack.IsStopped && (stack.IsDown || !stack.PendingRestore!.StartsStack),
                PendingRestore = null,
            }
        );

    /// <summary>Whether a node has yet to say if it has the data of one of the stack's volumes.</summary>
    public static bool AwaitsReport(Snapshot state, string stack) =>
        GetVolumes(state, stack)
            .Any(volume =>
                volume.Homes.Any(home =>
                    state.Find(home.Node) is { State: not NodeState.Down } node
                    && node.FindMarker(volume.Name) is null
                    && !node.GetVolumeNames().Contains(volume.Name)
                )
            );

    /// <summary>Returns the volumes that their node lacks. One that was created again there has data, and is left to the user.</summary>
    public static IEnumerable<LostData> FindLostVolumes(Snapshot state, string stack)
    {
        var inventory = DataInventory.Read(state);
        foreach (var volume in GetVolumes(state, stack))
        {
            foreach (var home in volume.Homes.Where(home => IsGone(state, volume, home)))
            {
                var backups = inventory.ListBackups(volume.Name);
                var best =
                    volume.Homes.Count > 1
                        ? backups.FirstOrDefault(copy => copy.Backup!.Node == state.GetNodeName(home.Node))
                        : inventory.FindBestBackup(volume.Name) ?? backups.FirstOrDefault(copy => copy.IsUsable);
                yield return new LostData(volume.Name, home.Node, best?.Backup);
            }
        }
    }

    /// <summary>Returns the host folders of databases. Only their nodes can tell whether they have files.</summary>
    public static IEnumerable<LostData> ListFolders(Snapshot state, string stack) =>
        from service in state.GetServices(stack)
        from folder in GetSavedFolders(service)
        let backups = DataInventory.Read(state).ListBackups(service, folder.ExpandPath())
        let newest = backups.FirstOrDefault(copy =>
            copy.IsUsable && (!copy.Backup!.IsPerNode || copy.Backup.Node == folder.NodeName)
        )
        where newest is not null || service.FileSpec.Backup?.Schedule != BackupSettings.Off
        select new LostData(folder.ExpandPath(), folder.Node, newest?.Backup);

    /// <summary>Whether the files say that a volume needs no backup, so that it may start empty.</summary>
    public static bool IsDisposable(Snapshot state, string stack, string volume) =>
        state.IsPreview(stack)
        || state.FindUses(volume).TrueForAll(use => use.Service.FileSpec.Backup?.Schedule == BackupSettings.Off);

    private static bool MayLackData(Snapshot state, string stack) =>
        GetVolumes(state, stack).Any(volume => volume.Homes.Any(home => !HasVolume(state.Find(home.Node), volume)))
        || state
            .GetServices(stack)
            .Any(service =>
                GetSavedFolders(service)
                    .Any(folder =>
                        !state
                            .GetTasks(service.Id)
                            .Any(task => task.NodeId == folder.Node && !state.IsOnlyInBackup(task))
                    )
            );

    private static bool HasVolume(Node? node, Volume volume) =>
        node is not null && RestoreComparison.HasReported(node) && node.GetVolumeNames().Contains(volume.Name);

    private static bool IsGone(Snapshot state, Volume volume, VolumeHome home) =>
        VolumeHomeOperations.IsLost(state, volume, home)
        && state.Find(home.Node)?.FindMarker(volume.Name)?.State != VolumeCopyState.Replaced;

    private static IEnumerable<Volume> GetVolumes(Snapshot state, string stack) =>
        state
            .GetServices(stack)
            .Where(service => service.OneOffOf is null)
            .SelectMany(service => state.GetUses(service))
            .Select(use => use.Volume)
            .DistinctBy(volume => volume.Name);

    private static IEnumerable<HostFolder> GetSavedFolders(Service service) =>
        (service.HostFolders ?? []).Where(folder =>
            folder.LeftAt is null && MountCoverage.GetSavedFolders(service).Contains(folder.Path)
        );
}

/// <summary>A volume or a host folder that a node may have lost.</summary>
/// <param name="Backup">Null if it has none.</param>
internal sealed record LostData(string Name, NodeId Node, VolumeBackup? Backup);
