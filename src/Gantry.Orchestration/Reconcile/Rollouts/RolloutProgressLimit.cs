using Gantry.Model.Services;
using Gantry.Model.Tasks;

namespace Gantry.Orchestration.Reconcile.Rollouts;

/// <summary>
/// How far an update may go now (<see cref="RolloutPolicy"/>). A rolling one goes to the end. A canary stops after each
/// step, until its pause is over or a user promotes it. A blue-green one starts all new tasks beside the old ones;
/// those serve until the last new task is in service, and stop some time after. A plan shows the end, not the stages.
/// </summary>
internal static class RolloutProgressLimit
{
    private const int FullPercent = 100;

    /// <returns>The slots that may run the new revision by now; none while the update is paused.</returns>
    public static IReadOnlyList<SlotTasks> GetSlotsToReplace(
        ReconcileContext context,
        Service service,
        Rollout rollout,
        IReadOnlyList<SlotTasks> slots
    )
    {
        if (context.IsPlan)
            return slots;
        if (rollout.IsPaused && !service.IsRollingBack)
            return [];
        if (HasStepsLeft(service, rollout))
            return SelectCanarySlots(context, service, rollout, slots);
        if (service.Release.Strategy == ReleaseStrategy.BlueGreen && rollout.StepReachedAt is null)
            SwitchWhenReady(context, service, rollout, slots);
        return slots;
    }

    /// <summary>
    /// Whether a canary release has steps left. It waits at each step even if all tasks are already updated, as happens
    /// with a single replica.
    /// </summary>
    public static bool HasStepsLeft(Service service, Rollout? rollout) =>
        service.Release.Strategy == ReleaseStrategy.Canary
        && !service.IsRollingBack
        && rollout is { IsRollback: false }
        && rollout.StepsDone < service.Release.Steps.Count;

    /// <summary>How many of the slots run the new version at the present step of a canary: the first ones.</summary>
    public static int CountCanaries(Service service, Rollout rollout, int slots) =>
        Math.Max(1, ((slots * service.Release.Steps[rollout.StepsDone].Percent) + FullPercent - 1) / FullPercent);

    /// <summary>Whether an old task may stop although its replacement works.</summary>
    public static bool CanStopOld(ReconcileContext context, Service service)
    {
        if (service.Release.Strategy != ReleaseStrategy.BlueGreen || context.IsPlan)
            return true;
        if (service.Rollout?.StepReachedAt is not { } switchedAt)
            return false;
        if (switchedAt + service.Release.KeepOld is var end && (end <= context.Now || service.IsRollingBack))
            return true;
        context.Schedule.Schedule(service.Id, end);
        return false;
    }

    /// <returns>Why the update is waiting; null if it will continue on its own shortly.</returns>
    public static string? GetWaitReason(Service service) =>
        service.Rollout switch
        {
            _ when service.WantedReplicas == 0 => null,
            { IsPaused: true } => $"paused; to continue: gantry deployment resume {service.Stack}",
            { StepReachedAt: not null, StepsDone: var done } when HasStepsLeft(service, service.Rollout) => service
                .Release
                .Steps[done]
                is { Pause: { } pause, Percent: var share }
                ? $"canary at {share} %, continues after {pause.TotalSeconds:0} s"
                : $"canary at {service.Release.Steps[done].Percent} %; to continue: gantry deployment promote {service.Stack}",
            _ => null,
        };

    /// <summary>Whether the update needs a user action to continue.</summary>
    public static bool NeedsUser(Service service) =>
        service.Rollout is { } rollout
        && (
            rollout.IsPaused
            || (
                rollout.StepReachedAt is not null
                && HasStepsLeft(service, rollout)
                && service.Release.Steps[rollout.StepsDone].Pause is null
            )
        );

    private static List<SlotTasks> SelectCanarySlots(
        ReconcileContext context,
        Service service,
        Rollout rollout,
        IReadOnlyList<SlotTasks> slots
    )
    {
        var step = service.Release.Steps[rollout.StepsDone];
        var canaries = slots.Take(CountCanaries(service, rollout, slots.Count)).ToList();
        if (rollout.StepReachedAt is null)
        {
            if (canaries.All(slot => IsReplaced(context, service, slot)))
                Put(context, service, rollout with { StepReachedAt = context.Now });
            return canaries;
        }

        // The service may have been scaled up since the step was reached.
        if (rollout.StepReachedAt + step.Pause is not { } end)
            return canaries;

        // The pause is a window in which the canaries must stay in service. If one has not, the step has to be reached
        // again.
        if (!canaries.All(slot => slot.FindCurrent(service.Revision) is { IsInService: true }))
            Put(context, service, rollout with { StepReachedAt = null, ProgressAt = context.Now });
        else if (end <= context.Now)
            Put(
                context,
                service,
                rollout with
                {
                    StepsDone = rollout.StepsDone + 1,
                    StepReachedAt = null,
                    ProgressAt = context.Now,
                }
            );
        else
            context.Schedule.Schedule(service.Id, end);
        return [];
    }

    private static void SwitchWhenReady(
        ReconcileContext context,
        Service service,
        Rollout rollout,
        IReadOnlyList<SlotTasks> slots
    )
    {
        if (IsOnlyNewServing(service, slots) || slots.All(slot => IsReplaced(context, service, slot)))
            Put(context, service, rollout with { StepReachedAt = context.Now });
    }

    // Without any old task that serves, a new one that is ready is better than none.
    private static bool IsOnlyNewServing(Service service, IReadOnlyList<SlotTasks> slots)
    {
        var inService = slots.SelectMany(slot => slot.Tasks).Where(task => task.IsInService).ToList();
        var listening = inService.FindAll(task => !task.Observed.IsPortClosed);
        var serving = listening.Count > 0 ? listening : inService;
        return serving.Count > 0 && serving.TrueForAll(task => task.Revision == service.Revision);
    }

    private static bool IsReplaced(ReconcileContext context, Service service, SlotTasks slot) =>
        slot.FindCurrent(service.Revision) is { } task
        && RolloutReconciler.IsStable(context, task, TaskStabilityCheck.MinStableTime);

    private static void Put(ReconcileContext context, Service service, Rollout rollout)
    {
        context.Tx.Put(service with { Rollout = rollout });

        // The next round acts on it.
        context.Schedule.Schedule(service.Id, context.Now);
    }
}
