using Gantry.Manager.State;
using Gantry.Model.Sources;
using Gantry.Model.Stacks;

namespace Gantry.Manager.Changes;

/// <summary>What changes of other features do to the git source of a stack.</summary>
internal static class SourceChangeExtensions
{
    /// <summary>Records that the new revision of a stack only has other images, so that it is no change by hand.</summary>
    /// <param name="before">The stack before that revision.</param>
    public static void AdvanceSource(this Transaction tx, Stack before)
    {
        var next = before.Revision + 1;
        if (
            tx.State.FindByName<GitSource>(before.Name) is { } source
            && source.Revision == before.Revision
            && tx.Base.FindStack(before.Name)?.Revision == before.Revision
            && tx.State.FindStack(before.Name)?.Revision == next
        )
            tx.Put(source with { Revision = next });
    }

    /// <summary>Pauses the source of a stack, if it has one that is not paused.</summary>
    /// <param name="cause">Follows the actor's name, for example <c>rolled the stack back</c>.</param>
    /// <returns>The warnings for the actor.</returns>
    public static IReadOnlyList<string> PauseSource(this ChangeContext context, string stack, string cause)
    {
        if (context.Tx.State.FindByName<GitSource>(stack) is not { IsPaused: false } source)
            return [];
        var reason = $"New commits are not deployed to stack {stack}, because {context.Actor} {cause}.";
        context.Tx.Put(
            source with
            {
                IsPaused = true,
                PauseReason = new(reason, context.Now),
                UpdatedAt = context.Now,
            }
        );
        context.RecordEvent(SourceEventType.Paused, reason, stack);
        return [$"{reason} To follow the repository again: gantry source resume {stack}"];
    }
}
