using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Reconcile;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Planning.Explaining;

/// <summary>Lists the tasks that still hold up the draining of a node, and why. Pure.</summary>
internal static class DrainBlockerFinder
{
    private const int MaxSlotsShown = 3;

    /// <summary>
    /// Lists first the tasks still on the node, then those that left it and cannot be placed; by name.
    /// </summary>
    public static IEnumerable<DrainBlockingTask> Find(Snapshot state, NodeId node)
    {
        var here = state.GetTasksOnNode(node).ToList();
        var gone = here.Where(t => t is { HasEnded: true, Slot: > 0 })
            .Select(t => (t.ServiceId, t.Slot))
            .Distinct()
            .Select(slot => FindDisplacedTask(state, node, slot.ServiceId, slot.Slot))
            .OfType<ServiceTask>();
        return here.Where(t => t.HoldsResources)
            .Concat(gone)
            .Select(t => Find(state, node, t.Id))
            .OfType<DrainBlockingTask>()
            .OrderBy(t => t.IsGone)
            .ThenBy(t => t.Task, StringComparer.Ordinal);
    }

    /// <returns>Null when the task is unrelated to the node, or already placed elsewhere.</returns>
    public static DrainBlockingTask? Find(Snapshot state, NodeId node, TaskId id)
    {
        if (state.Find(node) is not { } host || state.Find(id) is not { } task)
            return null;
        if (task.NodeId == node && task.HoldsResources)
            return DescribeTaskOnNode(state, host, task) with
            {
                IsStaying = host.Availability != NodeAvailability.Drain,
            };
        return FindDisplacedTask(state, node, task.ServiceId, task.Slot)?.Id == id
            ? new DrainBlockingTask(
                id,
                task.Name,
                task.State.ToDisplayString(),
                IsGone: true,
                HasNoPlace: true,
                $"it has stopped, but its replacement cannot be placed: {FormatMessage(task)}"
            )
            : null;
    }

    /// <summary>
    /// The task of a slot that left this node and for which no other node fits. A task that is only waiting for its
    /// back-off does not count.
    /// </summary>
    private static ServiceTask? FindDisplacedTask(Snapshot state, NodeId node, ServiceId service, int slot)
    {
        var tasks = state.GetTasks(service).Where(t => t.Slot == slot).ToList();
        return
            slot > 0 && tasks.LastOrDefault(t => t.NodeId is not null) is { HasEnded: true } last && last.NodeId == node
            ? tasks.FirstOrDefault(t => t.WantsNode && HasNoPlace(t))
            : null;
    }

    private static DrainBlockingTask DescribeTaskOnNode(Snapshot state, Node node, ServiceTask task)
    {
        var name = task.Slot > 0 ? task.Name : $"{task.Stack}_{task.Service}.{node.Name}";
        var (reason, hasNoPlace) = ExplainRemainingTask(state, node, task);
        return new DrainBlockingTask(task.Id, name, task.State.ToDisplayString(), IsGone: false, hasNoPlace, reason);
    }

    private static (string Why, bool HasNoPlace) ExplainRemainingTask(Snapshot state, Node node, ServiceTask task)
    {
        if (node.State is NodeState.Down or NodeState.Suspected or NodeState.Incompatible)
            return ("its node is unreachable, so it cannot be stopped", false);
        if (task.Desired >= DesiredTaskState.Shutdown)
            return ("it is stopping", false);
        if (node.Availability != NodeAvailability.Drain)
            return ("it stays, because its node is not draining", false);
        if (state.Find(task.ServiceId) is not { } service || task.Slot == 0)
            return ("it is about to be stopped", false);

        var successor = state
            .GetTasks(task.ServiceId)
            .LastOrDefault(t => t.Id != task.Id && t.Slot == task.Slot && t.IsLive && t.NodeId != node.Id);
        return successor is null
            ? ("its replacement is about to be created", false)
            : ExplainReplacement(state, service, task, successor);
    }

    private static (string Why, bool HasNoPlace) ExplainReplacement(
        Snapshot state,
        Service service,
        ServiceTask task,
        ServiceTask successor
    )
    {
        var waitReason = ServiceStartPrerequisiteCheck.GetWaitReason(state, service);

        // The list changes only with the state, so it leaves out the waits of a few seconds.
        var replacement = new SlotReplacement(state, service, CanStart: waitReason is null, DateTimeOffset.MaxValue);
        var obstacle = replacement.Decide(
            new SlotTasks(task.Slot, Node: null, [task, successor]),
            task,
            successor
        ) switch
        {
            ReplacementStep.Wait wait => wait.Why,
            ReplacementStep.GiveUp giveUp => giveUp.Why,
            _ => (ReplacementObstacle?)null,
        };
        var there = successor.NodeId is { } id ? state.Find(id)?.Name : null;
        var progress = SlotReplacement.StartsFirst(state, service, task, successor)
            ? "is receiving traffic"
            : "is ready";
        var text = obstacle switch
        {
            null => $"{progress}.{DescribeDisruptionWait(state, service)}",
            ReplacementObstacle.Placement =>
                $"cannot be placed: {FormatMessage(successor)}{DescribeDisruptionWait(state, service)}",
            ReplacementObstacle.Port => $"on {there} does not listen on its routed or published port yet",
            ReplacementObstacle.Prerequisite => $"on {there} is {waitReason}",
            ReplacementObstacle.Startup
            or ReplacementObstacle.Stability
            or ReplacementObstacle.Publication
            or ReplacementObstacle.Failure => $"on {there} is {DescribeStartup(successor)}",
            _ => throw new InvalidOperationException($"Unknown obstacle: {obstacle}."),
        };
        return ($"its replacement {text}", HasNoPlace(successor));
    }

    private static string DescribeStartup(ServiceTask task) =>
        task.State == TaskState.Running
            ? "running, but not healthy yet"
            : $"{task.State.ToDisplayString()}: {FormatMessage(task)}";

    private static string DescribeDisruptionWait(Snapshot state, Service service)
    {
        var missing = DisruptionBudget.GetUnavailableSlots(state, service).ToList();
        var total = QuorumGroup.Find(state, service).DefaultIfEmpty(service).Sum(member => member.WantedReplicas);
        var max = DisruptionBudget.GetMaxUnavailable(service);
        if (missing.Count < max)
            return "";
        var named = string.Join(", ", missing.Take(MaxSlotsShown)) + (missing.Count > MaxSlotsShown ? ", …" : "");
        return $" It keeps running: {missing.Count} of {total} {(missing.Count == 1 ? "is" : "are")} already unavailable ({named}), and at most {max} may be.";
    }

    private static bool HasNoPlace(ServiceTask task) => task.Observed.IsUnschedulable;

    private static string FormatMessage(ServiceTask task) => TaskExplainer.ToSentence(task.Observed.Message);
}
