using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Store;

namespace Gantry.Orchestration.Reconcile.Services;

/// <summary>
/// Chooses the one task of a revision, or of a job's run, that runs the shared steps of <c>pre_start</c>. The others
/// may start once its container has. See decision 0038.
/// </summary>
internal static class PreStartReconciler
{
    public static void Apply(ReconcileContext context, Service service)
    {
        var state = context.Tx.State;
        var revisions = state
            .GetRevisions(service.Id)
            .Where(r => r.Container.PreStart.Any(step => !step.PerReplica))
            .Select(r => r.Number)
            .ToList();
        if (revisions.Count == 0)
            return;
        foreach (
            var tasks in state
                .GetTasks(service.Id)
                .Where(t => revisions.Contains(t.Revision))
                .ToLookup(t => (t.Revision, t.Run))
        )
            Decide(context.Tx, [.. tasks]);
    }

    private static void Decide(Transaction tx, List<ServiceTask> tasks)
    {
        var waiting = tasks.Where(t => t is { IsLive: true, RunsSharedPreStart: null });
        if (tasks.Exists(t => t.HasWorked || t.Observed.StartedAt is not null || t.RunsSharedPreStart is false))
        {
            foreach (var task in waiting.TakeWhile(_ => !tx.IsFull))
                tx.Put(task with { RunsSharedPreStart = false });
        }
        else if (
            !tx.IsFull
            && !tasks.Exists(t => t is { RunsSharedPreStart: true, IsOver: false })
            && waiting
                .Where(t => t is { Desired: DesiredTaskState.Running, State: >= TaskState.Assigned })
                .MinBy(t => t.Slot)
                is { } first
        )
        {
            tx.Put(first with { RunsSharedPreStart = true });
        }
    }
}
