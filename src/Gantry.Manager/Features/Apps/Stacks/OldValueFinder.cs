using Gantry.Manager.Crypto;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>
/// Finds the stored variables that still contain a value which another one has just lost. An import stores <c>URL=pg://${PASSWORD}@db</c>
/// with the reference replaced. Pure.
/// </summary>
internal static class OldValueFinder
{
    /// <summary>Shorter values, such as <c>1</c> or <c>on</c>, occur in others by chance.</summary>
    private const int MinPartLength = 3;

    /// <summary>Unrelated variables often have the same short value, such as <c>false</c> or a port.</summary>
    private const int MinWholeLength = 6;

    /// <returns>One sentence for each changed variable whose old value remains. It quotes no value.</returns>
    public static IEnumerable<string> FindWarnings(
        IReadOnlyDictionary<string, string> before,
        IReadOnlyDictionary<string, string> after
    )
    {
        var kept = after.Where(variable => before.GetValueOrDefault(variable.Key) == variable.Value).ToList();
        foreach (var (name, old) in before.OrderBy(variable => variable.Key, StringComparer.Ordinal))
        {
            if (after.GetValueOrDefault(name, old) == old)
                continue;
            var holders = kept.Where(other => Contains(other.Value, old)).Select(other => other.Key).ToList();
            if (holders.Count > 0)
                yield return $"The old value of {name} is still in {string.Join(", ", holders.Order(StringComparer.Ordinal))}. Stored variables do not refer to each other, so set each one that must follow.";
        }
    }

    private static bool Contains(string value, string old) =>
        value == old ? old.Length >= MinWholeLength : old.Length >= MinPartLength && WholeWords.Contains(value, old);
}
