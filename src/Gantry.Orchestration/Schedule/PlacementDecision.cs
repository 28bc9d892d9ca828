using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Orchestration.Schedule.Scoring;

namespace Gantry.Orchestration.Schedule;

/// <summary>The node that a task is assigned to, or why there is none.</summary>
internal abstract record PlacementDecision
{
    private PlacementDecision(PendingTask slot) => Slot = slot;

    public PendingTask Slot { get; init; }

    /// <param name="Scores">
    /// The winner, then the runners-up, best first. Empty unless the request asks for them.
    /// </param>
    internal sealed record Scheduled(PendingTask Slot, NodeId Node, IReadOnlyList<NodeScore> Scores)
        : PlacementDecision(Slot);

    /// <param name="Summary">One sentence for the task's message.</param>
    /// <param name="Refusals">Every filter that rejects a node, node by node, the closest to fitting first.</param>
    /// <param name="SuggestedChange">Null when the cluster has no node.</param>
    internal sealed record Unschedulable(
        PendingTask Slot,
        string Summary,
        IReadOnlyList<PlacementRejection> Refusals,
        SuggestedPlacementFix? SuggestedChange
    ) : PlacementDecision(Slot);
}

/// <summary>The scheduler's decisions for one placement request.</summary>
/// <param name="Decisions">One decision per slot, in the request's order.</param>
/// <param name="RoundRobinCursor">
/// Where the service's next request continues; unchanged unless the strategy is round robin.
/// </param>
internal sealed record PlacementResult(IReadOnlyList<PlacementDecision> Decisions, string? RoundRobinCursor);

/// <summary>The smallest change that would let the task fit on some node.</summary>
/// <param name="Text">The suggestion, for example <c>reserve at most 300 MiB of memory, then it fits on n1</c>.</param>
internal sealed record SuggestedPlacementFix(NodeId NodeId, string Node, string Text);

/// <summary>How all nodes rate for one slot, whichever of them it is assigned to.</summary>
/// <param name="Scores">The scores of the nodes that fit, best first.</param>
/// <param name="Refusals">Every filter that rejects one of the other nodes, sorted by name.</param>
internal sealed record NodeRanking(
    IReadOnlyList<NodeScore> Scores,
    IReadOnlyList<PlacementRejection> Refusals,
    SchedulingStrategy Strategy
);
