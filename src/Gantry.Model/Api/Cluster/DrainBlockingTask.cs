using Gantry.Model.Ids;

namespace Gantry.Model.Api;

/// <summary>
/// Something that still holds up the draining of a node: a task on it, or the slot of a task that left it and cannot be
/// placed elsewhere.
/// </summary>
/// <param name="IsGone">It has left the node, and waits to be placed elsewhere.</param>
/// <param name="HasNoPlace">No node fits it, or its replacement.</param>
/// <param name="Why">One sentence for display: what it is waiting for.</param>
public sealed record DrainBlockingTask(TaskId Id, string Task, string State, bool IsGone, bool HasNoPlace, string Why)
{
    /// <summary>The node is not draining, so the task will not leave it.</summary>
    public bool IsStaying { get; init; }
}
