using Gantry.Manager.Changes;
using Gantry.Manager.State;
using Gantry.Model.Stacks;

namespace Gantry.Manager.Features.Stacks;

/// <summary>A redeploy often comes from a webhook or a pipeline, so it must change nothing but images. Pure.</summary>
internal static class RedeployRules
{
    /// <param name="read">The stack as it was when its files were read.</param>
    /// <returns>Null if the files may be deployed again.</returns>
    public static StackChangeOutcome? FindRefusal(Snapshot state, Stack read)
    {
        var name = read.Name;
        if (IsReplaced(state, read))
            return new StackChangeOutcome.Conflict($"Stack '{name}' was changed during the redeploy. Try again.");
        var stack = state.FindStack(name)!;
        if (stack.IsStopped)
            return new StackChangeOutcome.Rejected(
                $"Stack '{name}' is stopped. Start it with 'gantry stack start {name}', and then redeploy it."
            );

        // The files of a generated stack follow its changes.
        return
            !stack.Origin.IsGenerated
            && (
                FailedReleaseQueries.HasUndoneFiles(state, stack)
                || FailedReleaseQueries.HasChangedServices(state, stack)
            )
            ? new StackChangeOutcome.Rejected(
                $"Stack '{name}' differs from its files, after a rollback or a change by hand. A redeploy would undo that. Deploy the files that you want first: gantry deploy {name}"
            )
            : null;
    }

    /// <summary>Whether the stack was deployed or removed since it was read.</summary>
    public static bool IsReplaced(Snapshot state, Stack read) =>
        state.FindStack(read.Name) is not { IsRemoved: false } stack
        || (stack.Revision, stack.CreatedAt) != (read.Revision, read.CreatedAt);
}
