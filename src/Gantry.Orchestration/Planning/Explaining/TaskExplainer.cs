using Gantry.Model.Api;
using Gantry.Model.Nodes;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Reconcile;
using Gantry.Orchestration.Reconcile.Restarts;
using Gantry.Orchestration.Schedule;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Planning.Explaining;

/// <summary>Explains the state of a task. Pure; the caller adds its last log lines.</summary>
internal static class TaskExplainer
{
    // Every server is also a node: there is none only until its worker has connected.
    private const string NoNode = "The server's own worker has not connected yet. Check it with: gantry doctor";

    public static Explanation Explain(Snapshot state, ServiceTask task, DateTimeOffset now)
    {
        if (task is { IsLive: true, State: < TaskState.Ready } && VolumeProblem.Find(state, task) is { } problem)
            return new Explanation(
                task.Name,
                state.FormatState(task),
                $"The task is waiting for its data. {problem.Reason}",
                TaskExplanationDetailCollector.Collect(state, task, now),
                [],
                [],
                problem.Fix
            );
        return BuildExplanation(state, task, now);
    }

    private static Explanation BuildExplanation(Snapshot state, ServiceTask task, DateTimeOffset now)
    {
        var (summary, fix) = ExplainState(state, task, now);
        var placement = task is { WantsNode: true, NotBefore: null }
            ? PendingTaskScheduler.Explain(state, task, now)
            : null;
        var unplaced = placement as PlacementDecision.Unschedulable;
        var ranking = task is { NodeId: not null, IsLive: true, Slot: > 0 }
            ? PendingTaskScheduler.RankNodes(state, task, now)
            : null;
        return new Explanation(
            task.Name,
            state.FormatState(task),
            unplaced is null ? summary : $"The task is waiting for a node: {unplaced.Summary}.",
            TaskExplanationDetailCollector.Collect(state, task, now),
            unplaced is not null ? ToNodeResults(unplaced.Refusals)
                : ranking is not null ? PlacementScoreExplainer.Explain(ranking, task)
                : [],
            [],
            unplaced is null ? fix : unplaced.SuggestedChange?.Text ?? NoNode
        );
    }

    internal static List<NodeFitResult> ToNodeResults(IEnumerable<PlacementRejection> rejections) =>
        [.. rejections.GroupBy(r => r.Node).Select(g => new NodeFitResult(g.Key, false, [.. g.Select(r => r.Reason)]))];

    private static (string Summary, string? Fix) ExplainState(Snapshot state, ServiceTask task, DateTimeOffset now)
    {
        if (task.HasEnded)
            return ExplainEnded(state, task);
        if (state.IsUnknown(task))
            return ExplainUnknown(state, task);
        if (task.NotBefore is { } due && due > now && task.State < TaskState.Assigned)
            return ExplainBackoff(state, task, due, now);
        if (task.Desired >= DesiredTaskState.Shutdown)
            return ExplainStopping(state, task);
        if (task.Desired == DesiredTaskState.Ready)
            return ExplainWaiting(state, task);
        if (task.State < TaskState.Assigned)
            return ("The task is waiting to be scheduled.", null);
        if (task.State < TaskState.Running)
            return ExplainStarting(state, task);
        return ExplainStarted(state, task);
    }

    private static (string, string?) ExplainStarted(Snapshot state, ServiceTask task)
    {
        if (task.Observed.HasExited)
            return (
                $"The container is not running: {ToSentence(task.Observed.Reason)}",
                TaskExitAdvisor.Suggest(state, task)
            );
        if (task.RestartVerdict is { Action: RestartAction.Wait })
            return (
                $"The task is unhealthy, but answers HTTP. It keeps its traffic while no replica is healthy, and is restarted after {RestartRequestReconciler.UnhealthyGracePeriod.TotalMinutes:0} minutes. {ToSentence(task.Observed.Reason)}",
                "Check the services that its health check depends on, such as a database."
            );
        return task.IsCrashLooping && state.FindPredecessor(task) is { } last
            ? (
                $"The task is running, but it was restarted {task.RestartsInARow} times in a row. The previous task ended: {ToSentence(last.Observed.Reason)}",
                TaskExitAdvisor.Suggest(state, last)
            )
            : ExplainRunning(state, task);
    }

    private static (string, string?) ExplainEnded(Snapshot state, ServiceTask task)
    {
        var next = DescribeSuccessor(state, task);
        return task.State is TaskState.Failed or TaskState.Rejected || task.Observed.FailedItsCheck
            ? ($"The task failed: {ToSentence(task.Observed.Reason)} {next}", TaskExitAdvisor.Suggest(state, task))
            : ($"The task ended: {ToSentence(task.Observed.Message)} {next}", null);
    }

    private static (string, string?) ExplainUnknown(Snapshot state, ServiceTask task)
    {
        if (NodeLossTracker.FindUnreachableNode(state, task) is not { } node)
            return (
                "Its node has not reported the task as running since the restore.",
                "Review and confirm the restore. See: gantry cluster status"
            );

        var hint = node.IsHeldBack
            ? $"If the machine is gone, have its tasks replaced: gantry node declare-lost {node.Name}"
            : $"Check the node: gantry node inspect {node.Name}";
        var problem =
            $"Node {node.Name} has been {FormatNodeState(node.State)} since {node.StateSince:HH:mm:ss} UTC: {ToSentence(node.Problem ?? "")}";
        if (
            task is { IsLost: false, Desired: <= DesiredTaskState.Running }
            && node.State is NodeState.Down or NodeState.EngineDown
            && state.Find(task.ServiceId) is { } service
            && LostTaskRetentionReason.Find(state, service, task) is { } retentionReason
        )
        {
            return (
                $"The last known state of the task is {task.State.ToDisplayString()}. It is waiting for node {node.Name}, which has been {FormatNodeState(node.State)} since {node.StateSince:HH:mm:ss} UTC. It is not replaced on another node, because {retentionReason.Why}.",
                node.IsManager ? hint : $"{hint}. If the node is gone for good: gantry node rm {node.Name}"
            );
        }

        var summary = task.IsLost
            ? $"The task was marked as lost at {task.LostAt:HH:mm:ss} UTC, but may still be running on its node. {problem} {DescribeSuccessor(state, task)}"
            : $"The last known state of the task is {task.State.ToDisplayString()}. {problem}";
        return (summary, hint);
    }

    private static string FormatNodeState(NodeState state) =>
        state switch
        {
            NodeState.Suspected => "unreachable",
            NodeState.Down => "down",
            NodeState.EngineDown => "without a working engine",
            NodeState.Incompatible => "running an unsupported version",
            NodeState.Ready or NodeState.Unknown or NodeState.Unrecognized => "unreachable",
            _ => throw new ArgumentOutOfRangeException(nameof(state), state, "No such state."),
        };

    private static string DescribeSuccessor(Snapshot state, ServiceTask task)
    {
        var successor = state
            .GetTasks(task.ServiceId)
            .LastOrDefault(t => t.IsLive && t.Slot == task.Slot && (t.Slot > 0 || t.NodeId == task.NodeId));
        return successor is null
            ? "The task has not been replaced."
            : $"Its replacement, task {successor.Id.Value.Shown}, is {successor.State.ToDisplayString()}.";
    }

    private static (string, string?) ExplainBackoff(
        Snapshot state,
        ServiceTask task,
        DateTimeOffset due,
        DateTimeOffset now
    )
    {
        var last = state.FindPredecessor(task);
        var reason = last is null
            ? "the previous task failed"
            : $"the previous task ended: {ToSentence(last.Observed.Reason)}";
        var wait = Math.Ceiling((due - now).TotalSeconds);
        return (
            $"The task restarts in {wait:0} s (restart {task.RestartCount} in a row), because {reason}",
            last is null ? null : TaskExitAdvisor.Suggest(state, last)
        );
    }

    private static (string, string?) ExplainStopping(Snapshot state, ServiceTask task) =>
        task.Observed.FailedItsCheck
            ? (
                $"{ToSentence(task.Observed.Reason)} The task is being stopped for this reason.",
                TaskExitAdvisor.Suggest(state, task)
            )
            : ("The task is being stopped.", null);

    private static (string, string?) ExplainWaiting(Snapshot state, ServiceTask task)
    {
        if (
            state.Find(task.ServiceId) is { } service
            && ServiceStartPrerequisiteCheck.FindBlocker(state, service) is { } blocker
        )
        {
            var isDependency = service.Spec.DependsOn.Any(dependency => dependency.Service == blocker.Service);
            return (
                $"The task is {blocker.Reason}.",
                isDependency ? $"To see why: gantry explain {task.Stack}_{blocker.Service}" : null
            );
        }

        var old = state
            .GetTasks(task.ServiceId)
            .FirstOrDefault(t => t.Id != task.Id && t.Slot == task.Slot && !t.HasEnded);
        return old is null
            ? ("The task is being prepared.", null)
            : (
                $"The task is waiting for the previous task {old.Id.Value.Shown} to end, so that they never run at the same time.",
                null
            );
    }

    private static (string, string?) ExplainStarting(Snapshot state, ServiceTask task)
    {
        var node = task.NodeId is { } id ? state.Find(id) : null;
        if (node is null)
            return ("The node of this task was removed.", null);
        if (node.State != NodeState.Ready)
            return ($"The task's node {node.Name} is unreachable.", "Check the node: gantry node ls");
        if (
            task is { State: TaskState.Ready, RunsSharedPreStart: null }
            && state
                .GetTasks(task.ServiceId)
                .FirstOrDefault(t => t is { RunsSharedPreStart: true, State: < TaskState.Running })
                is { } first
        )
        {
            return (
                $"The task is waiting for {first.Name} to finish pre_start.",
                $"To see its progress: gantry explain {first.Name}"
            );
        }

        if (task.Observed.PullingSince is { } since)
            return (
                $"Node {node.Name} has been pulling the image since {since:HH:mm:ss} UTC: {ToSentence(task.Observed.Message)}",
                ImagePullFailureAdvisor.Suggest(state, task, node)
            );
        return (
            $"Node {node.Name} accepted the task at {task.Observed.At:HH:mm:ss} UTC: {ToSentence(task.Observed.Message)}",
            null
        );
    }

    private static (string, string?) ExplainRunning(Snapshot state, ServiceTask task) =>
        task.Observed.Health switch
        {
            TaskHealth.Healthy => ("The task is running and healthy.", null),
            TaskHealth.None => ("The task is running; it has no health check.", null),
            TaskHealth.Starting => ExplainNotHealthyYet(state, task),
            TaskHealth.Unhealthy => (
                $"The task is unhealthy and about to be restarted. {ToSentence(task.Observed.Reason)}",
                HealthCheckAdvisor.Suggest(state, task)
            ),
            TaskHealth.Unrecognized => (
                "The task is running; this version of Gantry does not know its health state.",
                null
            ),
            _ => throw new ArgumentOutOfRangeException(nameof(task), task.Observed.Health, "No such health."),
        };

    private static (string, string?) ExplainNotHealthyYet(Snapshot state, ServiceTask task)
    {
        if (task.Observed.HealthSummary is { } message)
            return (
                $"The task is running, but its health check has not passed yet: {ToSentence(message)}",
                HealthCheckAdvisor.Suggest(state, task)
            );
        return state.FindPredecessor(task) is { } last && last.Observed.FailedItsCheck
            ? (
                $"The task is running, but its health check has not passed yet. The previous task ended: {ToSentence(last.Observed.Reason)}",
                HealthCheckAdvisor.Suggest(state, task)
            )
            : ("The task is running, but its health check has not passed yet.", null);
    }

    internal static string ToSentence(string message) =>
        message.Length == 0 ? "the reason is unknown." : message.TrimEnd('.') + ".";
}
