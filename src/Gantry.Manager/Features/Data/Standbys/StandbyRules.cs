using Gantry.Manager.Features.Data.Volumes;
using Gantry.Model.Backups;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Planning;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.Standbys;

/// <summary>Decides when a standby copy may be overwritten or removed. Pure.</summary>
/// <remarks>
/// <list type="number">
/// <item>A copy stays as it is unless a ready home has the data, and nothing is replacing that data.</item>
/// <item>A copy that a service asks for goes only after another node has a complete one.</item>
/// <item>The copy of a volume that no service uses stays.</item>
/// </list>
/// Only the nodes know whether the copy comes from that data: see <see cref="VolumeMoves.StandbyCalls.KeepOtherDataAsync"/>.
/// </remarks>
internal static class StandbyRules
{
    public static bool CanSync(Snapshot state, Volume volume)
    {
        if (volume.Homes is not [var home, ..])
            return false;

        var isCreated = home.State != VolumeHomeState.New;
        var isReady = state.Find(home.Node)?.State == NodeState.Ready;
        var isLostOrInDoubt = VolumeProblem.Find(state, volume) is not null;
        var isMovingOrRestoring = VolumeLocator.FindConflict(state, volume.Name) is not null;
        return isCreated && isReady && !isLostOrInDoubt && !isMovingOrRestoring;
    }

    /// <param name="holder">The node that has the copy.</param>
    public static bool IsObsolete(Snapshot state, Volume volume, NodeId holder)
    {
        if (volume.Homes.Count > 1 || !CanSync(state, volume))
            return false;
        var home = volume.Homes[0].Node;
        if (holder == home)
            return true;

        // The volumes of a task are synced together, whichever of its services asks for it.
        var services = new VolumeMovePlan(state, volume, home, now: default).Uses.ConvertAll(use => use.Service);
        if (services.Count == 0)
            return false;
        var asking = services.FindAll(service => service.FileSpec.Standby is not null);
        if (asking.Count == 0)
            return true;

        var isReplaced = volume.Standby is not null && volume.Standby.Node != holder;
        return isReplaced && asking.TrueForAll(service => HasSynced(state, service.FullName));
    }

    private static bool HasSynced(Snapshot state, string service) =>
        state.FindBackupStatus(BackupPlanId.ForStandby(service)) is { IsRunning: false, Problem: null };
}
