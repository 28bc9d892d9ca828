using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Store;

namespace Gantry.Orchestration.Reconcile.Rollouts;

/// <summary>Describes what a task that is assigned to a node but does not serve yet is doing.</summary>
internal static class TaskStartupStatusFormatter
{
    /// <summary>Most tasks are running by then, and a deployment that goes well needs no message.</summary>
    private static readonly TimeSpan TypicalStartupTime = TimeSpan.FromSeconds(5);

    /// <returns>
    /// The startup status. The text is stored whenever it changes, so it stays the same until the task's state does.
    /// Null when no task takes long.
    /// </returns>
    public static string? Format(ReconcileContext context, Service service, IEnumerable<ServiceTask> current)
    {
        // A task in state ready that may not start yet is waiting for its predecessor.
        var starting = current.FirstOrDefault(t =>
            t.IsLive
            && (
                t.State is TaskState.Assigned or TaskState.Preparing
                || t is { State: TaskState.Starting, Desired: DesiredTaskState.Running }
                || RolloutReconciler.AwaitsPort(context, t)
                || (t.IsInService && NewRouteCheck.IsWaiting(context, service))
            )
        );
        if (starting is not { NodeId: { } id } || context.Tx.State.Find(id) is not { } node)
            return null;
        var placed = starting.NotBefore is { } due && due > starting.CreatedAt ? due : starting.CreatedAt;
        if (placed + TypicalStartupTime > context.Now)
        {
            context.Schedule.Schedule(service.Stack, placed + TypicalStartupTime);
            return null;
        }

        return $"{starting.Name}: {DescribeActivity(context.Tx.State, service, starting, node)}";
    }

    private static string DescribeActivity(Snapshot state, Service service, ServiceTask task, Node node)
    {
        if (node.State != NodeState.Ready)
            return $"its node {node.Name} is unreachable";

        if (ClosedPortFormatter.Describe(task, service.FileSpec.Ingress) is { } closed)
            return closed;
        if (task.Observed.IsPortClosed)
            return "it does not listen on its published port yet";

        // The progress changes many times a second, and is shown by the task itself.
        if (task.Observed.PullingSince is { } since)
            return $"pulling {state.FindRevision(service.Id, task.Revision)?.Container.Image} on node {node.Name} since {since:HH:mm:ss} UTC";
        return $"{task.State.ToDisplayString()} on node {node.Name}{(task.Observed.Message is { Length: > 0 } message ? $": {message}" : "")}";
    }
}
