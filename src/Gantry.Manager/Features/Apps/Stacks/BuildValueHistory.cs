using System.Text.Json;
using Gantry.Manager.Crypto;
using Gantry.Model.Api;
using Gantry.Model.Stacks;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>
/// Remembers the values of the variables that the builds of a stack have had, so that their logs stay masked. The log of a build
/// that was never released outlives both its job and the stored variable, and no revision has its values. Pure.
/// </summary>
internal static class BuildValueHistory
{
    /// <summary>Ends the name of the <see cref="StackEnvironment"/> that has the values. No stack can have such a name.</summary>
    private const string Suffix = "/builds";

    /// <summary>For the values that the newest build no longer has, together.</summary>
    private const int MaxReplacedLength = 64 << 10;

    public static string GetEnvironmentName(string stack) => stack + Suffix;

    public static void Add(Transaction tx, DataKeyCipher cipher, string stack, IEnumerable<string> values)
    {
        var name = GetEnvironmentName(stack);
        var before = cipher
            .OpenVariables(tx.State, name)
            .OrderBy(entry => entry.Key, StringComparer.Ordinal)
            .Select(entry => entry.Value)
            .ToList();
        var after = values.Distinct().Order(StringComparer.Ordinal).ToList();
        var length = 0;
        foreach (var replaced in before.Except(after).ToList())
        {
            if (length + replaced.Length > MaxReplacedLength)
                continue;
            length += replaced.Length;
            after.Add(replaced);
        }

        if (after.SequenceEqual(before))
            return;

        // The keys only keep the order: newest first.
        var entries = after.Index().ToDictionary(entry => $"{entry.Index:D6}", entry => entry.Item);
        var plain = JsonSerializer.SerializeToUtf8Bytes(
            entries,
            ApiJsonContext.Default.IReadOnlyDictionaryStringString
        );
        tx.Put(new StackEnvironment(name, cipher.Seal(plain), Version: 0));
    }

    /// <summary>Lists those whose stack was removed. The API serves none of its logs any more.</summary>
    public static IEnumerable<StackEnvironment> ListOrphans(Snapshot state) =>
        state
            .GetAll<StackEnvironment>()
            .Where(stored =>
                stored.Stack.EndsWith(Suffix, StringComparison.Ordinal)
                && state.FindStack(stored.Stack[..^Suffix.Length]) is null
            );
}
