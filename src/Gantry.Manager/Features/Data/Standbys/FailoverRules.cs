using Gantry.Manager.Changes;
using Gantry.Manager.Features.Data.Volumes;
using Gantry.Manager.Transport;
using Gantry.Model.Backups;
using Gantry.Model.Nodes;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.Standbys;

/// <summary>Decides whether a volume may fail over, and to which data. Pure.</summary>
/// <remarks>
/// <list type="number">
/// <item>Only a single home that cannot serve its data is replaced, and not during a move or a restore.</item>
/// <item>The newest standby copy is used. A backup is used only without one, because its storage may be down or damaged.</item>
/// <item>A restore is not undone: a backup with the restored data comes before a standby copy from before the restore.</item>
/// <item>The data is never older than what the user has agreed to.</item>
/// </list>
/// </remarks>
internal static class FailoverRules
{
    /// <returns>Why the volume must not fail over; null if it may.</returns>
    public static ApiProblemException? FindRefusal(Snapshot state, Volume volume)
    {
        if (volume.Homes.Count != 1)
            return ApiProblemFactory
                .CreateRefused($"Volume {volume.Name} does not have its data on one node.")
                .WithNextStep(DataNextSteps.RestoreBackup(volume.Name));

        var home = volume.Homes[0];
        var isLost = VolumeHomeOperations.IsLost(state, volume, home);
        var cannotRunTasks = state.Find(home.Node) is { State: NodeState.EngineDown } or { IsHeldBack: true };
        if (!isLost && !cannotRunTasks)
            return ApiProblemFactory
                .CreateRefused(
                    $"Node {state.GetNodeName(home.Node)}, which has volume {volume.Name}, is not known to be down."
                )
                .WithNextStep(DataNextSteps.MoveVolume(volume.Name));
        return VolumeLocator.FindConflict(state, volume.Name) is { } conflict
            ? ApiProblemFactory.CreateRefused(conflict)
            : null;
    }

    /// <summary>Returns the nodes to ask for their standby copy.</summary>
    /// <param name="requested">The node that the user has named, if any.</param>
    public static IEnumerable<Node> FindHolders(Snapshot state, Volume volume, string? requested) =>
        VolumeLocator
            .FindHolders(state, VolumeStandby.GetName(volume.Name))
            .Where(node => volume.FindHome(node.Id) is null)
            .Where(node => requested is null || node == state.ResolveNode(requested));

    /// <param name="standbys">The whole copies that nodes have confirmed.</param>
    /// <param name="agreed">The time of the data that the user was shown; null if any will do.</param>
    /// <returns>Null if there is neither a standby copy nor a backup.</returns>
    /// <exception cref="ApiProblemException">The data is older than agreed.</exception>
    public static FailoverSource? SelectSource(
        Snapshot state,
        string volume,
        IEnumerable<VolumeStandby> standbys,
        DateTimeOffset? agreed
    )
    {
        var best = DataInventory.Read(state).FindBestBackup(volume);
        var backup = best?.Backup;
        var standby = standbys.Where(copy => !WouldUndoRestore(state, copy, best)).MaxBy(copy => copy.SyncedAt);
        if ((standby?.SyncedAt ?? backup?.CreatedAt) is not { } dataFrom)
            return null;
        if (dataFrom < agreed)
            throw ApiProblemFactory.CreateRefused(
                $"The data of {agreed:u} can no longer be used, only that of {dataFrom:u}. Review the failover again."
            );
        if (standby is null)
            return new(dataFrom, Standby: null, backup);

        return new(dataFrom, standby, IsWorthMentioning(backup, dataFrom) ? backup : null);
    }

    private static bool IsWorthMentioning(VolumeBackup? backup, DateTimeOffset dataFrom) =>
        backup is { Drill: null or { Problem: null } } && backup.CreatedAt > dataFrom;

    private static bool WouldUndoRestore(Snapshot state, VolumeStandby standby, DataCopy? backup) =>
        backup is not null
        && standby.SyncedAt < state.FindVolume(backup.Subject)?.Restore?.At
        && DataInventory.Read(state).HasRestoredData(backup);
}

/// <summary>The data that replaces a lost home.</summary>
/// <param name="Backup">Without a standby copy, the backup to restore. With one, a newer backup to mention, if any.</param>
internal sealed record FailoverSource(DateTimeOffset DataFrom, VolumeStandby? Standby, VolumeBackup? Backup);
