using Gantry.Model.Jobs;
using Gantry.Model.Services;
using Gantry.Model.Tasks;

namespace Gantry.Orchestration.Reconcile.Jobs;

/// <summary>
/// Limits how many finished runs are kept, with their tasks and containers for their output. Unlike other services, a
/// job keeps them regardless of their age: the last run of a monthly job is a month old.
/// </summary>
internal static class JobHistoryPruner
{
    private const int TasksPerSlot = 2;

    public static void Apply(ReconcileContext context, Service service)
    {
        var tx = context.Tx;
        var runs = tx.State.GetRuns(service.Id).ToList();
        var retained = service.IsRemoved ? [] : GetRetainedRuns(service, runs);
        var tasks = tx.State.GetTasks(service.Id).ToList();
        foreach (
            var task in tasks
                .Where(t => t.HasEnded)
                .GroupBy(t => (t.Run, t.Slot, Node: t.Slot > 0 ? null : t.NodeId))
                .SelectMany(slot => FindSurplusTasks(retained, slot.Key.Run, slot))
        )
        {
            if (tx.IsFull)
                return;
            context.SetDesired(task, DesiredTaskState.Remove);
            if (task.Observed.IsContainerGone)
                tx.Remove(task.Id);
        }

        var used = tasks.Select(t => t.Run).ToHashSet();
        foreach (
            var run in runs.Where(r => !retained.Contains(r.Number) && !used.Contains(r.Number))
                .TakeWhile(_ => !tx.IsFull)
        )
            tx.Remove(run);
    }

    private static IEnumerable<ServiceTask> FindSurplusTasks(
        HashSet<int> retained,
        int? run,
        IEnumerable<ServiceTask> slot
    ) =>
        run is { } number && retained.Contains(number)
            ? slot.OrderByDescending(t => t.CreatedAt).ThenByDescending(t => t.RestartCount).Skip(TasksPerSlot)
            : slot;

    // Two more runs decide what happens next: without the last success a job would run again, and without the last time
    // of its schedule a run could be started twice.
    private static HashSet<int> GetRetainedRuns(Service service, List<JobRun> runs)
    {
        var max = service.Spec.Cron?.History ?? JobPolicy.DefaultHistory;
        var finished = Enumerable.Reverse(runs).Where(r => r.HasFinished).ToList();
        return
        [
            .. runs.Where(r => !r.HasFinished)
                .Concat(finished.Where(r => r.State != JobRunState.Skipped).Take(max))
                .Concat(finished.Where(r => r.State == JobRunState.Skipped).Take(max))
                .Concat(finished.Where(r => r.State == JobRunState.Succeeded).Take(1))
                .Concat(finished.Where(r => r.ScheduledFor is not null).Take(1))
                .Select(r => r.Number),
        ];
    }
}
