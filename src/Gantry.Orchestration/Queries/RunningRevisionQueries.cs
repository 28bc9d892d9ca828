using Gantry.Model.Stacks;
using Gantry.Store;

namespace Gantry.Orchestration.Queries;

/// <summary>Tells which revision of a stack runs. See decision 0098.</summary>
internal static class RunningRevisionQueries
{
    /// <summary>Returns the newest revision or, if its release was rolled back, the one that the stack has returned to.</summary>
    /// <returns>Null if the stack is not deployed.</returns>
    public static StackRevision? FindRunningRevision(this Snapshot state, string name)
    {
        if (state.FindStack(name) is not { IsRemoved: false } stack)
            return null;
        var previous = stack.IsRolledBack() ? stack.GetRevisionBeforeRelease() : stack.Revision;
        return state.FindStackRevision(name, previous) ?? state.FindNewestRevision(name);
    }

    /// <summary>Whether the release of the newest revision has failed, and is undone.</summary>
    public static bool IsRolledBack(this Stack stack) =>
        stack.Release is { Failure: not null } release && release.Revision == stack.Revision;

    public static int GetRevisionBeforeRelease(this Stack stack) =>
        stack.Release?.PreviousRevision ?? stack.LastWorkingRevision ?? stack.AppliedRevision;
}
