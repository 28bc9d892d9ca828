using Gantry.Model.Nodes;
using Gantry.Model.Tasks;
using Gantry.Model.Threading;
using Gantry.Store;

namespace Gantry.Orchestration.Queries;

/// <summary>
/// Tracks how often a node was lost. A flapping node waits longer for new tasks after each loss, so that they do not
/// have to move every time. Pure.
/// </summary>
internal static class NodeLossTracker
{
    /// <summary>Losses further apart than this are treated as unrelated.</summary>
    private static readonly TimeSpan LossWindow = TimeSpan.FromMinutes(5);

    private static readonly Backoff Probation = new(TimeSpan.FromSeconds(10), TimeSpan.FromSeconds(320));

    /// <returns>The task's node, if it is not reporting on the task; null when the task has ended.</returns>
    public static Node? FindUnreachableNode(Snapshot state, ServiceTask task) =>
        task is { HasEnded: false, NodeId: { } id }
        && state.Find(id) is { } node
        && node.State is NodeState.Suspected or NodeState.Down or NodeState.EngineDown or NodeState.Incompatible
            ? node
            : null;

    public static Node MarkDown(Node node, DateTimeOffset now) =>
        node with
        {
            State = NodeState.Down,
            StateSince = now,
            Problem = "unreachable: its tasks are replaced on other nodes",
            Losses = [.. GetRecentLosses(node, now), now],
            SettledAt = null,
            IsHeldBack = false,
        };

    /// <param name="node">The node in its new state.</param>
    public static Node MarkReturned(Node node, DateTimeOffset now)
    {
        var losses = GetRecentLosses(node, now);
        if (losses.Count < 2)
            return node;
        var settles = now + Probation.GetDelay(losses.Count - 2);
        return node with
        {
            SettledAt = settles,
            Problem =
                $"became unreachable {losses.Count} times in {LossWindow.TotalMinutes:0} minutes: no new tasks until {settles:HH:mm:ss} UTC",
        };
    }

    /// <summary>
    /// Whether a flapping node has now been stable for long enough. A time further in the future than possible was
    /// stored before the clock was set back, and is ignored.
    /// </summary>
    public static bool HasSettled(Node node, DateTimeOffset now) =>
        node.SettledAt <= now || node.SettledAt > now + Probation.Max;

    private static List<DateTimeOffset> GetRecentLosses(Node node, DateTimeOffset now) =>
        [.. node.Losses.Where(l => now - l < LossWindow && l <= now)];
}
