using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Store;

namespace Gantry.Orchestration.Reconcile.Restarts;

/// <summary>
/// The decision whether to restart a slot whose task has ended. Pure. The private constructor keeps the set of cases
/// closed.
/// </summary>
internal abstract record RestartDecision
{
    private RestartDecision() { }

    /// <param name="NotBefore">The earliest restart time, or null to restart immediately.</param>
    /// <param name="RestartCount">The number of consecutive restarts, including this one.</param>
    public sealed record Restart(DateTimeOffset? NotBefore, int RestartCount) : RestartDecision
    {
        public bool IsCrashLoop => RestartCount >= RestartPolicy.CrashLoopRestarts;

        /// <summary>Whether the crash loop begins with this restart.</summary>
        public bool BeginsCrashLoop => RestartCount == RestartPolicy.CrashLoopRestarts;
    }

    /// <summary>The task finished successfully.</summary>
    public sealed record Completed : RestartDecision;

    public sealed record GiveUp(string Reason) : RestartDecision;

    /// <summary>
    /// When a task of a crash loop will have run long enough to end it. Null if the task is not in service.
    /// </summary>
    public static DateTimeOffset? GetCrashLoopEnd(ServiceTask task) =>
        task.IsInService ? task.InServiceSince + RestartPolicy.BackoffResetUptime : null;

    /// <returns>
    /// The task whose failure is final, if a slot of the service stays without a task of the current revision for that
    /// reason; otherwise null.
    /// </returns>
    public static ServiceTask? FindFinalFailure(Snapshot state, Service service, DateTimeOffset now) =>
        SlotTasks
            .ListForService(state, service)
            .Where(slot =>
                slot.FindCurrent(service.Revision) is null
                && slot.Newest is { IsOver: true } newest
                && newest.Revision == service.Revision
                && slot.Slot <= service.WantedReplicas
                && Decide(slot, service, now) is GiveUp
            )
            .Select(slot => slot.Newest)
            .FirstOrDefault();

    /// <summary>
    /// Decides whether to restart a slot whose newest task ran the service's current revision and has ended.
    /// </summary>
    public static RestartDecision Decide(SlotTasks slot, Service service, DateTimeOffset now)
    {
        var newest = slot.Newest ?? throw new ArgumentException("The slot has no task.", nameof(slot));

        // A user who changes or deploys a service wants another attempt: failures before that do not count.
        var history = slot.Tasks.Where(t =>
            t.Revision == service.Revision && !t.IsStopRequested && t.CreatedAt >= service.UpdatedAt
        );
        var decision = DecideAfterExit(newest, service.Spec.Restart, history, now);
        return decision is GiveUp && newest.EndedAt < service.UpdatedAt ? new Restart(null, 0) : decision;
    }

    public static RestartDecision DecideAfterExit(
        ServiceTask ended,
        RestartPolicy policy,
        IEnumerable<ServiceTask> history,
        DateTimeOffset now
    )
    {
        if (WasStopped(ended, policy))
            return new Restart(null, 0);
        if (
            ended.State == TaskState.Complete
            && policy.Condition is (RestartCondition.None or RestartCondition.OnFailure)
        )
            return new Completed();

        // A rejected task never ran, so the next one is still the first run.
        if (policy.Condition == RestartCondition.None && ended.State != TaskState.Rejected)
            return new GiveUp($"{ended.Name} failed and its restart policy is 'none': {ended.Observed.Reason}");
        if (IsSpent(ended, policy, history, now))
            return new GiveUp(
                $"{ended.Name} was restarted {policy.MaxAttempts} times, the maximum of its restart policy: {ended.Observed.Reason}"
            );

        return ScheduleRestart(ended, policy, now);
    }

    // A drain, a scale-down, a reboot or the loss of its node is not the task's failure, and uses up no attempt. A task that
    // must never run twice is never marked as lost.
    private static bool WasStopped(ServiceTask ended, RestartPolicy policy) =>
        ended
            is { State: TaskState.Orphaned, IsLost: false }
                or { Observed.IsInterrupted: true, IsLost: false, IsStopRequested: false }
            ? policy.Condition != RestartCondition.None
            : ended.IsLost
                || ended.IsStopRequested
                || (ended.State == TaskState.Shutdown && ended.Observed.Health != TaskHealth.Unhealthy);

    private static Restart ScheduleRestart(ServiceTask ended, RestartPolicy policy, DateTimeOffset now)
    {
        var count = CountConsecutiveRestarts(ended) + 1;
        var delay = policy.GetDelay(count, ended.TimeInService);
        return new Restart(delay == TimeSpan.Zero ? null : GetDueTime(ended.EndedAt ?? now, delay, now), count);
    }

    /// <returns>
    /// A new time to wait for, if the stored one is too far in the future because the clock was set back; otherwise
    /// null.
    /// </returns>
    public static DateTimeOffset? FindEarlierRestartTime(ServiceTask waiting, RestartPolicy policy, DateTimeOffset now)
    {
        var maxDuration = policy.GetDelay(waiting.RestartCount);
        return waiting.NotBefore > now + maxDuration ? now + maxDuration : null;
    }

    // After a clock jump, a slot must not stay empty for longer than the delay.
    private static DateTimeOffset GetDueTime(DateTimeOffset endedAt, TimeSpan delay, DateTimeOffset now)
    {
        var due = endedAt + delay;
        return due > now + delay ? now + delay : due;
    }

    /// <summary>
    /// Whether a restart lies within the policy's window before the given end of the slot's newest task. Its record
    /// must be kept so that it can be counted.
    /// </summary>
    public static bool IsInWindow(ServiceTask restarted, RestartPolicy policy, DateTimeOffset ended) =>
        policy.MaxAttempts is not null
        && policy.Window > TimeSpan.Zero
        && CountRestartsSince(restarted, ended - policy.Window) > 0;

    private static int CountRestartsSince(ServiceTask task, DateTimeOffset since) =>
        (task.RestartCount > 0 && task.CreatedAt >= since ? 1 : 0)
        + (task.Restarts ?? []).Count(restart => restart.At >= since && !restart.IsInterruption);

    // Counted back from the end, not from now: a decision to give up must not change when it is evaluated again later.
    private static bool IsSpent(
        ServiceTask ended,
        RestartPolicy policy,
        IEnumerable<ServiceTask> history,
        DateTimeOffset now
    )
    {
        if (policy.MaxAttempts is not { } max)
            return false;
        if (ended.Observed.LocalRestarts is { IsExhausted: true })
            return true;
        return policy.Window > TimeSpan.Zero
            ? history.Sum(t => CountRestartsSince(t, (ended.EndedAt ?? now) - policy.Window)) >= max
            : CountConsecutiveRestarts(ended) >= max;
    }

    private static int CountConsecutiveRestarts(ServiceTask ended) =>
        ended.TimeInService >= RestartPolicy.BackoffResetUptime ? 0 : ended.RestartsInARow;
}
