using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Reconcile.Jobs;
using Gantry.Orchestration.Reconcile.Moves;
using Gantry.Orchestration.Reconcile.Restarts;
using Gantry.Orchestration.Reconcile.Rollouts;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Reconcile.Services;

/// <summary>Reconciles the tasks of one service with its spec, one safe step at a time. Idempotent.</summary>
internal static class ServiceReconciler
{
    public static void Apply(ReconcileContext context, ServiceId id)
    {
        if (context.Tx.State.Find(id) is not { } service)
            return;

        service = HostFolderReconciler.Apply(context, service);
        LostTaskReconciler.Apply(context, service);
        ProjectVolumeReconciler.Apply(context, service);
        if (service.Spec.Mode.IsJob)
        {
            JobReconciler.Apply(context, service);
            TaskHistoryPruner.ForgetRevisions(context, service);
        }
        else
        {
            RestartRequestReconciler.Apply(context, service);
            if (service is not { IsRemoved: true, AwaitsSuccessors: true })
                Reconcile(context, service);
        }

        PreStartReconciler.Apply(context, service);
        if (!service.IsRemoved || context.Tx.State.GetTasks(service.Id).Any())
            return;
        RemovedServiceRules.Remember(context.Tx, service);
        context.Tx.RemoveWhenEmpty(service);
    }

    private static void Reconcile(ReconcileContext context, Service service)
    {
        var present = SlotTasks.ListForService(context.Tx.State, service).ToDictionary(s => (s.Slot, s.Node));
        var desired = GetDesiredSlots(context, service)
            .Select(key => present.Remove(key, out var known) ? known : new SlotTasks(key.Slot, key.Node, []))
            .ToList();

        StopSurplus(context, service, present.Values);
        if (context.Tx.IsFull)
            return;

        var canStart = ServiceStartPrerequisiteCheck.GetWaitReason(context.Tx.State, service) is null;
        var budget = new Lazy<DisruptionBudget>(() => new DisruptionBudget(context.Tx.State, service));
        var leaving = new TasksLeavingNode(context, service);
        var slots = new List<SlotTasks>(desired.Count);
        var versions = SlotVersionSelector.Create(context, service, desired, canStart);
        var sidecars = new SidecarReconciler(context, service, canStart, budget);
        foreach (var (index, slot) in desired.Index())
        {
            if (context.Tx.IsFull)
                return;
            var reconciled = SidecarReconciler.IsOne(service)
                ? sidecars.Apply(slot, beside => ReconcileVersion(index, beside))
                : ReconcileVersion(index, slot);
            if (reconciled is not null)
                slots.Add(reconciled);
        }

        if (!UpgradeRecovery.Apply(context, service, slots))
            RolloutReconciler.Apply(context, service, slots, canStart);

        RecordHistory(context, service, slots);

        SlotTasks ReconcileVersion(int index, SlotTasks slot) =>
            versions?.Select(index, slot) is { } version and not SlotVersion.Current
                ? ReconcilePreviousRevision(context, service, slot, versions, version, budget, leaving)
                : ReconcileSlot(context, service, slot, canStart, budget, leaving);
    }

    private static void RecordHistory(ReconcileContext context, Service service, List<SlotTasks> slots)
    {
        if (!context.IsPlan)
        {
            FrequentRestartTracker.Apply(context, service);
            SlotHostname.Remember(context.Tx, service, slots);
        }

        // A plan shows no history.
        if (!context.IsPlan || service.IsRemoved)
            TaskHistoryPruner.Apply(context, service);
    }

    private static IEnumerable<(int Slot, NodeId? Node)> GetDesiredSlots(ReconcileContext context, Service service)
    {
        if (service.Spec.Mode != ServiceMode.Global)
            return Enumerable.Range(1, service.WantedReplicas).Select(n => (n, (NodeId?)null));
        return service.IsStopped || service.IsRemoved
            ? []
            : context.NodesFor(service).Select(node => (0, (NodeId?)node));
    }

    // Stop the highest first: scaling from 5 to 3 must leave slots 1 to 3, because templates refer to slot numbers.
    private static void StopSurplus(ReconcileContext context, Service service, IEnumerable<SlotTasks> slots)
    {
        var waiting = context.IsPlan ? [] : MemberStopOrder.FindWaiting(context.Tx.State, service);
        var tasks = slots
            .OrderByDescending(slot => slot.Slot)
            .TakeWhile(_ => !context.Tx.IsFull)
            .SelectMany(slot => slot.Tasks);

        // Mark ended tasks as stopped too, so that their outcome is ignored if the slot is used again.
        foreach (var task in tasks.Where(t => !waiting.Contains(t.Id)))
            context.Stop(task);
    }

    private static SlotTasks ReconcileSlot(
        ReconcileContext context,
        Service service,
        SlotTasks slot,
        bool canStart,
        Lazy<DisruptionBudget> budget,
        TasksLeavingNode leaving
    )
    {
        if (ReconcileLiveTasks(context, service, slot, canStart, leaving))
            slot = slot.Reload(context, service.Id);
        slot = new TaskMoveReconciler(context, service, canStart, budget, leaving).Apply(slot);
        return Fill(context, service, slot, canStart) is { } created ? slot.With(created) : slot;
    }

    /// <summary>Keeps a task of the previous version in the slot, by that version's rules.</summary>
    private static SlotTasks ReconcilePreviousRevision(
        ReconcileContext context,
        Service service,
        SlotTasks slot,
        SlotVersionSelector versions,
        SlotVersion version,
        Lazy<DisruptionBudget> budget,
        TasksLeavingNode leaving
    )
    {
        var isShared =
            version is SlotVersion.Both or SlotVersion.Returning && StartFirstPolicy.ShouldStartFirst(service);
        if (slot.FindCurrent(service.Revision) is { } next)
        {
            if (
                leaving.IsOnDrained(next)
                || (version == SlotVersion.Returning && CanRevertCanary(service, slot, next, budget))
            )
                context.Stop(next);
            else if (!StopIfHarmful(context, next, leaving) && version == SlotVersion.Both)
                StartIfWaiting(context, service, slot, next, leaving);
        }

        var isFree =
            isShared
            || slot.Tasks.Where(t => t.Revision == service.Revision)
                .All(t => t.IsOver || t.Desired == DesiredTaskState.Ready);
        var previous = slot with { Tasks = [.. slot.Tasks.Where(t => t.Revision != service.Revision)] };
        ReconcileSlot(context, versions.Previous, previous, versions.MayStartPrevious && isFree, budget, leaving);
        return slot.Reload(context, service.Id);
    }

    /// <summary>Whether a canary that has become surplus may make way for the previous version now.</summary>
    private static bool CanRevertCanary(
        Service service,
        SlotTasks slot,
        ServiceTask canary,
        Lazy<DisruptionBudget> budget
    ) =>
        StartFirstPolicy.ShouldStartFirst(service)
            ? slot.FindOld(service.Revision) is { IsInService: true }
            : budget.Value.TryReserveStop(canary);

    /// <summary>Stops unhealthy tasks, and starts waiting ones that may start.</summary>
    private static bool ReconcileLiveTasks(
        ReconcileContext context,
        Service service,
        SlotTasks slot,
        bool canStart,
        TasksLeavingNode leaving
    )
    {
        var changed = false;
        foreach (var existing in slot.Tasks.Where(t => t.IsLive))
        {
            var task = UpdateRestartBackoff(context, service, existing);
            changed |= task != existing;
            changed |=
                StopIfHarmful(context, task, leaving)
                || (canStart && StartIfWaiting(context, service, slot, task, leaving));
        }

        return changed;
    }

    private static bool StopIfHarmful(ReconcileContext context, ServiceTask task, TasksLeavingNode leaving)
    {
        if (RestartRequestReconciler.MustStop(task))
            context.SetDesired(task, DesiredTaskState.Shutdown);
        else if (leaving.HasAddressOfAnother(task))
            context.Stop(task);
        else
            return false;
        return true;
    }

    private static bool StartIfWaiting(
        ReconcileContext context,
        Service service,
        SlotTasks slot,
        ServiceTask task,
        TasksLeavingNode leaving
    )
    {
        var waits =
            task.Desired == DesiredTaskState.Ready
            && task.Revision == service.Revision
            && !slot.IsHeld
            && (
                !slot.HasOtherActiveTask(task) || CanStartAsReplacement(context.Tx.State, service, slot, task, leaving)
            );
        if (waits)
            context.SetDesired(task, DesiredTaskState.Running);
        return waits;
    }

    private static ServiceTask UpdateRestartBackoff(ReconcileContext context, Service service, ServiceTask task)
    {
        if (task.IsCrashLooping && RestartDecision.GetCrashLoopEnd(task) is { } end)
            return EndCrashLoop(context, task, end);
        if (
            !task.WantsNode
            || RestartDecision.FindEarlierRestartTime(task, service.Spec.Restart, context.Now) is not { } sooner
        )
            return task;
        var next = task with { NotBefore = sooner };
        context.Tx.Put(next);
        return next;
    }

    private static ServiceTask EndCrashLoop(ReconcileContext context, ServiceTask task, DateTimeOffset end)
    {
        if (end > context.Now)
        {
            context.Schedule.Schedule(task.ServiceId, end);
            return task;
        }

        var next = task with { IsCrashLooping = false };
        context.Tx.Put(next);
        context.RecordEvent(
            task,
            EventType.TaskCrashLoopOver,
            $"{task.Name} is stable again after {task.RestartsInARow} restarts."
        );
        return next;
    }

    /// <summary>
    /// Whether all other tasks of the slot are about to leave, and may keep running until this one is in service.
    /// </summary>
    private static bool CanStartAsReplacement(
        Snapshot state,
        Service service,
        SlotTasks slot,
        ServiceTask task,
        TasksLeavingNode leaving
    )
    {
        return slot.Tasks.Where(other => other.Id != task.Id && !other.IsOver).All(CanRunBeside);

        bool CanRunBeside(ServiceTask old)
        {
            if (!old.IsLive || !SlotReplacement.StartsFirst(state, service, old, task))
                return false;
            var isMoving = old.NodeId != task.NodeId && (old.Move is not null || leaving.Contains(old));
            return old.Revision != task.Revision || isMoving;
        }
    }

    /// <returns>The new task; null when none is needed.</returns>
    private static ServiceTask? Fill(ReconcileContext context, Service service, SlotTasks slot, bool canStart)
    {
        if (slot.HasLive)
            return null;

        // While the process of its predecessor may still be running, the new task waits in state ready.
        var isFree = !slot.IsHeld && slot.Tasks.All(t => t.IsOver);
        var desired = canStart && isFree ? DesiredTaskState.Running : DesiredTaskState.Ready;
        if (slot.Newest is not { } newest || newest.Revision != service.Revision)
            return context.CreateTask(service, slot, desired);

        // For a task that is still stopping, wait for how it ends.
        if (!newest.IsOver)
            return null;
        return RestartDecision.Decide(slot, service, context.Now) is RestartDecision.Restart restart
            ? Restart(context, service, slot, desired, restart, newest)
            : null;
    }

    private static ServiceTask Restart(
        ReconcileContext context,
        Service service,
        SlotTasks slot,
        DesiredTaskState desired,
        RestartDecision.Restart restart,
        ServiceTask last
    )
    {
        var task = context.CreateTask(
            service,
            slot,
            desired,
            restart.NotBefore,
            restart.RestartCount,
            restart.IsCrashLoop
        );
        if (restart.BeginsCrashLoop)
            context.RecordEvent(
                task,
                EventType.TaskCrashLoop,
                $"{task.Name} is in a crash loop: it was restarted {restart.RestartCount} times in a row. {last.Observed.Reason}"
            );
        return task;
    }
}
