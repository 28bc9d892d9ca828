using Gantry.Model.Events;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Reconcile.Restarts;

/// <summary>
/// Handles tasks whose node is lost, and those whose node came back. The slot of a lost task is filled on another node,
/// but later reports from its worker still count. If the node returns before the replacement has started, or the task
/// turns out to have completed, the replacement is stopped, unless the node is flapping.
/// </summary>
internal static class LostTaskReconciler
{
    /// <summary>After this time, a task that waits for its lost node is given up.</summary>
    private static readonly TimeSpan OrphanTimeout = TimeSpan.FromHours(24);

    public static void Apply(ReconcileContext context, Service service)
    {
        ForgetContainersOfRemovedNodes(context, service);
        foreach (
            var task in context
                .Tx.State.GetTasks(service.Id)
                .Where(t =>
                    t is { NodeId: not null, HasEnded: false, State: >= TaskState.Assigned } || HasCompletedLate(t)
                )
                .ToList()
        )
        {
            if (context.Tx.IsFull)
                return;
            if (task.HasEnded)
                AcceptLateCompletion(context, service, task);
            else
                Evaluate(context, service, task);
        }
    }

    // No worker will report their removal, which the removal of their service waits for.
    private static void ForgetContainersOfRemovedNodes(ReconcileContext context, Service service)
    {
        var state = context.Tx.State;
        var abandoned = state
            .GetTasks(service.Id)
            .Where(task =>
                task is { HasEnded: true, Observed.IsContainerGone: false, NodeId: { } node }
                && state.Find(node) is null
            )
            .ToList();
        foreach (var task in abandoned.TakeWhile(_ => !context.Tx.IsFull))
            context.Tx.Put(task with { Observed = task.Observed with { IsContainerGone = true } });
    }

    /// <summary>
    /// Since when a node's engine has been unavailable; null while it is available, or may be again in a moment.
    /// </summary>
    private static DateTimeOffset? GetLostTime(ReconcileContext context, Node node) =>
        node switch
        {
            { State: NodeState.Down, StateSince: { } since } => ClampToObservedTime(context, since),

            // The worker is connected but its engine does not respond: after the same timeout, the containers count as
            // lost.
            { State: NodeState.EngineDown, StateSince: { } since } => ClampToObservedTime(context, since)
                + context.Tx.State.Settings.Liveness.DownAfter,
            _ => null,
        };

    // Restart the node's timeout if no manager was watching, for example after a power outage or a clock change. Also
    // restart it if the stored time is more than an hour in the future.
    private static DateTimeOffset ClampToObservedTime(ReconcileContext context, DateTimeOffset since) =>
        since < context.WatchedSince || since - context.Now > TimeSpan.FromHours(1) ? context.WatchedSince : since;

    private static void Evaluate(ReconcileContext context, Service service, ServiceTask task)
    {
        if (context.Tx.State.Find(task.NodeId!.Value) is not { } node)
            MarkOrphaned(
                context,
                LostTaskRetentionReason.Find(context.Tx.State, service) is null
                    ? task with
                    {
                        LostAt = task.LostAt ?? context.Now,
                    }
                    : task,
                "The node of this task was removed from the cluster."
            );
        else if (GetLostTime(context, node) is { } since && !WaitsWithoutLimit(context.Tx.State, service, task))
            HandleMissingTask(context, service, task, node, since);
        else if (node.State == NodeState.Ready && task is { IsLost: true, Desired: <= DesiredTaskState.Running })
            HandleReturnedTask(context, service, task, node);
    }

    // Giving such a task up would fill its slot, while its container may still run.
    private static bool WaitsWithoutLimit(Snapshot state, Service service, ServiceTask task) =>
        LostTaskRetentionReason.IsStartedMigration(state, service, task)
        || (
            service.Spec.NodeLoss is { Keeps: true } && task is { IsLost: false, Desired: <= DesiredTaskState.Running }
        );

    private static void HandleMissingTask(
        ReconcileContext context,
        Service service,
        ServiceTask task,
        Node node,
        DateTimeOffset since
    )
    {
        var retentionReason = LostTaskRetentionReason.Find(context.Tx.State, service);
        var due = task switch
        {
            { IsLost: true, Desired: <= DesiredTaskState.Running, LostAt: { } lost } => ClampToObservedTime(
                context,
                lost
            ) + OrphanTimeout,
            { Desired: > DesiredTaskState.Running } => since,
            _ => since
                + (
                    retentionReason is null
                        ? service.Spec.NodeLoss?.GetReplacementDelay(service.Container.EffectiveStopGracePeriod)
                            ?? TimeSpan.Zero
                        : OrphanTimeout
                ),
        };
        if (due > context.Now)
            context.Schedule.Schedule(service.Id, due);
        else if (task.Desired > DesiredTaskState.Running || task.IsLost || retentionReason is not null)
            MarkOrphaned(context, task, $"Node {node.Name} is unreachable.");
        else
            MarkLost(context, task, node);
    }

    private static void MarkLost(ReconcileContext context, ServiceTask task, Node node)
    {
        context.Tx.Put(task with { LostAt = context.Now });
        context.RecordEvent(
            task,
            EventType.TaskLost,
            context.Tx.State.GetUses(task).FirstOrDefault() is { } use
                    ? $"{task.Name} waits for node {node.Name}, which has its volume {use.Volume.Name} and is unreachable."
                : HostFolderRules.KeepsOnNode(context.Tx.State, task)
                    ? $"{task.Name} waits for node {node.Name}, which has its host folder and is unreachable."
                : $"{task.Name} is being replaced: node {node.Name} is unreachable."
        );
    }

    private static void HandleReturnedTask(ReconcileContext context, Service service, ServiceTask task, Node node)
    {
        var others = context
            .Tx.State.GetTasks(service.Id)
            .Where(t => t.Id != task.Id && t.Slot == task.Slot && t.Run == task.Run)
            .ToList();
        var successors = others.FindAll(t => t.IsLive);
        var isDone = IsJob(service) && others.Exists(t => t.HasCompleted && t.CreatedAt > task.CreatedAt);
        if (isDone || successors.Any(t => t.State >= TaskState.Starting))
        {
            context.Stop(task);
            return;
        }

        // A task on a flapping node is moved permanently, or it would move after every outage. It keeps running until
        // its replacement starts, so the service stays available if other nodes cannot pull the image.
        if (node.SettledAt is not null && successors.Any(t => t.State >= TaskState.Assigned))
            return;

        context.Tx.Put(task with { LostAt = null });
        context.RecordEvent(
            task,
            EventType.TaskInService,
            node.HasConfirmed(task)
                ? $"{task.Name} is running again: node {node.Name} is back."
                : $"{task.Name} keeps its slot: node {node.Name} is back, and is checking its container."
        );

        // A newer task on the same data would wait for this one to stop, while the update waits for it to be prepared.
        if (IsCurrent(service, task) || StorageSharing.NeedsHandover(service))
            successors.ForEach(context.Stop);
    }

    /// <summary>
    /// A job completed on the lost node: it need not run again. If its replacement has started, that one's result
    /// counts instead, because services that wait for the job must not start beside it.
    /// </summary>
    private static void AcceptLateCompletion(ReconcileContext context, Service service, ServiceTask task)
    {
        var successors = context
            .Tx.State.GetTasks(service.Id)
            .Where(t => t.Slot == task.Slot && t.Run == task.Run && t.CreatedAt > task.CreatedAt)
            .ToList();
        if (!IsJob(service) || !IsCurrent(service, task) || successors.Any(t => t.State >= TaskState.Starting))
            return;
        context.Tx.Put(task with { LostAt = null });
        successors.ForEach(context.Stop);
    }

    private static bool HasCompletedLate(ServiceTask task) =>
        task is { State: TaskState.Complete, IsLost: true, IsStopRequested: false };

    // A run of a job keeps its revision when a new one is deployed.
    private static bool IsCurrent(Service service, ServiceTask task) =>
        task.Run is not null || task.Revision == service.Revision;

    private static bool IsJob(Service service) =>
        service.Spec.Restart.Condition is RestartCondition.OnFailure or RestartCondition.None;

    // The manager sets this state, because no worker can. If the container still exists when the node returns, it
    // belongs to no known task, and the worker removes it.
    private static void MarkOrphaned(ReconcileContext context, ServiceTask task, string reason)
    {
        context.Tx.Put(
            task with
            {
                Observed = task.Observed with
                {
                    State = TaskState.Orphaned,
                    At = context.Now,
                    Message = reason,
                    Addresses = [],
                    IsContainerGone = true,
                },
                EndedAt = context.Now,
            }
        );
        context.RecordEvent(task, EventType.FromFinalState(TaskState.Orphaned), $"{task.Name}: {reason}");
    }
}

/// <summary>
/// Why the tasks of a service stay assigned to a lost node instead of being replaced elsewhere. Pure.
/// </summary>
/// <param name="Why">The reason, worded to follow "because".</param>
internal sealed record LostTaskRetentionReason(string Why)
{
    /// <summary>
    /// Whether the task of a job that other services wait for may be running. Its node may still reach the database, so the
    /// task keeps its slot until the node reports its end, or an operator removes the node or the service.
    /// </summary>
    public static bool IsStartedMigration(Snapshot state, Service service, ServiceTask task) =>
        task is { State: >= TaskState.Starting, IsOver: false }
        && service is { IsRemoved: false, FileSpec.Mode.IsGlobal: false }
        && state.IsAwaited(service);

    /// <returns>Null when this task is replaced.</returns>
    public static LostTaskRetentionReason? Find(Snapshot state, Service service, ServiceTask task) =>
        IsStartedMigration(state, service, task)
            ? new("it may be a migration, which must not run twice at the same time")
            : Find(state, service);

    /// <returns>Null when the tasks are replaced.</returns>
    public static LostTaskRetentionReason? Find(Snapshot state, Service service)
    {
        if (service.Spec.NodeLoss is { Keeps: true })
            return new LostTaskRetentionReason(
                "the compose file disables it (x-gantry.node_loss.replace_after: never)"
            );
        if (service.Spec.Mode.IsGlobal)
            return new LostTaskRetentionReason("its service is global and has its own task on each node");

        // As for a Kubernetes job, `restart: "no"` only makes a failure final. Dependent services still need one
        // completed run before they can start.
        return service.Spec.Restart.Condition == RestartCondition.None && !state.IsAwaited(service)
            ? new LostTaskRetentionReason("it must run at most once (restart: \"no\"), and may have finished there")
            : null;
    }
}
