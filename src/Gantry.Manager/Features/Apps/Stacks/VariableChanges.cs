using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Model.Api;
using Gantry.Model.Sources;
using Gantry.Model.Stacks;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>Stores a change of variables, in the transaction of its deploy or in its place. Pure. See decision 0098.</summary>
internal static class VariableChanges
{
    public static List<string> ListNames(ChangeVariablesRequest change) =>
        [.. (change.Set?.Keys ?? []).Union(change.Remove ?? [])];

    public static Dictionary<string, string> Apply(
        ChangeVariablesRequest change,
        IReadOnlyDictionary<string, string>? before
    )
    {
        var after = before?.ToDictionary() ?? [];
        foreach (var (name, value) in change.Set ?? new Dictionary<string, string>())
            after[name] = value;
        foreach (var name in change.Remove ?? [])
            after.Remove(name);
        return after;
    }

    /// <summary>A variable that is named counts as decided: it is no longer unapplied, and hides nothing by mistake.</summary>
    public static void Store(ChangeContext context, DataKeyCipher cipher, string stack, ChangeVariablesRequest change)
    {
        var (tx, names) = (context.Tx, ListNames(change));
        context.StoreVariables(cipher, stack, Apply(change, cipher.OpenVariables(tx.State, stack)));
        tx.SetApplied(stack, names, isApplied: true);
        if (
            tx.State.FindByName<GitSource>(stack)
            is { } source
                and ({ HiddenVariables: not null } or { VariableAttempt.Problem: not null })
        )
            tx.Put(source.DecideVariables(names));
    }

    /// <summary>Returns the source that would build the images of a revision again; null if its files are not from a commit.</summary>
    public static GitSource? FindBuilder(Snapshot state, StackRevision revision)
    {
        if (state.FindByName<GitSource>(revision.Stack) is not { IsPaused: false, Commit: not null } source)
            return null;
        var files = revision.GetFilesRevision();
        var isFromCommit =
            source.Revision == files
            || state.GetDeployments(revision.Stack).Any(d => d.ToRevision == files && d.Commit is not null);
        return isFromCommit ? source : null;
    }

    /// <summary>Leaves a stored change to the source of the stack, which builds first, and then releases its commit.</summary>
    public static StackChangeOutcome RequestBuild(
        ChangeContext context,
        DeployCause.VariableChange cause,
        IReadOnlyList<string> acceptedDangers
    )
    {
        var (tx, stack, names) = (context.Tx, cause.Base.Stack, ListNames(cause.Change));
        var source = tx.State.FindByName<GitSource>(stack)!;
        tx.SetApplied(stack, names, isApplied: false);
        tx.Put(source.AttemptVariables(names, cause.Base.GetFilesRevision(), acceptedDangers, context.Now));
        return new StackChangeOutcome.Unchanged(stack) { BuildingCommit = source.Commit!.Id };
    }
}
