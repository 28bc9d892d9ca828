using Gantry.Model.Deployments;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Reconcile.Jobs;
using Gantry.Orchestration.Reconcile.Restarts;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Reconcile.Rollouts;

/// <summary>Records the progress of each deployment, and its result.</summary>
internal static class DeploymentProgressRecorder
{
    /// <summary>
    /// Number of deployments kept per service, and for the stack as a whole: a service that is scaled often must not
    /// displace the history of deploys.
    /// </summary>
    private const int MaxRetainedDeployments = 20;

    /// <summary>
    /// Deployments of a removed stack expire with its events, so that short-lived stacks do not fill the store.
    /// </summary>
    private static readonly TimeSpan RemovedStackRetention = TimeSpan.FromDays(14);

    public static void Apply(ReconcileContext context, string stack)
    {
        var deployments = context.Tx.State.GetDeployments(stack).ToList();
        var newest = deployments.Count > 0 ? deployments[^1] : null;
        foreach (var deployment in deployments.Where(d => d.State == DeploymentState.Running))
        {
            if (!IsTakenOver(deployment, deployments))
                Follow(context, deployment);
            else if (DeploymentWatch.IsSettled(context.Tx.State, deployment))
                Finish(context, deployment, DeploymentState.Succeeded, reason: null);
            else
                Finish(
                    context,
                    deployment with
                    {
                        LiveAt = null,
                    },
                    DeploymentState.Superseded,
                    $"Superseded by deployment {newest?.Id.Value.Shown}."
                );
        }

        if (newest is { State: DeploymentState.Succeeded, FinishedAt: { } finishedAt })
            FailLate(context, newest, finishedAt);
        foreach (
            var old in FindExpired(context, stack, deployments).Where(d => d.State != DeploymentState.Running).ToList()
        )
            context.Tx.Remove(old.Id);
    }

    /// <summary>Fails a deployment whose blue-green release has returned to the old tasks that it kept beyond the watch.</summary>
    private static void FailLate(ReconcileContext context, Deployment deployment, DateTimeOffset finishedAt)
    {
        var undone = context
            .Tx.State.GetServices(deployment.Stack)
            .FirstOrDefault(s =>
                (deployment.Service is null || s.Name == deployment.Service)
                && s.Rollback is { IsRequested: false, CausedBy: null } rollback
                && rollback.At >= finishedAt
            );
        if (undone is not null)
            Finish(
                context,
                deployment with
                {
                    Services =
                    [
                        .. deployment.Services.Select(s =>
                            s.Service == undone.Name ? s with { State = DeploymentState.Failed } : s
                        ),
                    ],
                    LiveAt = null,
                },
                DeploymentState.Failed,
                undone.Rollback!.IsReturn
                    ? undone.Rollback.Reason
                    : $"{undone.Rollback.Reason} {DeploymentRelease.RolledBack}"
            );
    }

    private static IEnumerable<Deployment> FindExpired(
        ReconcileContext context,
        string stack,
        List<Deployment> deployments
    )
    {
        // Removed services share one limit, because each one-off command has a name of its own.
        var pushedOut = deployments
            .GroupBy(d => d.Service is { } name && context.Tx.State.FindService(stack, name) is null ? "" : d.Service)
            .SelectMany(g => g.SkipLast(MaxRetainedDeployments));
        return context.Tx.State.FindStack(stack) is null
            ? pushedOut.Union(deployments.Where(d => context.Now - d.FinishedAt > RemovedStackRetention))
            : pushedOut;
    }

    private static bool IsTakenOver(Deployment deployment, IReadOnlyList<Deployment> all) =>
        all.Any(d => d.CreatedAt > deployment.CreatedAt && (d.Service is null || d.Service == deployment.Service));

    private static void FailIfNameIsTaken(ReconcileContext context, Stack stack, Deployment deployment)
    {
        if (!stack.IsRemoved && context.Tx.State.FindServiceWithTakenName(stack) is { } service)
            Finish(
                context,
                deployment,
                DeploymentState.Failed,
                $"Another stack already has a service with the full name {stack.Name}_{service}. Rename service '{service}', and deploy again."
            );
    }

    /// <summary>Shows in a deployment which backups its revision waits for, if any.</summary>
    private static void RecordAwaitedBackups(Transaction tx, Stack stack, Deployment deployment)
    {
        if (stack.UpgradeBackup is not { } awaited || deployment.Services.Count > 0)
            return;
        var waiting = awaited.Services.Select(name => new ServiceDeploymentProgress(
            name,
            DeploymentState.Running,
            Wanted: tx.State.FindService(stack.Name, name)?.WantedReplicas ?? 0,
            Done: 0
        )
        {
            Blocked = "backing up its data before it gets the new image",
        });
        tx.Put(deployment with { Services = [.. waiting] });
    }

    private static void Follow(ReconcileContext context, Deployment deployment)
    {
        var state = context.Tx.State;
        var stack = state.FindStack(deployment.Stack);
        if (stack is not null && stack.AppliedRevision < deployment.ToRevision)
        {
            RecordAwaitedBackups(context.Tx, stack, deployment);
            FailIfNameIsTaken(context, stack, deployment);
            return;
        }

        var services = GetServices(state, deployment);
        var release = DeploymentRelease.Find(state, deployment);
        var progress = services
            .Where(s => !s.IsRemoved || s.IsWithdrawn())
            .Select(s => DeploymentRelease.Adjust(state, release, s, GetProgress(context, s, deployment)))
            .ToList();
        if (deployment is { Kind: DeploymentTrigger.Remove, Service: null } && stack is not null && services.Count == 0)
            return;
        var next = deployment with
        {
            Services = progress,
            AllowedActions =
            [
                .. Enum.GetValues<RolloutAction>().Where(action => services.Any(s => context.Tx.Allows(s, action))),
            ],
            Failures = TaskOutcomeCollector.CollectFailures(state, services, deployment),
            EngineWarnings = [.. EngineWarningCollector.Collect(state, services, deployment)],
        };
        Conclude(context, release, services, deployment, next);
    }

    private static void Conclude(
        ReconcileContext context,
        StackRelease? release,
        List<Service> services,
        Deployment before,
        Deployment next
    )
    {
        var unfinished = next
            .Services.Where(p => p.State != DeploymentState.Succeeded)
            .Select(p => p.Service)
            .ToHashSet();
        var hasSetback =
            release?.Failure is not null || services.Exists(s => !s.IsRemoved && unfinished.Contains(s.Name));
        if (DeploymentRelease.FindFailure(context.Tx.State, release, next) is { } failure)
            Finish(
                context,
                next with
                {
                    FailedService = failure.Service,
                    LiveAt = null,
                },
                DeploymentState.Failed,
                failure.Reason
            );
        else if (hasSetback)
            PutNews(context.Tx, before, next with { LiveAt = null });
        else if (services.Exists(service => DeploymentWatch.Covers(context, before, service)))
            PutNews(context.Tx, before, next with { LiveAt = before.LiveAt ?? context.Now });
        else if (unfinished.Count > 0 || services.Exists(service => service.AwaitsSuccessors))
            PutNews(context.Tx, before, next);
        else
            Finish(context, next, DeploymentState.Succeeded, reason: null);
    }

    private static void PutNews(Transaction tx, Deployment before, Deployment after)
    {
        if (HasNews(before, after))
            tx.Put(after);
    }

    private static List<Service> GetServices(Snapshot state, Deployment deployment) =>
        [
            .. state
                .GetServices(deployment.Stack)
                .Where(s =>
                    deployment.Service is null
                        ? s.OneOffOf is null && !IsLeftOut(state, deployment, s)
                        : s.Name == deployment.Service
                ),
        ];

    private static bool IsLeftOut(Snapshot state, Deployment deployment, Service service)
    {
        var isUntouched = service.UpdatedAt < deployment.CreatedAt;
        var shouldStop = state.FindStack(service.Stack)?.Stops(service.Name) is true;
        if (deployment.Kind == DeploymentTrigger.Stop)
            return !shouldStop;
        if (deployment.Kind == DeploymentTrigger.Start)
            return shouldStop || (isUntouched && !service.IsStopped);
        if (deployment.Kind != DeploymentTrigger.Deploy || !isUntouched)
            return false;

        // An amendment takes over the updates of the release that it interrupts.
        var revision = state.FindStackRevision(deployment.Stack, deployment.ToRevision);
        return revision?.LeavesAlone(service) is true && !(revision.IsAmendment && HasUnfinishedUpdate(state, service));
    }

    private static bool HasUnfinishedUpdate(Snapshot state, Service service)
    {
        return !service.IsHalted && state.FindStack(service.Stack)?.Release?.Services.ContainsKey(service.Name) is true;
    }

    private static bool HasNews(Deployment before, Deployment after) =>
        !after.Services.SequenceEqual(before.Services)
        || after.Failures.Count != before.Failures.Count
        || after.LiveAt != before.LiveAt
        || !after.AllowedActions.SequenceEqual(before.AllowedActions)
        || !after.EngineWarnings.SequenceEqual(before.EngineWarnings);

    // The health of a service that is waiting to be stopped does not fail the stop.
    private static ServiceDeploymentProgress GetProgress(
        ReconcileContext context,
        Service service,
        Deployment deployment
    ) =>
        FailedServiceRemover.Handles(context.Tx.State, service)
            ? new ServiceDeploymentProgress(service.Name, DeploymentState.Running, Wanted: 0, Done: 0)
        : !service.IsRemoved
        && context.Tx.State.FindStack(service.Stack) is { } stack
        && (stack.IsRemoved || (stack.IsStopped && !service.IsStopped))
            ? new ServiceDeploymentProgress(service.Name, DeploymentState.Running, Wanted: 0, Done: 0)
            {
                Blocked = "waiting for the services that depend on it to stop",
            }
        : GetOwnProgress(context, service, deployment);

    private static ServiceDeploymentProgress GetOwnProgress(
        ReconcileContext context,
        Service service,
        Deployment deployment
    )
    {
        if (service.Spec.Mode.IsJob && !service.IsRemoved)
            return GetJobProgress(context, service);
        var progress = GetCurrentProgress(context, service, deployment);
        if (service.Rollback is not { IsRequested: false } rollback || rollback.At < deployment.CreatedAt)
            return progress;

        if (rollback.IsReturn && HasReturned(context.Tx.State, service, progress))
            return progress with { State = DeploymentState.Failed, Blocked = rollback.Reason };
        if (progress.State == DeploymentState.Running)
            return progress with
            {
                Blocked = rollback.CausedBy is { } other
                    ? $"rolling back, because {other} failed"
                    : $"rolling back: {rollback.Reason}",
            };
        if (rollback.CausedBy is { } cause && progress.State != DeploymentState.Failed)
            return progress with { State = DeploymentState.Failed, Blocked = $"rolled back, because {cause} failed" };
        var end =
            progress.State == DeploymentState.Failed
                ? $"The rollback failed, too: {progress.Blocked}"
                : DeploymentRelease.RolledBack;
        return progress with { State = DeploymentState.Failed, Blocked = $"{rollback.Reason} {end}" };
    }

    // The health check that has failed the update would fail again, so it is not awaited.
    private static bool HasReturned(Snapshot state, Service service, ServiceDeploymentProgress progress) =>
        progress.State != DeploymentState.Running
        || SlotTasks.GetCurrentTasks(state, service).Any(task => task is { IsLive: true, State: TaskState.Running });

    private static ServiceDeploymentProgress GetJobProgress(ReconcileContext context, Service service)
    {
        var progress = JobDeploymentProgressCalculator.Calculate(context, service);
        return progress is { State: DeploymentState.Running, Blocked: null }
            ? progress with
            {
                Blocked = GetBlockedReason(
                    context,
                    service,
                    [.. SlotTasks.GetCurrentTasks(context.Tx.State, service)],
                    lastFailure: null
                ),
            }
            : progress;
    }

    private static ServiceDeploymentProgress GetCurrentProgress(
        ReconcileContext context,
        Service service,
        Deployment deployment
    )
    {
        var tasks = context.Tx.State.GetTasks(service.Id).ToList();
        var current = SlotTasks.GetCurrentTasks(context.Tx.State, service).ToList();
        var misplaced = context.MisplacedOf(service);

        // The deployment does not wait for lost tasks, because they cannot be stopped until their node returns.
        var leaving = tasks.Count(t =>
            !t.IsOver && (IsLeaving(context.Tx.State, service, t) || misplaced.Contains(t.Id))
        );
        var failures = DeploymentFailures.Find(context, service, deployment, current);
        var progress = new ServiceDeploymentProgress(
            service.Name,
            DeploymentState.Running,
            CountDesired(context, service),
            CountDone(context, service, current, failures, GetMonitor(context, deployment, service))
        )
        {
            Old = tasks.Count(t => t.Revision != service.Revision && !t.IsOver),
            Failures = failures.Count,
        };
        if (service.IsRemoved)
            return progress with
            {
                Blocked = leaving > 0 ? $"stopping {leaving} {(leaving == 1 ? "task" : "tasks")}" : null,
            };
        if (HasFailedUpdate(service))
            return progress with { State = DeploymentState.Failed, Blocked = service.HaltReason };
        if (FindWait(context, service, progress) is { } waiting)
            return waiting;
        return progress.Done >= progress.Wanted && leaving == 0 && IsRolloutComplete(context, service)
            ? MarkSucceeded(progress, service, deployment)
            : GetPendingProgress(context, service, current, misplaced, progress, failures);
    }

    private static ServiceDeploymentProgress? FindWait(
        ReconcileContext context,
        Service service,
        ServiceDeploymentProgress progress
    )
    {
        if (RequestGate.Holds(context, service))
            return progress with { Blocked = "watching the requests to its new tasks" };
        return RolloutProgressLimit.GetWaitReason(service) is { } stage
            ? progress with
            {
                Blocked = stage,
                NeedsUser = RolloutProgressLimit.NeedsUser(service),
            }
            : null;
    }

    private static ServiceDeploymentProgress MarkSucceeded(
        ServiceDeploymentProgress progress,
        Service service,
        Deployment deployment
    ) =>
        progress with
        {
            State = DeploymentState.Succeeded,
            IsJudgedByRequests =
                service is { RequestCheck: { } check, Rollback: null, Release.MaxErrorRate: not null }
                && check.RolloutStartedAt >= deployment.CreatedAt
                    ? check.IsJudged
                    : null,
        };

    // A service that is stopped or scaled to zero has nothing left to update.
    private static bool HasFailedUpdate(Service service) =>
        service is { IsHalted: true, IsStopped: false } && (service.Spec.Mode.IsGlobal || service.WantedReplicas > 0);

    private static bool IsRolloutComplete(ReconcileContext context, Service service) =>
        HasItsPorts(context, service)
        && !NewRouteCheck.IsWaiting(context, service)
        && (service.WantedReplicas == 0 || !RolloutProgressLimit.HasStepsLeft(service, service.Rollout));

    private static ServiceDeploymentProgress GetPendingProgress(
        ReconcileContext context,
        Service service,
        List<ServiceTask> current,
        IReadOnlySet<TaskId> misplaced,
        ServiceDeploymentProgress progress,
        DeploymentFailures failures
    ) =>
        DescribeStrandedTask(context, service, current.Where(t => misplaced.Contains(t.Id))) is { } stranded
            ? progress with
            {
                State = DeploymentState.Failed,
                Blocked = stranded,
            }
            : GetUnfinishedProgress(context, service, current, progress, failures);

    // The old tasks of a blue-green release stay for a while after the switch, which is what the deployment is about.
    private static bool IsLeaving(Snapshot state, Service service, ServiceTask task)
    {
        if (task.Desired >= DesiredTaskState.Shutdown)
            return true;
        var isOld = task.Revision != service.Revision && service.ServingRevision != service.Revision;
        return isOld && !SidecarHosts.IsKept(state, task);
    }

    /// <returns>
    /// Why a task stays where its service may no longer run, for display; null when each can still move.
    /// </returns>
    private static string? DescribeStrandedTask(
        ReconcileContext context,
        Service service,
        IEnumerable<ServiceTask> misplaced
    ) =>
        misplaced
            .Select(task =>
                (
                    Task: task,
                    Next: context
                        .Tx.State.GetTasks(service.Id)
                        .LastOrDefault(t => t.Slot == task.Slot && t.CreatedAt > task.CreatedAt)
                )
            )
            .Where(pair =>
                pair.Next is { HasEnded: true, IsStopRequested: false } or { IsLive: true, NodeId: null }
                && !pair.Next.Observed.IsQueued
            )
            .Select(pair =>
                $"{pair.Task.Name} is still running on node {context.Tx.State.Find(pair.Task.NodeId!.Value)?.Name}, which its placement rules no longer allow, and cannot be moved: {pair.Next!.Observed.Reason}"
            )
            .FirstOrDefault();

    private static ServiceDeploymentProgress GetUnfinishedProgress(
        ReconcileContext context,
        Service service,
        List<ServiceTask> current,
        ServiceDeploymentProgress progress,
        DeploymentFailures failures
    )
    {
        if (NewRouteCheck.FindFailure(context, service) is { } closed)
            return progress with { State = DeploymentState.Failed, Blocked = closed.Reason };
        var lastFailure = current.Where(t => t.HasFailed).MaxBy(t => t.CreatedAt);
        if (failures.ExceedsLimit(current))
            return progress with
            {
                State = DeploymentState.Failed,
                Blocked = DeploymentFailures.FindCause(current) is { } cause ? context.DescribeFailure(cause) : null,
            };
        return RestartDecision.FindFinalFailure(context.Tx.State, service, context.Now) is { } final
            ? progress with
            {
                State = DeploymentState.Failed,
                Blocked = context.DescribeFailure(final),
            }
            : progress with
            {
                Blocked = AddWaitingMember(
                    context.Tx.State,
                    service,
                    GetBlockedReason(context, service, current, lastFailure)
                ),
            };
    }

    private static string? AddWaitingMember(Snapshot state, Service service, string? reason) =>
        DisruptionBudget.FindWaitReason(state, service) is { } waiting
            ? (reason is null ? waiting : $"{waiting}; {reason}")
            : reason;

    // A worker receives a new port once it is stored, and reports within a moment if another process holds it. Starting
    // new tasks takes longer than that; if only the ports changed, this wait is needed.
    private static bool HasItsPorts(ReconcileContext context, Service service)
    {
        if (
            service.Spec.Ports.Count == 0
            || service.WantedReplicas == 0
            || context.Tx.State.GetTasks(service.Id).Where(t => t.IsInService).All(t => t.Observed.IsPublished)
        )
            return true;
        var lastContactAt = service.UpdatedAt + TaskStabilityCheck.MinStableTime;
        if (lastContactAt > context.Now)
        {
            context.Schedule.Schedule(service.Stack, lastContactAt);
            return false;
        }

        return ConflictingPortDetector.DescribeConflict(context.Tx.State, service) is null;
    }

    // An explicit monitor period applies to every task, including healthy ones. An update is live before it ends.
    private static TimeSpan? GetMonitor(ReconcileContext context, Deployment deployment, Service service) =>
        DeploymentWatch.Covers(context, deployment, service) ? null : service.UpdatePolicy.Monitor;

    private static int CountDone(
        ReconcileContext context,
        Service service,
        List<ServiceTask> current,
        DeploymentFailures failures,
        TimeSpan? monitor
    ) =>
        current
            .Where(t => IsDone(context, service, t, failures, monitor))
            // A global service has no other place for the task of a silent node, and must not hold up every deploy.
            .Where(t => t.Slot == 0 || NodeLossTracker.FindUnreachableNode(context.Tx.State, t) is null)
            .Select(t => (t.Slot, t.Slot == 0 ? t.NodeId : null))
            .Distinct()
            .Count();

    private static int CountDesired(ReconcileContext context, Service service) =>
        service.Spec.Mode == ServiceMode.Global ? CountDesiredNodes(context, service) : service.WantedReplicas;

    private static int CountDesiredNodes(ReconcileContext context, Service service)
    {
        if (service.IsStopped || service.IsRemoved)
            return 0;

        // Until the first node is ready, the number of nodes is unknown. A deployment still needs at least one task to
        // succeed.
        var nodes = context.NodesFor(service).Count;
        return nodes == 0 && context.MissingNodeOf(service) is not null ? 1 : nodes;
    }

    private static bool IsDone(
        ReconcileContext context,
        Service service,
        ServiceTask task,
        DeploymentFailures failures,
        TimeSpan? monitor
    )
    {
        if (task.State == TaskState.Complete)
            return task is { HasCompleted: true, IsStopRequested: false }
                && service.Spec.Restart.Condition is RestartCondition.None or RestartCondition.OnFailure;

        var doneAt =
            monitor is not null && task.IsInService
                ? task.InServiceSince + monitor
                : task.GetStableTime(failures.GetProofTime(task));
        if (failures.IsCrashLoop(task) || doneAt is not { } stableAt || RolloutReconciler.AwaitsPort(context, task))
            return false;
        if (stableAt <= context.Now)
            return task.HasEnded
                || context.HasPassed(service.Id, service.Stack, SlotReplacement.GetPublicationTime(service, task));
        context.Schedule.Schedule(service.Stack, stableAt);
        return false;
    }

    private static string? GetBlockedReason(
        ReconcileContext context,
        Service service,
        List<ServiceTask> current,
        ServiceTask? lastFailure
    )
    {
        if (DescribeSilentMigration(context.Tx.State, service) is { } silent)
            return silent;
        if (
            (
                ServiceStartPrerequisiteCheck.GetWaitReason(context.Tx.State, service) ?? context.MissingNodeOf(service)
            ) is
            { } waiting
        )
            return waiting;
        var stuck = current.FirstOrDefault(t => t is { IsLive: true, Observed.IsUnschedulable: true, NotBefore: null });
        if (stuck is not null)
            return $"{stuck.Name}: {stuck.Observed.Message}";
        return lastFailure is not null && !current.Any(t => t.IsInService && t.Slot == lastFailure.Slot)
            ? context.DescribeFailure(lastFailure)
            : CheckSays(current)
                ?? TaskStartupStatusFormatter.Format(context, service, current)
                ?? DescribeSilentTask(context.Tx.State, current)
                ?? ConflictingPortDetector.DescribeConflict(context.Tx.State, service);
    }

    private static string? DescribeSilentTask(Snapshot state, List<ServiceTask> tasks) =>
        (
            from task in tasks
            let node = NodeLossTracker.FindUnreachableNode(state, task)
            where task.IsLive && node is not null
            select $"{task.Name}: node {node.Name} does not report its state"
        ).FirstOrDefault();

    private static string? DescribeSilentMigration(Snapshot state, Service service) =>
        (
            from dependency in service.StartDependencies
            let job = state.FindService(service.Stack, dependency.Service)
            where job is not null
            from task in state.GetTasks(job.Id)
            let node = task.NodeId is { } id ? state.Find(id) : null
            where
                node?.State is NodeState.Down or NodeState.EngineDown
                && LostTaskRetentionReason.IsStartedMigration(state, job, task)
            select $"{task.Name} may still be running on node {node.Name}, which is down. If the node is off for good: gantry node rm {node.Name}"
        ).FirstOrDefault();

    // The engine only reports a task as unhealthy after several failures, which can take minutes: the check's output is
    // available earlier.
    private static string? CheckSays(List<ServiceTask> current)
    {
        var unsure = current.FirstOrDefault(t =>
            t is { IsLive: true, State: TaskState.Running, Observed.Health: TaskHealth.Starting }
        );
        return unsure?.Observed.HealthSummary is { } message
            ? $"{unsure.Name}: its health check has not passed yet: {message}"
            : null;
    }

    private static void Finish(ReconcileContext context, Deployment deployment, DeploymentState state, string? reason)
    {
        var retained =
            state == DeploymentState.Failed ? DeploymentRelease.FindKeptChanges(context.Tx.State, deployment) : [];
        var finished = TaskOutcomeCollector.WithOutcomes(
            context.Tx.State,
            GetServices(context.Tx.State, deployment),
            deployment with
            {
                KeptChanges = retained,
            }
        );
        RecordEnd(context.Tx, finished, state, DeploymentRelease.AppendKeptChanges(reason, retained), context.Now);
    }

    /// <summary>Ends a deployment without looking at its services.</summary>
    public static void RecordEnd(
        Transaction tx,
        Deployment deployment,
        DeploymentState state,
        string? reason,
        DateTimeOffset now
    )
    {
        tx.Put(deployment with { State = state, Reason = reason, FinishedAt = now, AllowedActions = [] });
        var word = state.ToString().ToLowerInvariant();
        tx.AddEvent(
            new ClusterEvent(
                now,
                EventType.FromFinalState(state),
                $"Deployment {deployment.Id.Value.Shown} of {deployment.Stack} {word}{(reason is null ? "." : $": {reason}")}"
            )
            {
                Stack = deployment.Stack,
                Service = deployment.Service,
                Actor = deployment.CreatedBy,
            }
        );
    }
}
