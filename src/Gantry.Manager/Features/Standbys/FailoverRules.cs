using Gantry.Manager.Features.Backups.Restores;
using Gantry.Manager.Features.Volumes;
using Gantry.Manager.Orchestration.Volumes;
using Gantry.Manager.State;
using Gantry.Manager.Transport;
using Gantry.Model.Backups;
using Gantry.Model.Nodes;
using Gantry.Model.Volumes;

namespace Gantry.Manager.Features.Standbys;

/// <summary>Decides whether a volume may fail over, and to which data. Pure.</summary>
/// <remarks>
/// <list type="number">
/// <item>Only a single home that cannot serve its data is replaced, and not during a move or a restore.</item>
/// <item>The newest standby copy is used. A backup is used only without one, because its storage may be down or damaged.</item>
/// <item>The data is never older than what the user has agreed to.</item>
/// </list>
/// </remarks>
internal static class FailoverRules
{
    /// <returns>Why the volume must not fail over; null if it may.</returns>
    public static string? FindRefusal(Snapshot state, Volume volume)
    {
        if (volume.Homes.Count != 1)
            return $"Volume {volume.Name} does not have its data on one node. Use 'gantry backup restore'.";

        var home = volume.Homes[0];
        var isLost = VolumeHomeOperations.IsLost(state, volume, home);
        var cannotRunTasks = state.Find(home.Node) is { State: NodeState.EngineDown } or { IsHeldBack: true };
        if (!isLost && !cannotRunTasks)
            return $"Node {state.GetNodeName(home.Node)}, which has volume {volume.Name}, is not known to be down. To change the node without losing writes: gantry volume move {volume.Name} --to NODE";
        return RestoreHandler.FindConflict(state, volume.Name);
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
        var standby = standbys.MaxBy(copy => copy.SyncedAt);
        var backup = state.FindBackupWithFiles(volume);
        if ((standby?.SyncedAt ?? backup?.CreatedAt) is not { } dataFrom)
            return null;
        if (dataFrom < agreed)
            throw ApiProblemFactory.CreateRefused(
                $"The data of {agreed:u} can no longer be used, only that of {dataFrom:u}. Run the command again."
            );
        if (standby is null)
            return new(dataFrom, Standby: null, backup);

        var isBackupNewer = backup?.CreatedAt > dataFrom;
        var hasFailedDrill = backup?.Drill?.Problem is not null;
        return new(dataFrom, standby, isBackupNewer && !hasFailedDrill ? backup : null);
    }
}

/// <summary>The data that replaces a lost home.</summary>
/// <param name="Backup">Without a standby copy, the backup to restore. With one, a newer backup to mention, if any.</param>
internal sealed record FailoverSource(DateTimeOffset DataFrom, VolumeStandby? Standby, VolumeBackup? Backup);
