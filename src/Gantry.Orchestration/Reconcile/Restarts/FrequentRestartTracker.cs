using Gantry.Model.Services;
using Gantry.Model.Tasks;

namespace Gantry.Orchestration.Reconcile.Restarts;

/// <summary>Marks a service that fails every few minutes. Each of its tasks runs long enough to end a crash loop.</summary>
internal static class FrequentRestartTracker
{
    public const int MinFailures = 3;

    private static readonly TimeSpan Window = TimeSpan.FromHours(1);

    /// <summary>The mark stays until no task has failed for a whole window, or the service is updated.</summary>
    public static void Apply(ReconcileContext context, Service service)
    {
        var failures = (
            from task in context.Tx.State.GetTasks(service.Id)
            where !task.IsStopRequested && task.Revision == service.Revision
            from failure in ListFailures(task)
            where !failure.IsInterruption
            where failure.At > context.Now - Window && failure.TimeInService >= RestartPolicy.BackoffResetUptime
            select (task.Slot, task.NodeId, EndedAt: (DateTimeOffset?)failure.At)
        ).ToList();
        var since =
            failures.Count == 0
                ? null
                : service.RestartsOftenSince
                    ?? failures
                        .GroupBy(task => (task.Slot, task.Slot > 0 ? null : task.NodeId))
                        .Where(slot => slot.Count() >= MinFailures)
                        .Min(slot => slot.Min(task => task.EndedAt));
        if (since != service.RestartsOftenSince && context.Tx.State.Find(service.Id) is { } current)
            context.Tx.Put(current with { RestartsOftenSince = since });
    }

    private static IReadOnlyList<RecordedRestart> ListFailures(ServiceTask task) =>
        task is { HasFailed: true, EndedAt: { } end }
            ? [.. task.Restarts ?? [], new(end, task.TimeInService)]
            : task.Restarts ?? [];
}
