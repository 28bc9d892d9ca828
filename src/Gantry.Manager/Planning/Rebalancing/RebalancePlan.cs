using System.Globalization;
using Gantry.Manager.Reconcile;
using Gantry.Manager.Schedule;
using Gantry.Manager.Schedule.Scoring;
using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Settings;
using Gantry.Model.Tasks;

namespace Gantry.Manager.Planning.Rebalancing;

/// <summary>
/// Selects the few running tasks that would gain most from moving to another node. Pure. Never moves tasks that have
/// data on their node or are bound to it, nor tasks of services that are not fully running or use another strategy than
/// spread: binpack wants its tasks together, and round robin and E-PVM have no balance to restore.
/// </summary>
/// <param name="UnderWay">Unfinished moves of earlier plans: they count towards the budget.</param>
internal sealed record RebalancePlan(IReadOnlyList<PlannedMove> UnderWay, IReadOnlyList<PlannedMove> Moves)
{
    /// <summary>Checking all nodes for a task takes a while; the remaining tasks are checked in the next plan.</summary>
    private const int MostLookedAt = 200;

    private static readonly CommitSizeLimits NoLimits = new(int.MaxValue, Bytes: null);

    /// <param name="most">Maximum concurrent moves in total.</param>
    /// <param name="perService">Maximum concurrent moves of one service.</param>
    public static RebalancePlan For(Snapshot state, int most, int perService, DateTimeOffset now)
    {
        var underWay = state.Tasks.Where(t => t is { IsLive: true, Move: not null }).Select(t => UnderWayOf(state, t)).OfType<PlannedMove>().ToList();
        var moves = new List<PlannedMove>();

        // Each move is applied to a copy, so that the next one takes it into account.
        var copy = new Transaction(state, NoLimits, static () => { });
        foreach (var move in underWay)
            copy.Put(move.Task with { NodeId = move.To.Id, Move = null });
        while (underWay.Count + moves.Count < most && Best(copy.State, state, Full(underWay.Concat(moves), perService), now) is { } best)
        {
            moves.Add(best);
            copy.Put(best.Task with { NodeId = best.To.Id });
        }

        return new RebalancePlan(underWay, moves);
    }

    private static HashSet<ServiceId> Full(IEnumerable<PlannedMove> moves, int perService) =>
        [.. moves.CountBy(m => m.Task.ServiceId).Where(of => of.Value >= perService).Select(of => of.Key)];

    private static PlannedMove? UnderWayOf(Snapshot state, ServiceTask task) =>
        task is { NodeId: { } from, Move.To: { } to } && state.Find(from) is { } source && state.Find(to) is { } target
            ? new PlannedMove(task, source, target, default, "it was already scheduled to move")
            : null;

    /// <param name="before">The state without the planned moves: a task already moved in the copy is not moved again.</param>
    private static PlannedMove? Best(Snapshot state, Snapshot before, HashSet<ServiceId> full, DateTimeOffset now) =>
        Candidates(state, before, full).Take(MostLookedAt)
            .Select(task => MoveOf(state, task, now)).OfType<PlannedMove>()
            .OrderBy(m => m.Gain).ThenBy(m => m.Task.Name, StringComparer.Ordinal).ThenBy(m => m.Task.Id)
            .FirstOrDefault();

    /// <summary>
    /// One task per service and node, because those on one node are interchangeable: the highest slot, as when scaling
    /// down.
    /// </summary>
    private static IEnumerable<ServiceTask> Candidates(Snapshot state, Snapshot before, HashSet<ServiceId> full) =>
        from service in state.Services
        where !full.Contains(service.Id) && MayMove(state, service)
        orderby service.FullName
        from onNode in state.TasksOf(service.Id).Where(t => t.IsLive && before.Find(t.Id)?.NodeId == t.NodeId).GroupBy(t => t.NodeId)
        where onNode.Key is { } node && state.Find(node) is { IsSteady: true, Availability: NodeAvailability.Active }
        select onNode.MaxBy(t => t.Slot);

    private static bool MayMove(Snapshot state, Service service) =>
        service is { IsRemoved: false, IsStopped: false, IsHalted: false, WantedReplicas: > 0, Spec.Mode: ServiceMode.Replicated }
        && service.Spec.Restart.Condition != RestartCondition.None
        && service.Spec.NodeLoss is not { Keeps: true }
        && (service.Spec.Placement.Strategy ?? state.Settings.Scheduling) == SchedulingStrategy.Spread
        && !KeepsData(state, service.Container)
        && service.ImageVolumePaths.Count == 0
        && IsWhole(state, service);

    private static bool KeepsData(Snapshot state, ContainerSpec container) => container.Mounts.Any(mount => mount.Type switch
    {
        MountType.Tmpfs or MountType.Image => false,
        MountType.Volume => mount.Source is null || state.FindVolume(mount.Source) is not { } known || known.Spec.IsLocal,
        MountType.Bind => !mount.ReadOnly,
        MountType.Unrecognized => true,
        _ => throw new ArgumentOutOfRangeException(nameof(container), mount.Type, "No such mount."),
    });

    /// <summary>Every slot has one task in service, of the newest revision, and nothing else is in progress.</summary>
    private static bool IsWhole(Snapshot state, Service service)
    {
        var live = state.TasksOf(service.Id).Where(t => !t.IsOver).ToList();
        return live.Count == service.WantedReplicas
            && live.TrueForAll(t => t.IsInService && t.Revision == service.Revision)
            && !DisruptionBudget.SlotsOut(state, service).Any();
    }

    private static PlannedMove? MoveOf(Snapshot state, ServiceTask task, DateTimeOffset now)
    {
        if (PendingTaskScheduler.Survey(state, task, now) is not { Scores: var scores } || scores.FirstOrDefault(s => s.NodeId == task.NodeId) is not { } here)
            return null;
        var there = scores[0];
        if (there.NodeId == here.NodeId || TaskMoveEvaluator.Of(here, there, $"{task.Stack}_{task.Service}") is not var (gain, why))
            return null;
        return state.Find(here.NodeId) is { } from && state.Find(there.NodeId) is { } to ? new PlannedMove(task, from, to, gain, why) : null;
    }
}

/// <summary>
/// Decides whether a task would be better off on another node by enough. The gain must outweigh the cost of a move (a
/// stop, a start, a cold cache), and the next check must not reverse it. Both scores are computed without the task on
/// the node.
/// </summary>
internal static class TaskMoveEvaluator
{
    /// <summary>Share of a node's capacity.</summary>
    private const double LeastShare = 0.1;

    private const int LeastTasks = 2;

    /// <returns>Null when the task should stay where it is.</returns>
    public static (MoveGain Gain, string Why)? Of(NodeScore here, NodeScore there, string service)
    {
        if (there.IsTroubled || there.RecentFailures > here.RecentFailures)
            return null;
        if (here.Branches.Zip(there.Branches).FirstOrDefault(level => level.First.Tasks != level.Second.Tasks) is ({ } mine, { } other))
            return BySpread(mine, other, service);
        if (here.Wished != there.Wished)
            return ByWish(here, there);
        return here.ServiceTasks == there.ServiceTasks ? ByLoad(here, there)
            : here.ServiceTasks > there.ServiceTasks ? (new MoveGain(2, here.ServiceTasks - there.ServiceTasks), $"{here.Node} has {here.ServiceTasks + 1} of {service}, {there.Node} {there.ServiceTasks}")
            : null;
    }

    private static (MoveGain, string)? BySpread(SpreadGroupTaskCount here, SpreadGroupTaskCount there, string service) => here.Tasks > there.Tasks
        ? (new MoveGain(0, here.Tasks - there.Tasks), $"{here.Property} '{here.Value}' has {here.Tasks + 1} of {service}, '{there.Value}' {there.Tasks}")
        : null;

    private static (MoveGain, string)? ByWish(NodeScore here, NodeScore there) => here.Wished is { } mine && there.Wished is { } other && other > mine
        ? (new MoveGain(1, other - mine), $"{there.Node} has the preference weight {other}, {here.Node} {mine}")
        : null;

    private static (MoveGain, string)? ByLoad(NodeScore here, NodeScore there)
    {
        var share = here.HeldShareAfter - there.HeldShareAfter;
        if (share >= LeastShare)
            return (new MoveGain(3, share), string.Create(CultureInfo.InvariantCulture, $"{here.HeldShareAfter:0%} of {here.Node} is reserved, and only {there.HeldShareAfter:0%} of {there.Node} would be after the move"));
        var tasks = here.Tasks - there.Tasks;
        return tasks >= LeastTasks && share > -LeastShare
            ? (new MoveGain(4, tasks), $"{here.Node} runs {here.Tasks + 1} tasks, {there.Node} {there.Tasks}")
            : null;
    }
}

/// <summary>The gain of a move: compared by rank first (the lowest matters most), then by size.</summary>
/// <param name="Rank">
/// 0: spread over the properties that the file names; 1: its preferences; 2: the service's own spread; 3: reserved
/// share; 4: tasks.
/// </param>
internal readonly record struct MoveGain(int Rank, double Size) : IComparable<MoveGain>
{
    /// <summary>Sorts greater gains first.</summary>
    public int CompareTo(MoveGain other) => Rank != other.Rank ? Rank.CompareTo(other.Rank) : other.Size.CompareTo(Size);
}

/// <param name="Why">What is better on the target node, in numbers.</param>
internal sealed record PlannedMove(ServiceTask Task, Node From, Node To, MoveGain Gain, string Why);

/// <summary>Marks the tasks that are to move; reconcile rounds do the rest.</summary>
internal static class Rebalancer
{
    /// <summary>
    /// Minimum time between two automatic plans, and after a node joined or was lost: the effect of earlier moves must
    /// be visible first.
    /// </summary>
    private static readonly TimeSpan Calm = TimeSpan.FromMinutes(1);

    /// <param name="actor">Null for an automatic plan.</param>
    public static void Put(Transaction tx, RebalancePlan plan, Actor? actor, DateTimeOffset now)
    {
        foreach (var move in plan.Moves)
        {
            tx.Put(move.Task with { Move = new TaskMove(move.To.Id, now) });
            tx.AddEvent(new ClusterEvent(now, EventType.TaskMoving, $"{move.Task.Name} moves from node {move.From.Name} to {move.To.Name}: {move.Why}.")
            {
                Stack = move.Task.Stack,
                Service = move.Task.Service,
                TaskId = move.Task.Id,
                NodeId = move.From.Id,
                Actor = actor?.Name,
                Address = actor?.Address,
            });
        }
    }

    /// <summary>
    /// Plans moves if automatic rebalancing is on and the cluster is stable. Repeating it within a minute changes
    /// nothing.
    /// </summary>
    public static void PutWhenCalm(Transaction tx, DateTimeOffset now)
    {
        var state = tx.State;
        if (state.Settings.Rebalance != RebalanceMode.Auto || state.Nodes.Any(n => IsRecent(n.StateSince)) || state.Tasks.Any(t => IsRecent(t.Move?.Since)))
            return;
        Put(tx, RebalancePlan.For(state, RebalanceRequest.DefaultMoves, RebalanceRequest.DefaultPerService, now), actor: null, now);

        bool IsRecent(DateTimeOffset? at) => at is { } known && now - known < Calm;
    }
}
