using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Reconcile;
using Gantry.Store;

namespace Gantry.Orchestration.Planning;

/// <summary>The tasks that a drain would not replace, by the same simulation as a plan. Pure.</summary>
/// <param name="Stopped">The full names of the services that run now, and would have no task in service.</param>
internal sealed record DrainOutcome(IReadOnlyList<UnreplacedTask> Unreplaced, IReadOnlyList<string> Stopped)
{
    /// <summary>The first task whose replacement would wait for another service, as a sentence; null if there is none.</summary>
    public string? DescribeWaitingReplacement() =>
        Unreplaced.FirstOrDefault(task => task.Obstacle == ReplacementObstacle.Prerequisite) is { } waiting
            ? $"The replacement of {waiting.Task.Name} would be {waiting.Reason}."
            : null;

    /// <param name="isForced">See <see cref="Node.IsDrainForced"/>.</param>
    public static DrainOutcome Simulate(Snapshot before, Node node, bool isForced, DateTimeOffset now)
    {
        var serving = before.GetTasksOnNode(node.Id).Where(task => task is { IsInService: true, Run: null }).ToList();
        if (serving.Count == 0)
            return new DrainOutcome([], []);

        var limits = new CommitSizeLimits(int.MaxValue, Bytes: null);
        var tx = new Transaction(before, limits, static () => { });
        tx.Put(node with { Availability = NodeAvailability.Drain, IsDrainForced = isForced });
        var failing = before
            .Services.Where(service => IsDown(before, service))
            .Select(service => service.Id)
            .ToHashSet();
        var after = ClusterConvergenceSimulator.Simulate(
            tx,
            limits,
            now,
            IdGenerator.CreateSeeded(int.MaxValue),
            failing
        );
        var unreplaced = serving
            .Where(task => task.Slot > 0)
            .Select(task => FindUnreplaced(after, task))
            .OfType<UnreplacedTask>()
            .OrderBy(task => task.Task.Name, StringComparer.Ordinal)
            .ToList();

        // The task of a global service has no slot, and no replacement.
        var stopped = serving
            .Where(task => task.Slot == 0)
            .Concat(unreplaced.Select(task => task.Task))
            .Where(task => !after.GetTasks(task.ServiceId).Any(other => other.IsInService))
            .Select(task => $"{task.Stack}_{task.Service}");
        return new DrainOutcome(unreplaced, [.. stopped.Distinct().Order(StringComparer.Ordinal)]);
    }

    // A plan assumes that everything starts. A drain must not count on a service that fails now.
    private static bool IsDown(Snapshot state, Service service)
    {
        if (service.Spec is not { Mode.IsJob: false, Restart.Condition: RestartCondition.Any })
            return false;
        return !state.GetTasks(service.Id).Any(task => task.IsInService || IsStartingWell(task));
    }

    private static bool IsStartingWell(ServiceTask task) =>
        task is { IsLive: true, HoldsResources: true, RestartsInARow: 0, HasFailed: false, Observed.HasExited: false };

    private static UnreplacedTask? FindUnreplaced(Snapshot after, ServiceTask task)
    {
        var live = after.GetTasks(task.ServiceId).Where(other => other.IsLive && other.Slot == task.Slot).ToList();
        var next = live.FindLast(other => other.NodeId != task.NodeId);
        if (next is null || next.IsInService || after.Find(task.ServiceId) is not { } service)
            return null;

        var stays = live.Exists(other => other.NodeId == task.NodeId);
        if (next.Observed.IsUnschedulable)
            return new UnreplacedTask(task, ReplacementObstacle.Placement, next.Observed.Message.TrimEnd('.'), stays);
        return ServiceStartPrerequisiteCheck.GetWaitReason(after, service) is { } reason
            ? new UnreplacedTask(task, ReplacementObstacle.Prerequisite, reason, stays)
            : null;
    }
}

/// <param name="Reason">For display.</param>
/// <param name="Stays">Whether it would keep running on the drained node, so that the drain does not end.</param>
internal sealed record UnreplacedTask(ServiceTask Task, ReplacementObstacle Obstacle, string Reason, bool Stays);
