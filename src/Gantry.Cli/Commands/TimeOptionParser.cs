using System.Globalization;
using Gantry.Cli.Output;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands;

/// <summary>
/// Parses durations (<c>90s</c>, <c>1h30m</c>, <c>2d</c>) and points in time: a duration ago, RFC 3339, or unix
/// seconds.
/// </summary>
internal static class TimeOptionParser
{
    /// <exception cref="CliException">The text is not a duration; the message names the option.</exception>
    public static TimeSpan Parse(string option, string text) =>
        DurationParser.Parse(text) is { } span
            ? span
            : throw CliException.CreateUsageError($"{option} {text}: must be a duration such as 90s, 10m or 1h30m.");

    /// <returns>RFC 3339 in UTC, as the API expects; null for null.</returns>
    public static string? ParsePointInTime(string option, string? text, DateTimeOffset now)
    {
        const string form = "yyyy-MM-ddTHH:mm:ss.fffffffZ";
        if (text is null)
            return null;
        if (DurationParser.Parse(text) is { } ago)
            return (now - ago).UtcDateTime.ToString(form, CultureInfo.InvariantCulture);
        if (
            double.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var unix)
            && unix < 1e11
        )
            return DateTimeOffset.UnixEpoch.AddSeconds(unix).UtcDateTime.ToString(form, CultureInfo.InvariantCulture);
        const DateTimeStyles styles = DateTimeStyles.AssumeLocal | DateTimeStyles.AdjustToUniversal;
        return DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, styles, out var timestamp)
            ? timestamp.UtcDateTime.ToString(form, CultureInfo.InvariantCulture)
            : throw CliException.CreateUsageError(
                $"{option} {text}: must be an age such as 10m (ten minutes ago) or a time such as 2026-01-31T12:00:00Z."
            );
    }
}
