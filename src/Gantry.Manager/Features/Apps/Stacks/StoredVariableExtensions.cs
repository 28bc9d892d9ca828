using System.Text.Json;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Sources;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>Reads and writes the variables in a <see cref="StackEnvironment"/>.</summary>
internal static class StoredVariableExtensions
{
    /// <returns>Empty if the stack has none.</returns>
    public static Dictionary<string, string> OpenVariables(this DataKeyCipher cipher, Snapshot state, string stack) =>
        state.GetEnvironment(stack).SealedVariables is [_, ..] ciphertext
            ? JsonSerializer
                .Deserialize(cipher.Open(ciphertext), ApiJsonContext.Default.IReadOnlyDictionaryStringString)!
                .ToDictionary()
            : [];

    /// <summary>Returns the variables for a deploy. One whose change has failed has the value of the running revision.</summary>
    /// <param name="tried">These have their new values all the same.</param>
    public static Dictionary<string, string> OpenAppliedVariables(
        this DataKeyCipher cipher,
        Snapshot state,
        string stack,
        IEnumerable<string>? tried = null
    )
    {
        var variables = cipher.OpenVariables(state, stack);
        if (
            state.GetEnvironment(stack).NotApplied is not { } names
            || state.FindRunningRevision(stack) is not { } running
        )
            return variables;
        var applied = cipher.OpenBundle(running).StoredVariables;
        foreach (var name in names.Except(tried ?? []))
        {
            if (applied?.GetValueOrDefault(name) is { } value)
                variables[name] = value;
            else
                variables.Remove(name);
        }

        return variables;
    }

    /// <inheritdoc cref="DeployInputs.NotApplied"/>
    public static Dictionary<string, string?>? OpenUnappliedVariables(
        this DataKeyCipher cipher,
        Snapshot state,
        string stack
    )
    {
        var variables = cipher.OpenVariables(state, stack);
        return state.GetEnvironment(stack).NotApplied?.ToDictionary(name => name, variables.GetValueOrDefault);
    }

    /// <summary>Records whether the next deploys use the stored values of these variables.</summary>
    public static void SetApplied(this Transaction tx, string stack, IEnumerable<string> names, bool isApplied)
    {
        var stored = tx.State.GetEnvironment(stack);
        var before = stored.NotApplied ?? [];
        var after = (isApplied ? before.Except(names) : before.Union(names)).ToList();
        if (after.Count != before.Count)
            tx.Put(stored with { NotApplied = after, Version = stored.Version + 1 });
    }

    /// <summary>Adds the variables that all previews of a stack share, and those that name this one.</summary>
    /// <param name="preview">Null adds none.</param>
    /// <param name="own">They take precedence over the shared ones.</param>
    public static Dictionary<string, string> AddPreviewVariables(
        this DataKeyCipher cipher,
        Snapshot state,
        StackPreview? preview,
        IReadOnlyDictionary<string, string>? own
    )
    {
        var variables = own?.ToDictionary() ?? [];
        if (preview is null)
            return variables;

        foreach (var (name, value) in cipher.OpenVariables(state, StackPreview.GetEnvironmentName(preview.Parent)))
            variables.TryAdd(name, value);
        variables[StackPreview.LabelVariable] = preview.Label;
        variables[StackPreview.HostVariable] = preview.GetHost();
        return variables;
    }

    public static StackEnvironment GetEnvironment(this Snapshot state, string stack) =>
        state.FindByName<StackEnvironment>(stack) ?? new(stack, [], Version: 0);

    /// <summary>Replaces the variables of a stack, and records the names of those that have changed.</summary>
    /// <param name="forPreviews">Replaces those that its previews share instead.</param>
    public static void StoreVariables(
        this ChangeContext context,
        DataKeyCipher cipher,
        string stack,
        IReadOnlyDictionary<string, string> variables,
        bool forPreviews = false
    )
    {
        var name = forPreviews ? StackPreview.GetEnvironmentName(stack) : stack;
        var changed = ListDifferences(cipher.OpenVariables(context.Tx.State, name), variables);
        if (changed is [])
            return;
        var stored = context.Tx.State.GetEnvironment(name);
        var plain = JsonSerializer.SerializeToUtf8Bytes(
            variables,
            ApiJsonContext.Default.IReadOnlyDictionaryStringString
        );
        context.Tx.Put(
            stored with
            {
                SealedVariables = variables.Count == 0 ? [] : cipher.Seal(plain),
                Version = stored.Version + 1,
            }
        );
        context.RecordEvent(
            EventType.StackVariablesChanged,
            $"{context.Actor} changed these variables of {(forPreviews ? "the previews of " : "")}stack {stack}: {string.Join(", ", changed)}.",
            stack
        );
    }

    /// <summary>Makes the previews of a stack deploy their commits again, after a change of what they share.</summary>
    public static void RereadPreviews(this ChangeContext context, string parent)
    {
        var state = context.Tx.State;
        foreach (
            var source in state
                .GetPreviews(parent)
                .Select(preview => state.FindByName<GitSource>(preview.Name))
                .OfType<GitSource>()
                .ToList()
        )
            context.Tx.Put(source.RequestRedeploy(context.Now));
    }

    /// <returns>The sorted names whose values differ, or that only one side has.</returns>
    public static List<string> ListDifferences(
        IReadOnlyDictionary<string, string> one,
        IReadOnlyDictionary<string, string> other
    ) =>
        [
            .. one
                .Keys.Union(other.Keys)
                .Where(name => one.GetValueOrDefault(name) != other.GetValueOrDefault(name))
                .Order(StringComparer.Ordinal),
        ];
}
