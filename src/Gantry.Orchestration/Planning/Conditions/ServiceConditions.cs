using Gantry.Model.Api;
using Gantry.Model.Conditions;
using Gantry.Model.Jobs;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Reconcile;
using Gantry.Orchestration.Reconcile.Restarts;
using Gantry.Orchestration.Reconcile.Rollouts;
using Gantry.Orchestration.Schedule;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Planning.Conditions;

/// <summary>Derives what is wrong with a service, the worst first. Pure.</summary>
internal static class ServiceConditions
{
    public static List<Condition> Derive(Snapshot state, Service service) =>
        Derive(state, service, ReplicaCounts.FromService(state, service));

    public static List<Condition> Derive(Snapshot state, Service service, ReplicaCounts count)
    {
        if (service is { IsRemoved: true } or { OneOffOf: not null })
            return [];
        Condition?[] found =
            service.FileSpec.Mode.IsJob ? [ScheduleConditions.Find(state, service), FindFailedRun(state, service)]
            : service.IsStopped ? []
            :
            [
                count.CrashLooping > 0 ? DescribeCrashLoop(state, service) : null,
                count.InService < count.Wanted
                    ? DescribeMissingReplicas(state, service)
                    : FindUnusableReplicas(state, service, count),
                FindFailingRequests(service),
                FindFrequentRestarts(service),
            ];
        found = [.. found, FindLeftFolders(state, service)];
        var release = FindFailedRelease(service);
        return [.. (service.IsHalted ? found.Prepend(release) : found.Append(release)).OfType<Condition>()];
    }

    /// <summary>Whether the condition affects what runs now. After a rollback, the previous version does its work.</summary>
    public static bool IsDegrading(Condition condition) => condition.Reason != ConditionReason.RolledBack;

    public static Condition Create(
        Service service,
        string type,
        string reason,
        string message,
        DateTimeOffset? since
    ) =>
        new(
            Condition.OfService,
            service.FullName,
            type,
            reason,
            message,
            $"For details: gantry explain {service.FullName}"
        )
        {
            Stack = service.Stack,
            Since = since,
        };

    private static Condition DescribeCrashLoop(Snapshot state, Service service)
    {
        var task = state.GetTasks(service.Id).First(task => task is { IsLive: true, IsCrashLooping: true });
        var last = state.FindPredecessor(task);
        var first = state
            .GetTasks(service.Id)
            .Where(other => other.Slot == task.Slot && other.IsCrashLooping)
            .Min(other => other.RestartCount >= RestartPolicy.CrashLoopRestarts ? other.CreatedAt : other.RestartedAt);
        return Create(
            service,
            ConditionType.CrashLoop,
            ConditionReason.BackOff,
            $"{task.Name} was restarted {task.RestartsInARow} times in a row. {last?.Observed.Reason}".Trim(),
            first
        );
    }

    private static Condition DescribeMissingReplicas(Snapshot state, Service service)
    {
        var tasks = state.GetTasks(service.Id).ToList();
        var missing = tasks.FindAll(task => task.IsLive && !state.IsKnownInService(task));
        if (missing.Find(task => task.Observed.IsUnschedulable) is { } waiting)
            return Describe(waiting, ConditionReason.Unschedulable);
        if (missing.Find(task => !state.IsUnknown(task)) is { } starting)
            return Describe(starting, ConditionReason.TasksNotReady);
        if (missing is [var unknown, ..])
            return DescribeUnknownTask(state, service, unknown) with { Status = ConditionStatus.Unknown };

        var vacant = tasks.Where(task => !tasks.Exists(other => other.IsLive && other.Slot == task.Slot));
        return vacant.MaxBy(task => task.CreatedAt) is { } ended
            ? Describe(ended, ConditionReason.TasksNotReady)
            : Create(
                service,
                ConditionType.ServiceDegraded,
                ConditionReason.TasksNotReady,
                "Its tasks are not created yet.",
                service.UpdatedAt
            );

        Condition Describe(ServiceTask task, string reason) =>
            Create(
                service,
                ConditionType.ServiceDegraded,
                reason,
                $"{task.Name}: {DescribeStatus(task)}",
                task.EndedAt ?? task.OutOfServiceSince ?? task.CreatedAt
            );
    }

    private static Condition DescribeUnknownTask(Snapshot state, Service service, ServiceTask task) =>
        NodeLossTracker.FindUnreachableNode(state, task) is { } node
            ? Create(
                service,
                ConditionType.ServiceDegraded,
                ConditionReason.NodeUnreachable,
                $"{task.Name}: node {node.Name} does not report its state.",
                node.StateSince
            )
            : Create(
                service,
                ConditionType.ServiceDegraded,
                ConditionReason.Restored,
                $"{task.Name}: its node has not reported it as running since the restore.",
                state.Settings.Restore?.StartedAt
            );

    private static string DescribeStatus(ServiceTask task) =>
        task switch
        {
            { NotBefore: { } due, Observed.IsQueued: true } => TaskStatusMessages.FormatRestart(due),
            { State: TaskState.Running, Observed: { Health: TaskHealth.Starting, HasExited: false } } =>
                "Its health check has not passed yet.",
            _ => task.Observed.Reason,
        };

    private static Condition? FindUnusableReplicas(Snapshot state, Service service, ReplicaCounts count)
    {
        if (
            count is { Wanted: 0, Completed: 0 }
            && PendingTaskScheduler.DescribeNoEligibleNode(state, service) is { } missing
        )
            return Create(
                service,
                ConditionType.ServiceDegraded,
                ConditionReason.Unschedulable,
                missing,
                state.Nodes.Select(node => node.StateSince).Append(service.UpdatedAt).Max()
            );
        if (ConflictingPortDetector.FindConflict(state, service) is ({ } conflict, var since))
            return Create(service, ConditionType.ServiceDegraded, ConditionReason.PortInUse, conflict, since);
        return
            state.GetTasks(service.Id).FirstOrDefault(task => task is { IsLive: true, Observed.IsPaused: true })
                is { } paused
            ? Create(
                service,
                ConditionType.ServiceDegraded,
                ConditionReason.Paused,
                $"The container of {paused.Name} is paused.",
                paused.Observed.At
            )
            : FindIsolatedReplica(state, service) ?? FindClosedRoute(state, service);
    }

    private static Condition? FindClosedRoute(Snapshot state, Service service)
    {
        if (service.FileSpec.Ingress.Count == 0 || service.Rollout is not null)
            return null;
        var tasks = state.GetTasks(service.Id).Where(task => task.IsInService).ToList();
        var closed = service.FileSpec.Ingress.Where(route =>
            tasks.TrueForAll(task => task.Observed.Ports?.IsListening(route.Port) == false)
        );
        if (tasks is not [var first, ..] || ClosedPortFormatter.Describe(first, closed) is not { } reason)
            return null;
        var since = service.RouteChange?.At > first.InServiceSince ? service.RouteChange.At : first.InServiceSince;
        return Create(
            service,
            ConditionType.ServiceDegraded,
            ConditionReason.PortClosed,
            $"{first.Name}: {reason}.",
            since
        ) with
        {
            Fix = $"Correct the 'port' of the route and deploy again, or read: gantry logs {service.FullName}",
        };
    }

    private static Condition? FindIsolatedReplica(Snapshot state, Service service) =>
        (
            from task in state.GetTasks(service.Id)
            where task.IsInService
            let node = task.NodeId is { } id ? state.Find(id) : null
            where node is not null && NodeIsolationReconciler.FindProblem(state, node) is not null
            select Create(
                service,
                ConditionType.ServiceDegraded,
                ConditionReason.NodeIsolated,
                $"{task.Name} runs on node {node.Name}, whose network does not work.",
                node.IsolatedSince
            ) with
            {
                Fix = $"To see why: gantry node inspect {node.Name}",
            }
        ).FirstOrDefault();

    private static Condition? FindFrequentRestarts(Service service) =>
        service.RestartsOftenSince is not { } since
            ? null
            : Create(
                service,
                ConditionType.FrequentRestarts,
                ConditionReason.Failed,
                $"A replica has failed {FrequentRestartTracker.MinFailures} times within an hour.",
                since
            ) with
            {
                Fix = $"To see why: gantry service ps {service.FullName}",
            };

    private static Condition? FindFailingRequests(Service service) =>
        service.FailingRequests is not var (since, message)
            ? null
            : Create(service, ConditionType.RequestsFailing, ConditionReason.Failed, message, since) with
            {
                Fix =
                    $"Read 'gantry logs {service.FullName}'. If a release is the cause: gantry stack rollback {service.Stack}",
            };

    private static Condition? FindLeftFolders(Snapshot state, Service service)
    {
        var left = HostFolderRules.GetMounted(state, service).Where(folder => folder.LeftAt is not null).ToList();
        if (left is not [var first, ..])
            return null;
        var locations = string.Join(
            ", ",
            left.Select(folder => HostFolderMessages.FormatLocation(state, folder)).Distinct()
        );
        var node = state.Find(first.Node)?.Name ?? first.NodeName;
        var back =
            service.Spec.Replicas > 1 && !HostFolderRules.HasPinPerSlot(state, service)
                ? " A replica that runs beside another one returns with a restart."
                : $" To return to it, use node.name=={node} instead.";
        return Create(
            service,
            ConditionType.FolderLeftBehind,
            ConditionReason.TaskMoved,
            $"A task has moved to another node, without the data in {locations}.",
            first.LeftAt
        ) with
        {
            Fix =
                $"Copy what you need. To give the folder up, deploy once with the constraint node.name!={node}.{back} {HostFolderMessages.HowToShare}",
        };
    }

    private static Condition? FindFailedRelease(Service service) =>
        service is not ({ IsHalted: true } or { Rollback.IsRequested: false })
            ? null
            : Create(
                service,
                ConditionType.ReleaseFailed,
                service.IsHalted ? ConditionReason.Halted : ConditionReason.RolledBack,
                (service.IsHalted ? service.HaltReason : service.Rollback?.Reason) ?? "",
                service.UpdatedAt
            ) with
            {
                Fix =
                    $"Correct the cause and deploy again. To see the failed tasks: gantry deployment inspect {service.Stack}",
            };

    // A job of a release is reported with the release.
    private static Condition? FindFailedRun(Snapshot state, Service job) =>
        PreDeployJob.Matches(job.FileSpec)
        || state.GetRuns(job.Id).LastOrDefault(run => run.State is JobRunState.Succeeded or JobRunState.Failed)
            is not { State: JobRunState.Failed } failed
            ? null
            : Create(
                job,
                ConditionType.JobFailed,
                JobRunQueries.FindDecidingRun(state, job) is { Trigger: JobTrigger.Rollback }
                    ? ConditionReason.RolledBack
                    : ConditionReason.Failed,
                $"Run {failed.Number}: {failed.Reason}",
                failed.FinishedAt
            ) with
            {
                Fix =
                    $"Read its output with 'gantry logs {job.FullName}'. To run it again: gantry job run {job.FullName}",
            };
}
