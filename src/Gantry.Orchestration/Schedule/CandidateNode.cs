namespace Gantry.Orchestration.Schedule;

/// <summary>A node evaluated for one slot; a null slot replaces nothing.</summary>
/// <param name="Index">The node's ring position.</param>
/// <param name="ServiceTasks">
/// The service's task count on the node, excluding tasks that the slot's new task replaces.
/// </param>
internal readonly record struct CandidateNode(
    PreparedPlacementRequest Query,
    PendingTask? Slot,
    NodeAllocationState Load,
    int Index,
    FreedResources Vacated,
    int ServiceTasks,
    int Failures
)
{
    public ResourceAmount Free => Load.Capacity - Load.Held + Vacated.Amount;
}
