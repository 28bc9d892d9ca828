using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Reconcile.Restarts;

namespace Gantry.Orchestration.Reconcile.Services;

/// <summary>
/// Limits how much history is kept: task records for users to look at, and the last containers for their logs.
/// </summary>
internal static class TaskHistoryPruner
{
    private const int RecordsPerSlot = 5;
    private const int ContainersPerSlot = 2;
    private const int MaxRetainedRevisions = 10;
    private static readonly TimeSpan RecordRetention = TimeSpan.FromHours(24);

    public static void Apply(ReconcileContext context, Service service)
    {
        var slots = context.Tx.State.GetTasks(service.Id).Any(t => t.HasEnded)
            ? SlotTasks.ListForService(context.Tx.State, service)
            : [];
        foreach (var slot in slots)
        {
            if (context.Tx.IsFull)
                return;
            Sweep(context, service, slot);
        }

        ForgetRevisions(context, service);
    }

    private static void Sweep(ReconcileContext context, Service service, SlotTasks slot)
    {
        var age = 0;
        foreach (var task in slot.Tasks.Where(t => t.HasEnded).Reverse().ToList())
        {
            age++;
            var isOld = task.EndedAt is { } ended && context.Now - ended > RecordRetention;
            if (service.IsRemoved || age > ContainersPerSlot || isOld)
                context.SetDesired(task, DesiredTaskState.Remove);
            if (
                task.Observed.IsContainerGone
                && (
                    service.IsRemoved
                    || ((age > RecordsPerSlot || isOld) && !IsNeededForRestartDecision(context, service, slot, task))
                )
            )
                context.Tx.Remove(task.Id);
        }
    }

    // Records that decide the slot's next step are kept: without the record of its end, a completed job would run again
    // a day later, and without those in the window of its restart policy, a crash loop would never reach the limit. A
    // canary may wait for days, and is only rolled back to what is known to have worked.
    private static bool IsNeededForRestartDecision(
        ReconcileContext context,
        Service service,
        SlotTasks slot,
        ServiceTask task
    )
    {
        if (task.Revision == service.Rollout?.FromRevision && slot.Tasks.Last(t => t.Revision == task.Revision) == task)
            return true;
        var isWanted = slot.Node is { } node
            ? context.Tx.State.Find(node) is not null
            : slot.Slot <= service.Spec.Replicas;
        if (!isWanted || task.Revision != service.Revision)
            return false;
        slot = SelectPeers(context, slot, task);
        var end = slot.HasLive ? context.Now : slot.Newest?.EndedAt ?? context.Now;
        return task.Id == slot.Newest?.Id || RestartDecision.IsInWindow(task, service.Spec.Restart, end);
    }

    // A sidecar is restarted by what happened beside its own host.
    private static SlotTasks SelectPeers(ReconcileContext context, SlotTasks slot, ServiceTask task) =>
        task.HostTask is { } id && context.Tx.Find(id) is { IsLive: true } host ? slot.GetBeside(host) : slot;

    public static void ForgetRevisions(ReconcileContext context, Service service)
    {
        var revisions = context.Tx.State.GetRevisions(service.Id).ToList();
        if (revisions.Count <= MaxRetainedRevisions)
            return;
        var used = context
            .Tx.State.GetTasks(service.Id)
            .Select(t => t.Revision)
            .Concat(context.Tx.State.GetRuns(service.Id).Select(r => r.Revision))
            .Append(service.Revision)
            .ToHashSet();
        foreach (var revision in revisions.SkipLast(MaxRetainedRevisions).Where(r => !used.Contains(r.Number)))
            context.Tx.Remove(revision);
    }
}
