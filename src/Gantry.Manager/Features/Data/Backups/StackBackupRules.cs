using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Model.NodeOperations;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.Backups;

/// <summary>
/// Decides which backups share a snapshot of their stack. They are one batch of operations, which begins with the
/// snapshot. Pure. See decision 0072.
/// </summary>
internal static class StackBackupRules
{
    /// <summary>Returns the plans that are due together, for each stack where one pause of one task does not cover them.</summary>
    public static IEnumerable<List<BackupPlan>> FindDue(
        Snapshot state,
        IEnumerable<BackupPlan> plans,
        DateTimeOffset now
    ) =>
        from plan in plans
        where IsForStack(plan, now) && plan.GetDueTime(now) <= now
        orderby plan.Name
        group plan by plan.Stack into stack
        where
            stack
                .SelectMany(plan =>
                    VolumeBackupSource
                        .FindAll(state, plan.Service!, plan.Policy!)
                        .DistinctBy(source => (source.Slot, source.Node))
                )
                .Skip(1)
                .Any()
        select stack.ToList();

    /// <summary>Returns the backups of a snapshot that have not ended, in order.</summary>
    public static IEnumerable<NodeOperation> FindBackups(Snapshot state, int batch) =>
        state
            .GetAll<NodeOperation>()
            .Where(o => o is { IsActive: true, Type: NodeOperationType.BackUpVolumes } && o.Batch == batch);

    /// <summary>They run one at a time, because separate pauses of the same container would end each other.</summary>
    public static bool CanStart(Snapshot state, NodeOperation backup) =>
        FindSnapshotOperation(state, backup) is not { IsActive: true, Snapshot: null }
        && FindBackups(state, backup.Batch).All(other => other.Id >= backup.Id);

    /// <returns>The snapshot that the nodes hold of these sources; null if they must be saved separately.</returns>
    public static StackSnapshot? FindHeld(Snapshot state, NodeOperation backup, List<VolumeBackupSource> sources)
    {
        var volumes = ToVolumes(sources);
        return
            FindSnapshotOperation(state, backup) is { IsActive: true, Snapshot: { } snapshot }
            && backup.Failures == 0
            && volumes.Count > 0
            && volumes.TrueForAll(snapshot.Volumes.Contains)
            ? snapshot
            : null;
    }

    /// <param name="made">The IDs of the backups that the operation has made.</param>
    /// <returns>Null unless they should show the moment of their stack, and do not.</returns>
    public static string? DescribeSeparate(Snapshot state, NodeOperation backup, BackupPlan plan, List<string> made)
    {
        if (FindSnapshotOperation(state, backup) is not { } operation)
            return null;
        if (made.TrueForAll(id => state.FindBackup(id) is { IsOfStackMoment: true }))
            return null;
        return plan.Policy!.NeedsPause()
            ? $"Volumes of stack {plan.Stack} were saved separately, not at one moment. {operation.Snapshot?.Problem ?? operation.Problem ?? "The backup was interrupted."}"
            : $"{plan.Name} was saved separately from its stack, because it has a dump or 'pause: false'.";
    }

    public static List<SnapshotVolume> ToVolumes(IEnumerable<VolumeBackupSource> sources) =>
        [
            .. sources
                .Where(source => !source.IsDump)
                .Select(source => new SnapshotVolume(source.Node!.Value, source.Volume))
                .Distinct(),
        ];

    // A retry only completes a backup that has failed.
    private static bool IsForStack(BackupPlan plan, DateTimeOffset now) =>
        plan.Status.Requests > plan.Status.StartedRequests
            ? plan.Status.StackRequest > plan.Status.StartedRequests
            : plan.Policy!.Schedule is null && plan.Policy.NeedsPause() && plan.GetBackupTime(now) == now;

    private static NodeOperation? FindSnapshotOperation(Snapshot state, NodeOperation backup) =>
        state.FindOperation(backup.Batch) is { Type: NodeOperationType.SnapshotStack } operation ? operation : null;
}
