using Gantry.Model.Jobs;
using Gantry.Model.Services;
using Gantry.Model.Tasks;

namespace Gantry.Orchestration.Reconcile.Jobs;

/// <summary>One slot of a job run, with the outcome of its tasks. Pure.</summary>
/// <param name="Tasks">The slot's tasks that belong to this run.</param>
internal sealed record JobSlot(SlotTasks Tasks)
{
    private ServiceTask? Last => Tasks.Newest;

    public bool HasLive => Tasks.HasLive;

    public bool HasCompleted => Tasks.Tasks.Any(t => t.HasCompleted);

    /// <summary>Whether the slot needs another task, and nothing of the earlier ones is left.</summary>
    public bool IsVacant => !HasCompleted && Tasks.Tasks.All(t => t.IsOver);

    /// <summary>How many of its tasks have failed, including those whose records are gone.</summary>
    public int Failures => Last is null ? 0 : Last.RestartCount + (HasFailed(Last) ? 1 : 0);

    public static List<JobSlot> ListForRun(ReconcileContext context, Service service, JobRun run)
    {
        var tasks = context.Tx.State.GetTasks(service.Id).Where(t => t.Run == run.Number).ToList();
        if (!service.Spec.Mode.IsGlobal)
        {
            var bySlot = tasks.ToLookup(t => t.Slot);
            return
            [
                .. Enumerable
                    .Range(1, run.Wanted > 0 ? run.Wanted : service.WantedReplicas)
                    .Select(slot => new JobSlot(SlotTasks.OrderByAge(slot, null, [.. bySlot[slot]]))),
            ];
        }

        // A node that is drained or removed meanwhile no longer counts, unless it has completed.
        var byNode = tasks.Where(t => t.NodeId is not null).ToLookup(t => t.NodeId!.Value);
        var nodes = context
            .NodesFor(service)
            .Union(byNode.Where(group => group.Any(t => t.HasCompleted || !t.IsOver)).Select(group => group.Key))
            .Order();
        return [.. nodes.Select(node => new JobSlot(SlotTasks.OrderByAge(0, node, [.. byNode[node]])))];
    }

    /// <returns>The task whose failure ends the run; null while the slot may continue.</returns>
    public ServiceTask? FindFinalFailure(RestartPolicy policy)
    {
        if (!IsVacant || Last is not { } last || !HasFailed(last))
            return null;

        // A rejected task never ran, so the next one is still the first run.
        var isOnlyRun = policy.Condition == RestartCondition.None && last.State != TaskState.Rejected;
        return isOnlyRun || last.RestartCount >= (policy.MaxAttempts ?? JobPolicy.DefaultRetries) ? last : null;
    }

    /// <summary>How long to wait before the next task.</summary>
    public TimeSpan GetRetryDelay(RestartPolicy policy) =>
        Last is not null && HasFailed(Last) ? policy.GetDelay(Failures) : TimeSpan.Zero;

    /// <summary>
    /// Whether the task counts against the retry limit. Tasks that were stopped on request or lost with their node are
    /// replaced without counting. A task that must never run twice is never marked as lost.
    /// </summary>
    private static bool HasFailed(ServiceTask task) =>
        task is { IsStopRequested: false, IsLost: false }
        && (
            task.State is TaskState.Failed or TaskState.Rejected or TaskState.Orphaned
            || task is { State: TaskState.Shutdown, Observed.Health: TaskHealth.Unhealthy }
        );
}
