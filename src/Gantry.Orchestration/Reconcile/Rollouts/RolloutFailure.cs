using Gantry.Model.Events;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Reconcile.Releases;
using Gantry.Orchestration.Usage;
using Gantry.Orchestration.Volumes;

namespace Gantry.Orchestration.Reconcile.Rollouts;

/// <summary>
/// Why an update ends early, and the resulting action: it stops where it is, or the last version that worked is
/// restored.
/// </summary>
/// <param name="Reason">A message that says which task failed, and why.</param>
internal sealed record RolloutFailure(ServiceTask Task, string Reason)
{
    /// <returns>Null while no more slots have failed than the file allows, and the update makes progress.</returns>
    public static RolloutFailure? Find(
        ReconcileContext context,
        Service service,
        IReadOnlyList<SlotTasks> slots,
        Rollout rollout
    )
    {
        var policy = service.UpdatePolicy;
        if (service.FailureAction == UpdateFailureAction.Continue)
            return null;
        if (
            DescribeFailedJob(context, service) is { } job
            && slots.SelectMany(s => s.Tasks).LastOrDefault(t => t.IsLive) is { } waiting
        )
            return new RolloutFailure(waiting, job);
        if (
            RequestLimit.FindCheck(service)?.Failure is { } errors
            && slots.Select(s => s.FindCurrent(service.Revision)).OfType<ServiceTask>().FirstOrDefault() is { } first
        )
            return new RolloutFailure(first, errors);
        var judge = new StartupFailureJudge(context, service, service.UpdatedAt);
        var failed = slots.Select(s => FindFailedTask(service, s, judge)).OfType<ServiceTask>().ToList();
        return failed.Count > policy.MaxFailureRatio * slots.Count
            ? new RolloutFailure(failed[0], context.DescribeFailure(failed[0]))
            : NewRouteCheck.FindFailure(context, service) ?? DetectStall(context, service, slots, rollout);
    }

    /// <returns>
    /// Why a job that must complete before the new version starts never will, for display; null if it may.
    /// </returns>
    private static string? DescribeFailedJob(ReconcileContext context, Service service)
    {
        var state = context.Tx.State;
        return (
            from dependency in service.StartDependencies
            where dependency is { Condition: DependencyCondition.CompletedSuccessfully, Required: true }
            let job = state.FindService(service.Stack, dependency.Service)
            where job is { IsRemoved: false, Spec.Mode.IsJob: true }
            let run = JobRunQueries.FindFinalFailure(state, job)
            where run is not null
            select $"{job.Name} failed: {run.Reason}"
        ).FirstOrDefault();
    }

    /// <returns>A task of the current revision that has failed since the service was changed; null if none has.</returns>
    public static ServiceTask? FindFirst(ReconcileContext context, Service service, IReadOnlyList<SlotTasks> slots)
    {
        var judge = new StartupFailureJudge(context, service, service.UpdatedAt);
        return slots.Select(slot => FindFailedTask(service, slot, judge)).FirstOrDefault(task => task is not null);
    }

    public static bool HasFailed(Service service, SlotTasks slot, StartupFailureJudge judge) =>
        FindFailedTask(service, slot, judge) is not null;

    public static void Handle(ReconcileContext context, Service service, RolloutFailure failure)
    {
        // A new task that never started must not wait for ever beside the old one that keeps running.
        StopAll(context, service, t => t.Desired == DesiredTaskState.Ready);
        if (
            service.FailureAction == UpdateFailureAction.Rollback
            && !service.IsRollingBack
            && context.Tx.FindLastWorkingRevision(service) is { } earlier
        )
        {
            // The restored placement rules might find them a node.
            StopAll(context, service, t => t.NodeId is null);
            UnappliedValueRecorder.RecordSecrets(context.Tx, service, earlier.Container);
            var restored = context.Tx.RollBack(service, earlier, failure.Reason, context.Now);
            context.RecordEvent(
                failure.Task,
                EventType.ServiceRolledBack,
                $"The update of {service.FullName} failed and is rolled back to revision {restored.Revision}: {failure.Reason}"
            );
            return;
        }

        // The image that the service has returned to fails as it did before.
        Halt(
            context,
            service,
            service.Rollback is { IsReturn: true } returned ? failure with { Reason = returned.Reason } : failure
        );
    }

    public static void Halt(ReconcileContext context, Service service, RolloutFailure failure)
    {
        context.Tx.Put(service with { HaltedRevision = service.Revision, HaltReason = failure.Reason, Rollout = null });
        context.RecordEvent(
            failure.Task,
            EventType.ServiceUpdateHalted,
            $"The {(service.IsRollingBack ? "rollback" : "update")} of {service.FullName} was stopped: {failure.Reason}"
        );
    }

    private static void StopAll(ReconcileContext context, Service service, Func<ServiceTask, bool> isMeant)
    {
        foreach (
            var task in context
                .Tx.State.GetTasks(service.Id)
                .Where(t => t.IsLive && t.Revision == service.Revision && isMeant(t))
                .ToList()
        )
            context.Stop(task);
    }

    // Earlier failures do not count: the revision may have run before, or is being retried.
    private static ServiceTask? FindFailedTask(Service service, SlotTasks slot, StartupFailureJudge judge) =>
        slot
            .Tasks.Select(t => !t.HasFailed && t.HasFailedBefore ? t.PreviousRun ?? t : t)
            .FirstOrDefault(t =>
                t.Revision == service.Revision
                && t.CreatedAt >= service.UpdatedAt
                && (t.HasFailed || HasEndedEarly(service, t))
                && !judge.IsExcused(t)
            );

    /// <summary>
    /// As in Swarm, a task that always restarts is expected to keep running, so even a successful exit is a failure
    /// during the monitor period.
    /// </summary>
    public static bool HasEndedEarly(Service service, ServiceTask task) =>
        task is { HasCompleted: true, IsStopRequested: false }
        && service.Spec.Restart.Condition == RestartCondition.Any
        && !(task.EndedAt - task.InServiceSince >= (service.UpdatePolicy.Monitor ?? RolloutReconciler.MonitorPeriod));

    /// <summary>The update waits for a task that has not gone into service within the progress deadline.</summary>
    private static RolloutFailure? DetectStall(
        ReconcileContext context,
        Service service,
        IReadOnlyList<SlotTasks> slots,
        Rollout rollout
    )
    {
        if (
            context.IsPlan
            || rollout.ProgressAt is not { } progressAt
            || slots
                .Select(s => s.FindCurrent(service.Revision))
                .OfType<ServiceTask>()
                .FirstOrDefault(t => !t.IsInService || RolloutReconciler.AwaitsPort(context, t))
                is not { } stuck
        )
            return null;
        var last = slots.Max(s => s.FindCurrent(service.Revision)?.InServiceSince);
        var peers = QuorumGroup.Find(context.Tx.State, service).Where(peer => peer.Id != service.Id);
        var lastPeer = peers.SelectMany(peer => context.Tx.State.GetTasks(peer.Id)).Max(t => t.InServiceSince);
        var since = new[] { progressAt, stuck.CreatedAt, last, lastPeer }.Max()!.Value;
        var end = since + service.Release.EffectiveDeadline + (RequestLimit.Find(service)?.Watch ?? TimeSpan.Zero);
        if (end > context.Now)
        {
            context.Schedule.Schedule(service.Id, end);
            return null;
        }

        var reason = stuck.IsInService
            ? ClosedPortFormatter.Describe(stuck, service.FileSpec.Ingress)
                ?? "it does not listen on its published port. Check the port, and that the program listens on all addresses"
            : stuck.Observed.Reason.TrimEnd('.');
        return new RolloutFailure(
            stuck,
            $"{stuck.Name} was not ready within {service.Release.EffectiveDeadline.TotalSeconds:0} s: {reason}."
        );
    }
}
