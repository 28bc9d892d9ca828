using System.Text.RegularExpressions;

namespace Gantry.SystemTests.Clients;

/// <summary>
/// Realigns tables after their cells are normalized, because a longer age would shift every later column. Rows that
/// were already misaligned are left unchanged, so that the transcript shows the defect.
/// </summary>
internal static partial class SteadyTables
{
    private const string Gap = "   ";

    public static IEnumerable<string> Normalize(IReadOnlyList<string> lines, Func<string, string> clock)
    {
        for (var i = 0; i < lines.Count; i++)
        {
            if (!Header().IsMatch(lines[i]))
            {
                yield return clock(lines[i]);
                continue;
            }

            int[] starts = [.. HeaderName().Matches(lines[i]).Select(m => m.Index)];
            var rows = new List<string[]> { Cells(lines[i], starts) };
            while (i + 1 < lines.Count && IsRow(lines[i + 1], starts))
                rows.Add([.. Cells(lines[++i], starts).Select(clock)]);
            foreach (var row in PadColumns(rows))
                yield return row;
        }
    }

    private static bool IsRow(string line, int[] starts) =>
        line.Length > 0
        && starts
            .Skip(1)
            .All(s => line.Length < s || line[(s - Gap.Length)..Math.Min(s, line.Length)].Trim().Length == 0);

    private static string[] Cells(string line, int[] starts) =>
        [
            .. starts.Select(
                (start, i) =>
                    line.Length <= start
                        ? ""
                        : line[start..(i + 1 < starts.Length ? Math.Min(starts[i + 1], line.Length) : line.Length)]
                            .TrimEnd()
            ),
        ];

    private static IEnumerable<string> PadColumns(List<string[]> rows)
    {
        var widths = Enumerable.Range(0, rows[0].Length).Select(i => rows.Max(r => r[i].Length)).ToList();
        return rows.Select(row => string.Join(Gap, row.Select((cell, i) => cell.PadRight(widths[i]))).TrimEnd());
    }

    [GeneratedRegex(@"^[A-Z][A-Z %]*( {3,}[A-Z][A-Z %]*)+$")]
    private static partial Regex Header();

    [GeneratedRegex(@"[A-Z%]+( [A-Z%]+)*")]
    private static partial Regex HeaderName();
}
