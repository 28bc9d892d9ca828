using Gantry.Model.Jobs;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Reconcile;

/// <summary>
/// Determines whether a service has what it needs to start: its ports and addresses, and dependencies that have reached
/// the required condition. Pure.
/// </summary>
internal static class ServiceStartPrerequisiteCheck
{
    /// <returns>The reason why the service cannot start yet, for display; null if it can start.</returns>
    public static string? GetWaitReason(Snapshot state, Service service) => FindBlocker(state, service)?.Reason;

    /// <returns>Null if the service can start.</returns>
    public static StartBlocker? FindBlocker(Snapshot state, Service service)
    {
        if (service.PortProblem is { } problem)
            return new StartBlocker($"waiting for a port: {problem.TrimEnd('.')}", Service: null);
        if (ProjectVolumeRules.FindBlockingJob(state, service) is { } user)
            return new StartBlocker(
                $"waiting for {user.Job.FullName} to end, because it uses the files of {user.Mount.ProjectPath}",
                user.Job.Name
            );
        if (FindUnmetDependency(state, service) is { } missing)
            return missing;

        var job = ReleaseHold.FindJob(state, service);
        if (job is null)
            return ExclusiveResourceHandover.FindBlocker(state, service);
        var reason = DescribeIncompleteJob(state, job);
        return reason is null ? null : new StartBlocker(reason, job.Name);
    }

    /// <returns>The entry of <c>depends_on</c> that a new task would wait for; null if there is none.</returns>
    private static StartBlocker? FindUnmetDependency(Snapshot state, Service service)
    {
        foreach (var dependency in service.StartDependencies)
        {
            if (state.FindService(service.Stack, dependency.Service) is not { IsRemoved: false } other)
            {
                if (dependency.Required)
                    return new StartBlocker(
                        $"waiting for {dependency.Service}, which does not exist",
                        dependency.Service
                    );
                continue;
            }

            var reason = DescribeUnmetCondition(state, service, other, dependency.Condition);
            if (reason is not null && !WouldBlockDrain(state, service, other))
                return new StartBlocker(reason, other.Name);
        }

        return null;
    }

    /// <summary>
    /// Whether a task of the version before an update may start. The stack's jobs belong to the new one,
    /// unless the service has never started: then it still waits for its first migration.
    /// </summary>
    public static bool CanRefill(Snapshot state, Service previous) =>
        previous.Spec.DependsOn.All(dependency =>
            (
                dependency.Condition == DependencyCondition.CompletedSuccessfully
                && state
                    .GetTasks(previous.Id)
                    .Any(t => t.Desired == DesiredTaskState.Running || t.Observed.StartedAt is not null)
            )
            || state.FindService(previous.Stack, dependency.Service) is not { IsRemoved: false } other
            || DescribeUnmetCondition(state, previous, other, dependency.Condition) is null
        );

    // A database that a forced drain has stopped returns only after the drain, so the tasks that must leave cannot wait for it.
    private static bool WouldBlockDrain(Snapshot state, Service service, Service other) =>
        HasRun(state, service)
        && state.GetTasks(other.Id).Where(t => t.IsLive).ToList() is [_, ..] waiting
        && waiting.TrueForAll(t => t.Observed.IsUnschedulable)
        && state.GetTasks(service.Id).Any(t => t.NodeId is { } node && state.Find(node) is { IsDrainForced: true });

    private static string? DescribeUnmetCondition(
        Snapshot state,
        Service service,
        Service other,
        DependencyCondition condition
    )
    {
        if (other.Spec.Mode.IsJob && condition == DependencyCondition.CompletedSuccessfully)
            return other.WantedReplicas == 0 ? null : DescribeIncompleteJob(state, other);
        var tasks = FindDecidingTasks(state, service, other, condition).ToList();
        var desired = other.Spec.Mode.IsGlobal
            ? Math.Max(1, tasks.Where(t => t.IsLive).DistinctBy(t => t.NodeId).Count())
            : other.WantedReplicas;
        if (desired == 0)
            return null;

        var isEnough = condition switch
        {
            DependencyCondition.Started => tasks.Any(HasStarted),

            // Each task of a sidecar waits for its own host.
            DependencyCondition.Healthy when service.Container.SidecarOf == other.Name => tasks.Exists(t =>
                t.IsInService
            ),

            // A version that has run is being replaced, perhaps after the loss of a node that had one of the other's replicas too.
            DependencyCondition.Healthy => tasks.Count(t => t.IsInService) >= desired
                || (HasRun(state, service) && tasks.Exists(t => t.IsInService)),
            DependencyCondition.CompletedSuccessfully => CountCompleted(tasks) >= desired,
            DependencyCondition.Unrecognized => false,
            _ => throw new ArgumentOutOfRangeException(nameof(condition), condition, "No such condition."),
        };
        return isEnough ? null : DescribeDependencyState(state, other, tasks, condition);
    }

    // A version that has run already need not wait for the end of the other's update, which may be a canary of days.
    private static IEnumerable<ServiceTask> FindDecidingTasks(
        Snapshot state,
        Service service,
        Service other,
        DependencyCondition condition
    ) =>
        condition != DependencyCondition.CompletedSuccessfully
        && (other.Rollout is not null || other.IsHalted)
        && (HasRun(state, service) || IsMissedBy(state, service, other))
            ? state.GetTasks(other.Id).Where(t => t.IsLive)
            : SlotTasks.GetCurrentTasks(state, other);

    // The update of the other member waits until this one is back.
    private static bool IsMissedBy(Snapshot state, Service service, Service other) =>
        state.GetTasks(service.Id).Count(t => t.IsInService) < service.WantedReplicas
        && QuorumGroup.Find(state, other).Exists(member => member.Id == service.Id);

    private static bool HasRun(Snapshot state, Service service) =>
        service.Rollout is null
        && state.GetTasks(service.Id).Any(t => t.Revision == service.Revision && t.InServiceSince is not null);

    private static string? DescribeIncompleteJob(Snapshot state, Service job) =>
        JobRunQueries.FindDecidingRun(state, job) switch
        {
            { State: JobRunState.Succeeded } or { Trigger: JobTrigger.Rollback } => null,
            { Reason: { } reason } run =>
                $"waiting for {job.Name} to complete: run {run.Number} is {run.State.ToString().ToLowerInvariant()} ({reason.TrimEnd('.')})",
            { } run =>
                $"waiting for {job.Name} to complete: run {run.Number} is {run.State.ToString().ToLowerInvariant()}",
            null => $"waiting for {job.Name} to complete: it has not run yet",
        };

    // Having started is enough, however it ended; a container that could not be created or started has also ended, but
    // never started. What ran before 'stack stop' does not count, here and below: its slot runs again.
    private static bool HasStarted(ServiceTask task) =>
        !task.IsStopRequested
        && (task.State is TaskState.Running or TaskState.Complete || task.Observed.StartedAt is not null);

    private static int CountCompleted(List<ServiceTask> tasks) =>
        tasks.Where(t => t is { HasCompleted: true, IsStopRequested: false }).Select(t => t.Slot).Distinct().Count();

    private static string DescribeDependencyState(
        Snapshot state,
        Service other,
        List<ServiceTask> tasks,
        DependencyCondition condition
    )
    {
        var newest = tasks.MaxBy(t => t.CreatedAt);
        var now = newest is null ? "has no task yet" : $"is {newest.State.ToDisplayString()}";
        if (newest is not null && NodeLossTracker.FindUnreachableNode(state, newest) is { } silent)
            now = $"was {newest.State.ToDisplayString()} on node {silent.Name}, which is unreachable";
        if (newest is { HasEnded: true })
            now += $" ({newest.Observed.Reason.TrimEnd('.')})";
        return condition switch
        {
            DependencyCondition.Healthy => $"waiting for {other.Name} to be healthy: it {now}",
            DependencyCondition.CompletedSuccessfully => $"waiting for {other.Name} to complete: it {now}",
            DependencyCondition.Started or DependencyCondition.Unrecognized =>
                $"waiting for {other.Name} to start: it {now}",
            _ => throw new ArgumentOutOfRangeException(nameof(condition), condition, "No such condition."),
        };
    }
}
