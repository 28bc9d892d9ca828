using System.Text.RegularExpressions;

namespace Gantry.SystemTests.Clients;

/// <summary>
/// Normalizes progress output, whose number and order of lines depend on timing. Keeps only the last line of each
/// service, without intermediate progress.
/// </summary>
internal static partial class SteadyProgress
{
    public static IReadOnlyList<string> Normalize(string printed)
    {
        var lines = new List<string>();
        var progress = new List<Match>();
        foreach (var line in printed.Split('\n'))
        {
            if (ProgressLine().Match(line) is { Success: true } match)
            {
                if (match.Groups["state"].Value is not ("stopping" or "stopped"))
                    progress.Add(match);
                continue;
            }

            Flush();
            lines.Add(line);
        }

        Flush();
        return lines;

        void Flush()
        {
            foreach (
                var service in progress
                    .GroupBy(m => m.Groups["service"].Value)
                    .OrderBy(g => g.Key, StringComparer.Ordinal)
            )
            {
                if (service.Last() is var last && !IsUnderWay(last))
                    lines.Add(last.Value);
            }

            progress.Clear();
        }
    }

    private static bool IsUnderWay(Match line) => line.Groups["state"].Value == "in progress";

    [GeneratedRegex(
        @"^\S+Z (?<service>[^\s:]+_[^\s:]+) (\d+/\d+ )?(?<state>in progress|done|failed|superseded|stopping|stopped)\b.*$"
    )]
    private static partial Regex ProgressLine();
}
