using System.Text;
using Gantry.Model.Api;

namespace Gantry.Cli.Output;

/// <summary>
/// Formats a table with headers and three spaces between columns, as docker does. Lines are never wrapped, so that grep
/// works.
/// </summary>
internal sealed class TextTable(IReadOnlyList<string> headers)
{
    private const string Gap = "   ";

    private readonly List<IReadOnlyList<string>> _rows = [];

    public void Add(IReadOnlyList<string> cells) => _rows.Add([.. cells.Select(TerminalTextSanitizer.Sanitize)]);

    public IEnumerable<string> FormatLines()
    {
        var widths = MeasureWidths();
        yield return FormatLine(headers, widths);
        foreach (var row in _rows)
            yield return FormatLine(row, widths);
    }

    /// <summary>Returns the rows without the headers, with columns at least as wide as these.</summary>
    public IEnumerable<string> FormatRowLines()
    {
        var widths = MeasureWidths();
        return _rows.Select(row => FormatLine(row, widths));
    }

    private int[] MeasureWidths() =>
        [.. headers.Select((header, i) => Math.Max(header.Length, _rows.Count == 0 ? 0 : _rows.Max(r => r[i].Length)))];

    private static string FormatLine(IReadOnlyList<string> cells, int[] widths)
    {
        var line = new StringBuilder();
        for (var i = 0; i < cells.Count; i++)
        {
            if (i > 0)
                line.Append(Gap);
            line.Append(cells[i].PadRight(widths[i]));
        }

        return line.ToString().TrimEnd();
    }
}
