using Gantry.Model.Services;
using Gantry.Model.Tasks;

namespace Gantry.Manager.Orchestration.Reconcile.Restarts;

/// <summary>Marks a service that fails every few minutes. Each of its tasks runs long enough to end a crash loop.</summary>
internal static class FrequentRestartTracker
{
    public const int MinFailures = 3;

    private static readonly TimeSpan Window = TimeSpan.FromHours(1);

    /// <summary>The mark stays until no task has failed for a whole window, or the service is updated.</summary>
    public static void Apply(ReconcileContext context, Service service)
    {
        var failures = context
            .Tx.State.GetTasks(service.Id)
            .Where(task =>
                task is { HasFailed: true, IsStopRequested: false }
                && task.Revision == service.Revision
                && task.EndedAt > context.Now - Window
                && task.EndedAt - task.InServiceSince >= RestartPolicy.BackoffResetUptime
            )
            .ToList();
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
}
