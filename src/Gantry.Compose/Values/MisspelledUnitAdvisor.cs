using System.Text.RegularExpressions;
using Gantry.Model.Api;

namespace Gantry.Compose.Values;

/// <summary>Converts amounts with common but invalid units to compose's notation, for hints.</summary>
internal static partial class MisspelledUnitAdvisor
{
    private static readonly (string Beginning, string Unit)[] Durations =
    [
        ("ms", "ms"),
        ("mil", "ms"),
        ("us", "us"),
        ("mic", "us"),
        ("s", "s"),
        ("m", "m"),
        ("h", "h"),
        ("d", "d"),
        ("w", "w"),
    ];

    /// <returns>A hint with the likely duration; null if there is no good guess.</returns>
    public static string? SuggestDuration(string text) =>
        SuggestUnit(text, Durations) is { } suggestion && DurationParser.Parse(suggestion) is not null
            ? $"Did you mean {suggestion}?"
            : null;

    /// <returns>A hint with the likely size; null if there is no good guess.</returns>
    public static string? SuggestSize(string text) =>
        SuggestUnit(text, [("k", "k"), ("m", "m"), ("g", "g"), ("t", "t"), ("b", "b")]) is { } suggestion
        && ByteSizeParser.Parse(suggestion) is not null
            ? $"Did you mean {suggestion}?"
            : null;

    private static string? SuggestUnit(string text, (string Beginning, string Unit)[] units)
    {
        if (AmountRegex().Match(text) is not { Success: true } match)
            return null;
        var unit = units
            .FirstOrDefault(u => match.Groups["unit"].Value.StartsWith(u.Beginning, StringComparison.OrdinalIgnoreCase))
            .Unit;
        return unit is null ? null : match.Groups["number"].Value.Replace(',', '.') + unit;
    }

    // The pattern limits every length, because a longer text cannot be an amount.
    [GeneratedRegex(@"\A\s{0,9}(?<number>[0-9]{1,18}(?:[.,][0-9]{1,9})?)\s{0,9}(?<unit>[A-Za-z]{1,12})\.?\s{0,9}\z")]
    private static partial Regex AmountRegex();
}
