using Gantry.Model.Secrets;
using Gantry.Model.Sources;
using Gantry.Model.Stacks;
using Gantry.Store;

namespace Gantry.Manager.Changes;

/// <summary>What changes of other features do to the git source of a stack.</summary>
internal static class SourceChangeExtensions
{
    private const int MaxPreviewStatuses = 100;

    /// <summary>Pauses the source of a stack, if it has one that is not paused.</summary>
    /// <param name="cause">Follows the actor's name, for example <c>rolled the stack back</c>.</param>
    /// <returns>The warnings for the actor.</returns>
    public static IReadOnlyList<string> PauseSource(this ChangeContext context, string stack, string cause)
    {
        if (context.Tx.State.FindByName<GitSource>(stack) is not { IsPaused: false } source)
            return [];
        var reason = $"New commits are not deployed to stack {stack}, because {context.Actor} {cause}.";
        context.Tx.Put(source.SetPaused(true, context.Now, new(reason, context.Now)));
        context.RecordEvent(SourceEventType.Paused, reason, stack);
        return [$"{reason} To follow the repository again: gantry source resume {stack}"];
    }

    /// <summary>Makes the sources try their refused commits again, if the new value of a secret or config may be what they lacked.</summary>
    public static void RereadRefusedSources(this ChangeContext context, StoredSecretVersion secret)
    {
        // An external secret belongs to no stack, and only the refusal tells who needs it.
        var refused = context
            .Tx.State.GetAll<GitSource>()
            .Where(source =>
                source.Refusal is { } refusal
                && (source.Stack == secret.Stack || refusal.Message.Contains(secret.Name, StringComparison.Ordinal))
            )
            .ToList();
        foreach (var source in refused)
            context.Tx.Put(source.RequestReread(context.Now));
    }

    /// <summary>Removes the source of a stack. The parent of a preview takes over the commits that are still shown as pending.</summary>
    public static void RemoveSource(this Transaction tx, Stack stack)
    {
        if (tx.State.FindByName<GitSource>(stack.Name) is not { } source)
            return;
        tx.Remove(source);
        if (stack.Preview is null || source.Reporting?.PendingCommits is not [_, ..] pending)
            return;
        if (tx.State.FindByName<GitSource>(stack.Preview.Parent) is not { Reporting: { } reporting } parent)
            return;

        var added = pending.Select(commit => new CommitStatus(commit, CommitOutcome.Removed) { Preview = stack.Name });
        var statuses = (reporting.PreviewStatuses ?? []).Union(added).TakeLast(MaxPreviewStatuses);
        tx.Put(parent with { Reporting = reporting with { PreviewStatuses = [.. statuses] } });
    }
}
