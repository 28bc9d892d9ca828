using Gantry.Model.Ids;

namespace Gantry.Orchestration.Schedule;

/// <summary>One task that needs a node.</summary>
/// <param name="Slot">1-based replica number; 0 for a global service.</param>
internal sealed record PendingTask(TaskId Task, int Slot)
{
    /// <summary>
    /// Chosen if it fits and this revision has not failed there too often; slots with a preferred node are placed
    /// first.
    /// </summary>
    public NodeId? Preferred { get; init; }

    /// <summary>Failures are no reason to leave the preferred node, because the slot has a host folder there.</summary>
    public bool HasDataOnPreferred { get; init; }

    /// <summary>If the preferred node has another replica, a better node without any is taken instead.</summary>
    public bool MaySpread { get; init; }

    /// <summary>The only acceptable node: for a global service's task.</summary>
    public NodeId? Only { get; init; }

    /// <summary>
    /// Tasks that will have ended before this one starts: the resources that they hold on their nodes count as free for
    /// it.
    /// </summary>
    public IReadOnlyList<PlacedTask> Replaces { get; init; } = [];
}
