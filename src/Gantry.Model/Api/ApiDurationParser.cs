using System.Globalization;

namespace Gantry.Model.Api;

/// <summary>
/// Durations as people write them on the command line and in URLs: <c>90s</c>, <c>1h30m</c>, <c>2d</c>.
/// </summary>
public static class ApiDurationParser
{
    private static readonly TimeSpan MaxDuration = TimeSpan.FromDays(3650);

    /// <returns>False if it is not a duration, is negative, or exceeds ten years.</returns>
    public static bool TryParse(string text, out TimeSpan span)
    {
        span = TimeSpan.Zero;
        var rest = text.AsSpan();
        while (rest.Length > 0)
        {
            var digits = rest.IndexOfAnyExceptInRange('0', '9');
            if (digits <= 0 || digits > 9)
                return false;
            var unitLength = rest[digits..].StartsWith("ms") ? 2 : 1;
            if (ParseUnit(rest.Slice(digits, unitLength)) is not { } unit)
                return false;
            var amount = int.Parse(rest[..digits], CultureInfo.InvariantCulture);
            if (amount > (MaxDuration - span) / unit)
                return false;
            span += unit * amount;
            rest = rest[(digits + unitLength)..];
        }

        return text.Length > 0;
    }

    private static TimeSpan? ParseUnit(ReadOnlySpan<char> unit) =>
        unit switch
        {
            "ms" => TimeSpan.FromMilliseconds(1),
            "s" => TimeSpan.FromSeconds(1),
            "m" => TimeSpan.FromMinutes(1),
            "h" => TimeSpan.FromHours(1),
            "d" => TimeSpan.FromDays(1),
            "w" => TimeSpan.FromDays(7),
            _ => null,
        };
}
