using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Reconcile.Restarts;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Reconcile.Rollouts;

/// <summary>
/// Tells which failures of a service count against its deployment. A task that fails while another service of the same
/// deploy is still starting may only lack that service, as nginx does with an upstream name: it is retried, and judged
/// once the other service is up or has failed itself. Valid for one round.
/// </summary>
/// <param name="since">When the deploy began.</param>
internal sealed class StartupFailureJudge(ReconcileContext context, Service service, DateTimeOffset since)
{
    /// <summary>
    /// A deployment counts as failed when this many tasks of one revision failed before they were in service; failed
    /// tasks are still replaced. An update fails with the first.
    /// </summary>
    public const int AllowedFailures = 3;

    /// <summary>Names and routes reach every node within this time after a task went into service.</summary>
    private static readonly TimeSpan PropagationDelay = TimeSpan.FromSeconds(1);

    private Verdict? _verdict;

    /// <summary>Whether the task's end does not count as a failure of the deployment.</summary>
    public bool IsExcused(ServiceTask task)
    {
        // The scheduler avoids a node that has rejected a task, so the next attempt tells more.
        if (task is { State: TaskState.Rejected, Slot: > 0 })
            return task.RestartCount < Math.Min(AllowedFailures, context.NodesFor(service).Count) - 1;

        // A version that brings down its machine again and again has failed all the same.
        if (task.Observed.EndedWithEngine && task.RestartCount < AllowedFailures - 1)
            return true;

        // A container that could not be created or started has not looked for another service.
        if (task.Observed.StartedAt is null || task.Observed.OomKilled)
            return false;
        _verdict ??= Decide();
        return _verdict.IsAnotherStarting || HasStartedTooEarly(task, _verdict.LastUpAt);
    }

    private static bool HasStartedTooEarly(ServiceTask task, DateTimeOffset? upAt) =>
        (task.NotBefore ?? task.CreatedAt) < upAt + PropagationDelay
        && (task.InServiceSince is null || task.EndedAt <= upAt + TaskStabilityCheck.MinStableTime);

    private Verdict Decide()
    {
        var state = context.Tx.State;
        if (RestartDecision.FindFinalFailure(state, service, context.Now) is not null)
            return new Verdict(IsAnotherStarting: false, LastUpAt: null);

        var all = state.GetServices(service.Stack).ToList();
        var awaited = OneTimeJobs.FindAwaited(all.Select(s => s.FileSpec));
        var failing = state.FindStack(service.Stack)?.Release?.AlreadyFailing ?? [];
        var others = all.Where(s =>
                s.Id != service.Id
                && s.UpdatedAt >= since
                && s is { WantedReplicas: > 0, OneOffOf: null, Spec.Cron: null }
            )
            .Where(s => !failing.Contains(s.Name) && !IsAwaitedDependency(state, s))
            .Select(s => (Service: s, UpAt: FindUpTime(state, s, OneTimeJobs.Contains(s.Spec, awaited))))
            .ToList();
        var lastUpAt = others.Where(other => other.UpAt >= since).Max(other => other.UpAt);
        var deadline = since + service.Release.EffectiveDeadline;
        var isAnotherStarting =
            deadline > context.Now
            && others.Exists(other => other.UpAt is null && IsStarting(state, other.Service, lastUpAt));
        if (isAnotherStarting)
        {
            context.Schedule.Schedule(service.Id, deadline);
            context.Schedule.Schedule(service.Stack, deadline);
        }

        return new Verdict(isAnotherStarting, lastUpAt);
    }

    // The service's tasks did not start before this one was up.
    private bool IsAwaitedDependency(Snapshot state, Service other) =>
        ReleaseHold.IsHeldBy(state, service, other)
        || service.Spec.DependsOn.Any(d => d.Service == other.Name && d.Condition != DependencyCondition.Started);

    /// <returns>
    /// When its first task of this deploy went into service, or when the job was done; null until then.
    /// </returns>
    private DateTimeOffset? FindUpTime(Snapshot state, Service other, bool isOneTime)
    {
        if (other.Spec.Mode.IsJob)
            return JobRunQueries.IsDone(state, other) ? JobRunQueries.FindDecidingRun(state, other)?.FinishedAt : null;
        var tasks = state.GetTasks(other.Id).Where(t => t.Revision == other.Revision);
        return isOneTime
            ? tasks.Where(t => t is { HasCompleted: true, IsStopRequested: false }).Max(t => t.EndedAt)
            : tasks
                .Where(t =>
                    t.HasWorked && (!(t.EndedAt < since) || t is { HasCompleted: true, IsStopRequested: false })
                )
                .Min(t => t.InServiceSince);
    }

    private bool IsStarting(Snapshot state, Service other, DateTimeOffset? lastUpAt)
    {
        // A sidecar cannot come up while its host fails.
        if (other.Container.SidecarOf == service.Name)
            return false;
        if (
            other.IsHalted
            || other.Rollout is { IsPaused: true }
            || IsWaitingMember(state, other)
            || ServiceStartPrerequisiteCheck.GetWaitReason(state, other) is not null
        )
            return false;
        return other.Spec.Mode.IsJob
            ? JobRunQueries.FindFinalFailure(state, other) is null
            : CanComeUp(state, other, lastUpAt);
    }

    private bool IsWaitingMember(Snapshot state, Service other) =>
        QuorumGroup.Find(state, other).Exists(member => member.Id == service.Id)
        && DisruptionBudget.FindWaitReason(state, other) is not null;

    private bool CanComeUp(Snapshot state, Service other, DateTimeOffset? lastUpAt)
    {
        var tasks = state.GetTasks(other.Id).Where(t => t.Revision == other.Revision && t.CreatedAt >= since).ToList();
        var failures = tasks.Count(t => t.HasFailed && !HasStartedTooEarly(t, lastUpAt));
        return failures < (other.Rollout is null ? AllowedFailures : 1)
            && !tasks.Exists(t => t.WantsNode && t.Observed.IsUnschedulable)
            && RestartDecision.FindFinalFailure(state, other, context.Now) is null
            && (!other.Spec.Mode.IsGlobal || context.NodesFor(other).Count > 0);
    }

    private sealed record Verdict(bool IsAnotherStarting, DateTimeOffset? LastUpAt);
}
