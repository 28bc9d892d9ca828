using System.Text.Json;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Stacks;

namespace Gantry.Manager.Features.Stacks;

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

    public static StackEnvironment GetEnvironment(this Snapshot state, string stack) =>
        state.FindByName<StackEnvironment>(stack) ?? new(stack, [], Version: 0);

    /// <summary>Replaces the variables of a stack, and records the names of those that have changed.</summary>
    public static void StoreVariables(
        this ChangeContext context,
        DataKeyCipher cipher,
        string stack,
        IReadOnlyDictionary<string, string> variables
    )
    {
        var changed = ListDifferences(cipher.OpenVariables(context.Tx.State, stack), variables);
        if (changed is [])
            return;
        var stored = context.Tx.State.GetEnvironment(stack);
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
            $"{context.Actor} changed these variables of stack {stack}: {string.Join(", ", changed)}.",
            stack
        );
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
