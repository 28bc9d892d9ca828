using Gantry.Model.Backups;
using Gantry.Model.NodeOperations;
using Gantry.Model.Settings;
using Gantry.Model.Upgrades;
using Gantry.Model.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Queries;

/// <summary>Keeps a store that is older than its cluster from acting on the nodes. Pure. See decisions 0040 and 0057.</summary>
internal static class RestoreHold
{
    /// <summary>Holds the cluster, and cancels what the store had planned but may have happened since.</summary>
    public static void Begin(Transaction tx, ClusterRestore restore, DateTimeOffset now)
    {
        var state = tx.State;
        tx.Put(state.Settings with { Restore = restore with { StartedAt = now } });
        foreach (var node in state.Nodes)
            tx.Put(node with { Inventory = null });

        // A scheduled time that the backup counts as missed has probably had its run.
        foreach (var service in state.Services)
            tx.Put(service with { CronStart = null });
        foreach (var status in state.GetAll<BackupStatus>())
            tx.Put(status with { IsRunning = false, StartedRequests = status.Requests });
        foreach (
            var operation in state
                .GetAll<NodeOperation>()
                .Where(operation => operation is { IsActive: true, CopiesData: true })
        )
            tx.Put(
                operation with
                {
                    State = NodeOperationState.Cancelled,
                    EndedAt = now,
                    Problem = "The cluster was restored.",
                }
            );
        foreach (var upgrade in state.GetAll<ClusterUpgrade>())
            tx.Remove(upgrade);
        CancelVolumeChanges(tx, now);
    }

    // A volume that was being removed may have been created again, and hold new data.
    private static void CancelVolumeChanges(Transaction tx, DateTimeOffset now)
    {
        var state = tx.State;
        foreach (var stack in state.Stacks)
            tx.Put(stack with { RemovesVolumes = false });
        foreach (var volume in state.Volumes.Where(v => v.IsRemoved))
            tx.Remove(volume);
        foreach (var volume in state.Volumes.Where(v => v is { IsRemoved: false, Move.IsActive: true }))
            tx.Put(
                volume with
                {
                    Move = volume.Move! with
                    {
                        Phase = VolumeMovePhase.Failed,
                        EndedAt = now,
                        Message = "The cluster was restored from a backup that was made during this move.",
                    },
                }
            );
    }
}
