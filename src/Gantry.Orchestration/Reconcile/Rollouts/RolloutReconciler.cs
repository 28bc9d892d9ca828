using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Reconcile.Restarts;
using Gantry.Orchestration.Usage;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Reconcile.Rollouts;

/// <summary>
/// Replaces the tasks of an earlier revision slot by slot, as many at a time as <see cref="UpdatePolicy"/> allows:
/// prepare the new task, stop the old one, start the new one, wait until it is in service and stable; or with
/// start-first, stop the old one only then. While the new task waits for another service, the old one keeps running.
/// When more slots fail than allowed, <see cref="RolloutFailure"/> decides. The progress is stored in
/// <see cref="Service.Rollout"/>.
/// </summary>
internal static class RolloutReconciler
{
    /// <summary>
    /// After the last task was replaced, a failure within this time still ends the update, unless the file has a
    /// <c>monitor</c>.
    /// </summary>
    public static readonly TimeSpan MonitorPeriod = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Until a task of the new version has proved stable, at most one in this many slots is replaced. The first step is
    /// always allowed.
    /// </summary>
    private const int UnprovenOneIn = 3;

    /// <param name="canStart">Whether the service has what it needs to start.</param>
    public static void Apply(ReconcileContext context, Service service, IReadOnlyList<SlotTasks> slots, bool canStart)
    {
        if (
            service.IsHalted
            || Follow(context, service, slots, canStart) is not { Rollout: { } rollout } updated
            || slots.Count == 0
        )
            return;

        service = updated;
        if (RolloutFailure.Find(context, service, slots, rollout) is { } failure)
        {
            RolloutFailure.Handle(context, service, failure);
            return;
        }

        if (StopSuperseded(context, service, slots, rollout))
            return;

        // Stop all holders at once: the new owner cannot start beside any of them.
        var holders = slots
            .Select(s => s.FindOld(service.Revision))
            .OfType<ServiceTask>()
            .Where(t => ExclusiveResourceHandover.IsHeldBy(context.Tx.State, service, t))
            .ToList();
        if (holders.Count > 0)
            holders.ForEach(context.Stop);
        else if (RolloutProgressLimit.GetSlotsToReplace(context, service, rollout, slots) is { Count: > 0 } next)
            Advance(context, service, ReplaceDownMembers(context, service, next, canStart), canStart);
    }

    /// <summary>
    /// Replaces all members that are out of service at once: that costs no quorum, and a fix may need all of them.
    /// </summary>
    /// <returns>The slots that take turns, without those that must wait. The updated ones come first.</returns>
    private static IReadOnlyList<SlotTasks> ReplaceDownMembers(
        ReconcileContext context,
        Service service,
        IReadOnlyList<SlotTasks> slots,
        bool canStart
    )
    {
        if (context.IsPlan || QuorumGroup.Find(context.Tx.State, service) is not [_, ..] group)
            return slots;

        var arePeersStable = group
            .Where(peer => peer.Id != service.Id)
            .SelectMany(peer => context.Tx.State.GetTasks(peer.Id))
            .All(task => !task.IsInService || IsStable(context, task, TaskStabilityCheck.MinStableTime));

        var budget = new DisruptionBudget(context.Tx.State, service);
        List<SlotTasks> turns = [.. slots.Where(slot => slot.FindOld(service.Revision) is null)];
        foreach (var slot in slots.TakeWhile(_ => !context.Tx.IsFull))
        {
            if (slot.FindOld(service.Revision) is not { } old)
                continue;
            if (!old.IsInService)
                HasReplaced(
                    context,
                    service,
                    slot,
                    old,
                    slot.FindCurrent(service.Revision),
                    canStart,
                    isTrusted: false
                );
            else if (arePeersStable && budget.TryReserveStop(old))
                turns.Add(slot);
        }

        return turns;
    }

    /// <returns>
    /// The record of the update, which is new and not stored yet if the update begins now; null if there is none.
    /// </returns>
    public static Rollout? FindOrBegin(ReconcileContext context, Service service, IReadOnlyList<SlotTasks> slots)
    {
        if (service.Rollout?.ToRevision == service.Revision)
            return service.Rollout;
        return slots.Select(s => s.FindOld(service.Revision)).FirstOrDefault(t => t is not null) is { } old
            ? new Rollout(GetSourceRevision(context, service, slots, old), service.Revision, context.Now)
            {
                IsRollback = service.IsRollingBack,
                ServedPort = FindServedPort(context.Tx.State, service, slots),
            }
            : null;
    }

    // An update that is replaced, as by its rollback, may already have stopped the last task that listened.
    private static int? FindServedPort(Snapshot state, Service service, IReadOnlyList<SlotTasks> slots)
    {
        // With failure_action: continue, no deadline would end the wait.
        if (service.FailureAction == UpdateFailureAction.Continue || state.FindMainPort(service) is not { } port)
            return null;
        var isServed = slots
            .SelectMany(slot => slot.Tasks)
            .Any(task => task.IsInService && task.Observed.Ports?.IsListening(port) == true);
        return isServed || service.Rollout?.ServedPort == port ? port : null;
    }

    /// <summary>
    /// A deploy during an update: of the old tasks in each slot, one keeps serving until the newest version does.
    /// </summary>
    /// <returns>Whether any task was stopped.</returns>
    private static bool StopSuperseded(
        ReconcileContext context,
        Service service,
        IReadOnlyList<SlotTasks> slots,
        Rollout rollout
    )
    {
        var superseded = slots
            .Where(slot => !IsMoving(context, service, slot))
            .SelectMany(slot =>
                slot.Tasks.Where(t => t.IsLive && t.Revision != service.Revision && !EndsWithHost(context, t))
                    .OrderByDescending(t => t.IsInService)
                    .ThenBy(t => t.Observed.IsPortClosed)
                    .ThenByDescending(t => t.Revision == rollout.FromRevision)
                    .ThenByDescending(t => t.CreatedAt)
                    .Skip(1)
            )
            .ToList();
        superseded.ForEach(context.Stop);
        return superseded.Count > 0;
    }

    /// <summary>Whether the old task of the slot is changing its node: then the slot has two for a while.</summary>
    private static bool IsMoving(ReconcileContext context, Service service, SlotTasks slot) =>
        slot.Tasks.Count > 1
        && slot.Tasks.Any(t =>
            t is { IsLive: true, NodeId: { } node }
            && t.Revision != service.Revision
            && (t.Move is not null || context.Tx.Base.Find(node) is { Availability: NodeAvailability.Drain })
        );

    /// <summary>Begins, continues or ends the record of the update.</summary>
    /// <returns>The service as stored; without a rollout when there is nothing to update.</returns>
    private static Service Follow(
        ReconcileContext context,
        Service service,
        IReadOnlyList<SlotTasks> slots,
        bool canStart
    )
    {
        // Neither the wait for another service nor a pause counts as a lack of progress.
        var rollout = ResolveRollout(context, service, slots) is { } now
            ? now with
            {
                ProgressAt = canStart && !now.IsPaused ? now.ProgressAt ?? context.Now : null,
            }
            : null;

        // After 'stack rollback' the service is what the stack's revision says, as after a deploy.
        var rollback =
            rollout is null && service.Rollback is { IsRequested: true, IsOfStack: true } ? null : service.Rollback;
        if (rollout == service.Rollout && rollback == service.Rollback)
            return service;
        service = service with { Rollout = rollout, Rollback = rollback };
        context.Tx.Put(service);
        return service;
    }

    private static Rollout? ResolveRollout(ReconcileContext context, Service service, IReadOnlyList<SlotTasks> slots)
    {
        if (FindOrBegin(context, service, slots) is not { } rollout || service.IsRemoved)
            return null;

        // Stopping the stack or scaling to 0 must neither promote a canary nor resume a paused update.
        var waitsForUser =
            RolloutProgressLimit.HasStepsLeft(service, rollout) || (rollout.IsPaused && slots.Count == 0);
        return
            waitsForUser
            || SidecarHosts.IsUpdating(context.Tx.Base, service)
            || RequestGate.Holds(context, service)
            || RequestLimit.FindCheck(service)?.Failure is not null
            || slots.Any(s => s.FindOld(service.Revision) is not null)
            || !slots.All(slot => IsProven(context, service, slot))
            ? rollout
            : null;
    }

    // If a deploy interrupts an update, the source is the last known good revision from before both, as long as it
    // still runs. After a blue-green switch it is the new revision, because the old tasks are only kept temporarily.
    private static int GetSourceRevision(
        ReconcileContext context,
        Service service,
        IReadOnlyList<SlotTasks> slots,
        ServiceTask old
    )
    {
        if (service.Rollout is not { } earlier)
            return old.Revision;
        var strategy = context.Tx.State.FindRevision(service.Id, earlier.ToRevision)?.FileSpec?.Release?.Strategy;
        var proved =
            earlier.IsRollback || (earlier.StepReachedAt is not null && strategy == ReleaseStrategy.BlueGreen)
                ? earlier.ToRevision
                : earlier.FromRevision;
        return proved != service.Revision && slots.Any(s => s.Tasks.Any(t => t.IsLive && t.Revision == proved))
            ? proved
            : old.Revision;
    }

    private static bool IsProven(ReconcileContext context, Service service, SlotTasks slot) =>
        slot.FindCurrent(service.Revision) is { } task
            ? HasServed(context, task, service.UpdatePolicy.Monitor ?? MonitorPeriod) && !AwaitsPort(context, task)
            : slot.Newest is null or { IsOver: true };

    private static void Advance(
        ReconcileContext context,
        Service service,
        IReadOnlyList<SlotTasks> slots,
        bool canStart
    )
    {
        var max = CountSlotsAtATime(context, service, slots);
        var underWay = 0;
        var canBegin = CanBeginSlot(context, service, slots);
        var trusted = CountTrustedSlots(context, service, slots, max);
        var judge = new StartupFailureJudge(context, service, service.UpdatedAt);
        foreach (var (index, slot) in slots.Index().TakeWhile(_ => underWay < max && !context.Tx.IsFull))
        {
            var (next, isTrusted) = (slot.FindCurrent(service.Revision), index < trusted);
            if (slot.FindOld(service.Revision) is { } old)
            {
                if (
                    (next is null && !canBegin)
                    || HasReplaced(context, service, slot, old, next, canStart, isTrusted)
                    || IsLeftBehind(context, service, slot, next, judge)
                )
                    continue;
            }
            else if (
                next is null
                || IsSettled(context, service, next, isTrusted)
                || IsLeftBehind(context, service, slot, next, judge)
            )
            {
                continue;
            }

            // The next slot waits for the new task of this one.
            underWay++;
        }
    }

    private static int CountSlotsAtATime(ReconcileContext context, Service service, IReadOnlyList<SlotTasks> slots)
    {
        if (service.Release.Strategy == ReleaseStrategy.BlueGreen)
            return int.MaxValue;
        var count = Math.Max(context.SlotsAtATime(slots.Count), DisruptionBudget.GetMaxUnavailable(service));
        return CanOverlapWatch(context, service, slots) ? count + 1 : count;
    }

    /// <summary>
    /// Whether one more slot may begin, because a new task serves beside its old one, and is only watched for an early crash.
    /// That stops no old task any sooner. Reserved memory or a database could make the next slot stop its old task first.
    /// </summary>
    private static bool CanOverlapWatch(ReconcileContext context, Service service, IReadOnlyList<SlotTasks> slots)
    {
        if (context.IsPlan || service.Spec.Update is not null)
            return false;
        if (!StartFirstPolicy.ShouldStartFirst(service) || WritableStorage.GetAll(service.Container).Any())
            return false;
        return slots.Any(slot =>
            slot.FindOld(service.Revision) is { IsInService: true }
            && slot.FindCurrent(service.Revision) is { IsInService: true, Reservation.MemoryBytes: 0 } next
            && next.GetStableTime(TaskStabilityCheck.MinStableTime) > context.Now
            && !AwaitsPort(context, next)
        );
    }

    /// <summary>
    /// Whether later slots may proceed because this one has failed and the file allows that. A retry that stops the old
    /// task is waited for again; otherwise all old tasks would stop at once when a shared failure clears.
    /// </summary>
    private static bool IsLeftBehind(
        ReconcileContext context,
        Service service,
        SlotTasks slot,
        ServiceTask? next,
        StartupFailureJudge judge
    ) =>
        RolloutFailure.HasFailed(service, slot, judge)
        && (
            next is null or { State: < TaskState.Ready }
            || StartFirstPolicy.ShouldStartFirst(context.Tx.State, service, next)
        );

    /// <returns>True if the new task serves already, so that the next slot need not wait for this one.</returns>
    private static bool HasReplaced(
        ReconcileContext context,
        Service service,
        SlotTasks slot,
        ServiceTask old,
        ServiceTask? next,
        bool canStart,
        bool isTrusted
    )
    {
        if (next is null)
        {
            Begin(context, service, slot, old);
            return false;
        }

        if (EndsWithHost(context, old))
            return IsSettled(context, service, next, isTrusted);

        var canStop = CanStop(context, service, slot, old, next, canStart);

        // An old task that has not started is not needed, unless the new one cannot serve in its place yet.
        if (canStop || (old.State < TaskState.Running && canStart && !IsServedByOld(service, old)))
            context.Stop(old);
        return canStop && IsSettled(context, service, next, isTrusted);
    }

    // An update of the host that fails in this round still counts, because its stack is rolled back only afterwards.
    private static bool EndsWithHost(ReconcileContext context, ServiceTask old) =>
        old.State == TaskState.Running && SidecarHosts.IsLeaving(context.Tx.Base, old);

    private static bool IsServedByOld(Service service, ServiceTask old) =>
        service.ServingRevision == old.Revision && StartFirstPolicy.ShouldStartFirst(service);

    /// <returns>
    /// How many of the first slots need not run for some time before the next ones follow: all, once a task of the new
    /// version has; until then as many as keep the update within <see cref="UnprovenOneIn"/>.
    /// </returns>
    private static int CountTrustedSlots(
        ReconcileContext context,
        Service service,
        IReadOnlyList<SlotTasks> slots,
        int atATime
    ) =>
        slots.Any(s => s.FindCurrent(service.Revision)?.GetStableTime(TaskStabilityCheck.MinStableTime) <= context.Now)
            ? slots.Count
            : (slots.Count / UnprovenOneIn) - atATime;

    /// <summary>
    /// Whether the next slot need not wait for this new task. Trust counts only where the old one has stopped already.
    /// </summary>
    private static bool IsSettled(ReconcileContext context, Service service, ServiceTask next, bool isTrusted) =>
        IsStable(context, next, TaskStabilityCheck.MinStableTime)
        || (
            isTrusted
            && next.IsInService
            && !AwaitsPort(context, next)
            && !StartFirstPolicy.ShouldStartFirst(context.Tx.State, service, next)
        );

    // A new task that ended beside the old one is restarted like any other task: after its back-off, and as often as
    // the file allows.
    private static void Begin(ReconcileContext context, Service service, SlotTasks slot, ServiceTask old)
    {
        if (
            slot.Newest is not { IsStopRequested: false } last
            || last.Revision != service.Revision
            || last.CreatedAt < service.UpdatedAt
        )
            context.CreateTask(service, slot, DesiredTaskState.Ready);
        else if (!last.IsOver)
            return;
        else if (
            RestartDecision.Decide(slot, service, context.Now) is var next
            && next is RestartDecision.Restart again
        )
            context.CreateTask(
                service,
                slot,
                DesiredTaskState.Ready,
                again.NotBefore,
                again.RestartCount,
                again.IsCrashLoop
            );
        else if (next is RestartDecision.Completed)
            context.Stop(old);
    }

    // When the replacement gives up, the old task stays until RolloutFailure ends the update.
    private static bool CanStop(
        ReconcileContext context,
        Service service,
        SlotTasks slot,
        ServiceTask old,
        ServiceTask next,
        bool canStart
    )
    {
        if (RequestGate.Holds(context, service))
            return false;

        var replacement = new SlotReplacement(context.Tx.State, service, canStart, context.Now);
        var step = replacement.Decide(slot, old, next);
        if (step is ReplacementStep.Wait { Until: { } until })
            context.Schedule.Schedule(service.Id, until);
        if (step is not ReplacementStep.StopOld)
            return false;
        if (!SlotReplacement.StartsFirst(replacement.State, service, old, next))
            return true;
        return !NewRouteCheck.Holds(context, next) && RolloutProgressLimit.CanStopOld(context, service);
    }

    private static bool HasServed(ReconcileContext context, ServiceTask task, TimeSpan time)
    {
        if (!task.IsInService || task.InServiceSince + time is not { } due)
            return false;
        return context.HasPassed(task.ServiceId, task.Stack, due);
    }

    /// <summary>Whether a task does not listen yet on the port of a new route, on its main port, or on that of a sidecar.</summary>
    public static bool AwaitsPort(ReconcileContext context, ServiceTask task)
    {
        if (NewRouteCheck.Holds(context, task))
            return true;
        if (task.Observed.IsPortClosed)
            return SlotReplacement.AwaitsPort(context.Tx.State, task);
        if (task.Observed.Ports is null || context.Tx.Base.Find(task.ServiceId) is not { } service)
            return false;

        var deadline = SlotReplacement.GetSidecarPortDeadline(context.Tx.Base, service, task);
        return !context.HasPassed(service.Id, service.Stack, deadline);
    }

    public static bool IsStable(ReconcileContext context, ServiceTask task, TimeSpan after)
    {
        if (task.GetStableTime(after) is not { } stableAt || AwaitsPort(context, task))
            return false;
        if (stableAt <= context.Now)
            return true;
        context.Schedule.Schedule(task.ServiceId, stableAt);
        return false;
    }

    private static bool CanBeginSlot(ReconcileContext context, Service service, IReadOnlyList<SlotTasks> slots) =>
        IsDelayOver(context, service, slots) && !RequestGate.AwaitsVerdict(context, service);

    /// <summary>
    /// Whether the pause after the last replaced slot is over. A plan does not wait: no time passes in it.
    /// </summary>
    private static bool IsDelayOver(ReconcileContext context, Service service, IReadOnlyList<SlotTasks> slots)
    {
        if (context.IsPlan || service.UpdatePolicy.Delay is var delay && delay == TimeSpan.Zero)
            return true;
        var last = slots
            .Select(s => s.FindCurrent(service.Revision))
            .Where(t => t?.CreatedAt >= service.UpdatedAt)
            .Max(t => t?.InServiceSince);
        if (last + delay is not { } next || next <= context.Now)
            return true;
        context.Schedule.Schedule(service.Id, next);
        return false;
    }
}
