using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Store;

namespace Gantry.Orchestration.Planning;

/// <summary>
/// Simulates workers for a plan: every assignment succeeds at once. Nodes that do not respond do nothing. Pure.
/// </summary>
internal static class WorkerSimulator
{
    // Long enough in service to satisfy every rule that waits to see whether a task keeps running.
    private static readonly TimeSpan SimulatedUptime = TimeSpan.FromHours(1);

    public static void Apply(Transaction tx, IEnumerable<ServiceTask> tasks, DateTimeOffset now)
    {
        foreach (var task in tasks)
        {
            if (
                task is { NodeId: { } id, State: >= TaskState.Assigned, Observed.IsContainerGone: false }
                && tx.State.Find(id) is { State: NodeState.Ready } node
            )
                tx.Put(AdvanceTask(tx.State, task, now) with { ReportedBy = node.WorkerProcess });
        }

        foreach (
            var volume in tx
                .State.Volumes.Where(v => v.IsRemoved && v.Nodes.Count > 0)
                .ToList()
                .TakeWhile(_ => !tx.IsFull)
        )
            tx.Put(volume with { Nodes = [] });
    }

    private static ServiceTask AdvanceTask(Snapshot state, ServiceTask task, DateTimeOffset now) =>
        task switch
        {
            { HasEnded: true, Desired: DesiredTaskState.Remove } => task with
            {
                Observed = task.Observed with { IsContainerGone = true },
            },
            { HasEnded: true } => task,
            { Desired: DesiredTaskState.Ready, State: < TaskState.Ready } => task with
            {
                Observed = new ObservedTaskStatus(TaskState.Ready, now),
            },
            { Desired: DesiredTaskState.Running } => Run(state, task, now),
            { Desired: DesiredTaskState.Shutdown or DesiredTaskState.Remove } => EndTask(
                task,
                TaskState.Shutdown,
                now
            ) with
            {
                Observed = new ObservedTaskStatus(TaskState.Shutdown, now)
                {
                    IsContainerGone = task.Desired == DesiredTaskState.Remove,
                },
            },
            _ => task,
        };

    private static ServiceTask Run(Snapshot state, ServiceTask task, DateTimeOffset now)
    {
        if (task.Run is not null || IsWaitedForToComplete(state, task))
            return EndTask(task, TaskState.Complete, now);

        var health = HasCheck(state.FindRevision(task.ServiceId, task.Revision)?.Container)
            ? TaskHealth.Healthy
            : TaskHealth.None;
        return task.IsInService
            ? task
            : task with
            {
                Observed = task.Observed with
                {
                    State = TaskState.Running,
                    Health = health,
                    HasExited = false,
                    RestartRequestedAt = null,
                },
                InServiceSince = task.InServiceSince ?? now - SimulatedUptime,
            };
    }

    private static ServiceTask EndTask(ServiceTask task, TaskState end, DateTimeOffset now) =>
        task with
        {
            Observed = task.Observed with { State = end, ExitCode = 0 },
            EndedAt = now,
        };

    // Jobs that other services wait for must complete, or the plan would stop where the real deploy does not.
    private static bool IsWaitedForToComplete(Snapshot state, ServiceTask task) =>
        state.Find(task.ServiceId)?.Spec.Restart.Condition is RestartCondition.None or RestartCondition.OnFailure
        && state
            .GetServices(task.Stack)
            .Any(s =>
                s.Spec.DependsOn.Any(d =>
                    d.Service == task.Service && d.Condition == DependencyCondition.CompletedSuccessfully
                )
            );

    private static bool HasCheck(ContainerSpec? container) =>
        container is { Probes.Count: > 0 } || container?.HealthCheck is { Test: not ["NONE"] };
}
