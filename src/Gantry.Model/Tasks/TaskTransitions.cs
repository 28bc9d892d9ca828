namespace Gantry.Model.Tasks;

/// <summary>
/// The table of allowed state transitions. Checked against the stored previous state, never against the proposed one.
/// </summary>
public static class TaskTransitions
{
    public static bool IsTerminal(this TaskState state) => state >= TaskState.Complete;

    /// <summary>
    /// States move forward by any number of steps, and from any live state to any final one. Final states never change.
    /// Staying in a state is allowed: the worker then reports a new message or health.
    /// </summary>
    public static bool CanTransition(TaskState from, TaskState to)
    {
        if (from == TaskState.Unrecognized || to == TaskState.Unrecognized)
            return false;
        return from == to || (!from.IsTerminal() && to > from);
    }

    public static bool CanTransition(DesiredTaskState from, DesiredTaskState to) =>
        from != DesiredTaskState.Unrecognized && to != DesiredTaskState.Unrecognized && to >= from;

    /// <summary>The state as shown to users.</summary>
    public static string ToDisplayString(this TaskState state) =>
        state switch
        {
            TaskState.New or TaskState.Pending => "pending",
            TaskState.Assigned or TaskState.Accepted or TaskState.Preparing => "preparing",
            TaskState.Ready => "ready",
            TaskState.Starting => "starting",
            TaskState.Running => "running",
            TaskState.Complete => "complete",
            TaskState.Shutdown => "shutdown",
            TaskState.Failed or TaskState.Rejected => "failed",
            TaskState.Orphaned => "orphaned",
            TaskState.Unrecognized => "unrecognized",
            _ => throw new ArgumentOutOfRangeException(nameof(state), state, "Unexpected task state."),
        };
}
