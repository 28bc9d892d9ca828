using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Schedule;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Planning.Rebalancing;

/// <summary>
/// Selects the few running tasks that would gain most from moving to another node. Pure. Never moves tasks that have
/// data on their node or are bound to it, nor tasks of services that are not fully running or use another strategy than
/// spread: binpack wants its tasks together, and round robin and E-PVM have no balance to restore.
/// </summary>
/// <param name="UnderWay">Unfinished moves of earlier plans: they count towards the budget.</param>
internal sealed record RebalancePlan(IReadOnlyList<PlannedMove> UnderWay, IReadOnlyList<PlannedMove> Moves)
{
    /// <summary>
    /// Checking all nodes for a task takes a while; the remaining tasks are checked in the next plan.
    /// </summary>
    private const int MaxCandidates = 200;

    private static readonly CommitSizeLimits NoLimits = new(int.MaxValue, Bytes: null);

    /// <param name="max">Maximum concurrent moves in total.</param>
    /// <param name="perService">Maximum concurrent moves of one service.</param>
    /// <param name="excluded">Services whose tasks stay.</param>
    public static RebalancePlan Create(
        Snapshot state,
        int max,
        int perService,
        DateTimeOffset now,
        IReadOnlyList<ServiceId>? excluded = null
    )
    {
        var underWay = state
            .Tasks.Where(t => t is { IsLive: true, Move: not null })
            .Select(t => FindMoveInProgress(state, t))
            .OfType<PlannedMove>()
            .ToList();
        var moves = new List<PlannedMove>();

        // Each move is applied to a copy, so that the next one takes it into account.
        var copy = new Transaction(state, NoLimits, static () => { });
        foreach (var move in underWay)
            copy.Put(move.Task with { NodeId = move.To.Id, Move = null });
        while (
            underWay.Count + moves.Count < max
            && FindBestMove(
                copy.State,
                state,
                [.. FindServicesAtLimit(underWay.Concat(moves), perService), .. excluded ?? []],
                now
            )
                is { } best
        )
        {
            moves.Add(best);
            copy.Put(best.Task with { NodeId = best.To.Id });
        }

        return new RebalancePlan(underWay, moves);
    }

    private static HashSet<ServiceId> FindServicesAtLimit(IEnumerable<PlannedMove> moves, int perService) =>
        [.. moves.CountBy(m => m.Task.ServiceId).Where(entry => entry.Value >= perService).Select(entry => entry.Key)];

    private static PlannedMove? FindMoveInProgress(Snapshot state, ServiceTask task) =>
        task is { NodeId: { } from, Move.To: { } to } && state.Find(from) is { } source && state.Find(to) is { } target
            ? new PlannedMove(task, source, target, default, "it was already scheduled to move")
            : null;

    /// <param name="before">
    /// The state without the planned moves: a task already moved in the copy is not moved again.
    /// </param>
    private static PlannedMove? FindBestMove(
        Snapshot state,
        Snapshot before,
        HashSet<ServiceId> full,
        DateTimeOffset now
    ) =>
        FindCandidates(state, before, full)
            .Take(MaxCandidates)
            .Select(task => PlanMove(state, task, now))
            .OfType<PlannedMove>()
            .OrderBy(m => m.Gain)
            .ThenBy(m => m.Task.Name, StringComparer.Ordinal)
            .ThenBy(m => m.Task.Id)
            .FirstOrDefault();

    /// <summary>
    /// A service's tasks on one node are interchangeable, so only the highest slot is a candidate, as when scaling
    /// down.
    /// </summary>
    private static IEnumerable<ServiceTask> FindCandidates(Snapshot state, Snapshot before, HashSet<ServiceId> full) =>
        from service in state.Services
        where !full.Contains(service.Id) && CanMove(state, service)
        orderby service.FullName
        from onNode in state
            .GetTasks(service.Id)
            .Where(t => t.IsLive && before.Find(t.Id)?.NodeId == t.NodeId)
            .GroupBy(t => t.NodeId)
        where onNode.Key is { } node && state.Find(node) is { IsSteady: true, Availability: NodeAvailability.Active }
        select onNode.MaxBy(t => t.Slot);

    public static bool CanMove(Snapshot state, Service service) =>
        service is { IsHalted: false, WantedReplicas: > 0 }
        && TaskMobility.CanSpread(state, service)
        && IsWhole(state, service);

    /// <summary>
    /// Whether every slot has one task in service, of the newest revision, and nothing else is in progress.
    /// </summary>
    private static bool IsWhole(Snapshot state, Service service)
    {
        var live = state.GetTasks(service.Id).Where(t => !t.IsOver).ToList();
        return live.Count == service.WantedReplicas
            && live.TrueForAll(t => t.IsInService && t.Revision == service.Revision)
            && !DisruptionBudget.GetUnavailableSlots(state, service).Any();
    }

    /// <returns>Null if no other node is better for the task.</returns>
    public static PlannedMove? PlanMove(Snapshot state, ServiceTask task, DateTimeOffset now)
    {
        if (
            PendingTaskScheduler.RankNodes(state, task, now) is not { Scores: var scores }
            || scores.FirstOrDefault(s => s.NodeId == task.NodeId) is not { } source
        )
            return null;
        var target = scores[0];
        if (
            target.NodeId == source.NodeId
            || TaskMoveEvaluator.Evaluate(source, target, $"{task.Stack}_{task.Service}") is not var (gain, reason)
        )
            return null;
        return state.Find(source.NodeId) is { } from && state.Find(target.NodeId) is { } to
            ? new PlannedMove(task, from, to, gain, reason)
            : null;
    }
}

/// <summary>A task move in a rebalance plan.</summary>
/// <param name="Why">What is better on the target node, in numbers.</param>
internal sealed record PlannedMove(ServiceTask Task, Node From, Node To, MoveGain Gain, string Why);
