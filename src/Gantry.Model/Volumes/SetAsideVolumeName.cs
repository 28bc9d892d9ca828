using System.Globalization;
using System.Text.RegularExpressions;

namespace Gantry.Model.Volumes;

/// <summary>The name under which a node keeps a stale copy that was in the way of a move or a restore. Pure.</summary>
public static partial class SetAsideVolumeName
{
    /// <summary>Returns, for example, <c>shop_data.stale-20261227-061000-123</c>.</summary>
    public static string Create(string volume, DateTimeOffset now) =>
        string.Create(CultureInfo.InvariantCulture, $"{volume}.stale-{now:yyyyMMdd-HHmmss-fff}");

    /// <summary>Returns the volume that this one is a copy of; null for any other name.</summary>
    public static string? FindOriginal(string name) =>
        SuffixRegex().Match(name) is { Success: true } suffix ? name[..suffix.Index] : null;

    /// <summary>Returns when the copy of this name was set aside, by the clock of its node.</summary>
    public static DateTimeOffset? FindTime(string name) =>
        DateTimeOffset.TryParseExact(
            SuffixRegex().Match(name).Value,
            "'.stale-'yyyyMMdd-HHmmss-fff",
            CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeUniversal,
            out var time
        )
            ? time
            : null;

    [GeneratedRegex(@"\.stale-\d{8}-\d{6}-\d{3}\z")]
    private static partial Regex SuffixRegex();
}
