using System.Text;

namespace Gantry.Cli.Output;

/// <summary>
/// Formats a table with headers and three spaces between columns, as docker does. Lines are never wrapped, so that grep
/// works.
/// </summary>
internal sealed class TextTable(IReadOnlyList<string> headers)
{
    private const string Gap = "   ";

    private readonly List<IReadOnlyList<string>> _rows = [];

    public void Add(IReadOnlyList<string> cells) => _rows.Add([.. cells.Select(TerminalTextSanitizer.Of)]);

    public IEnumerable<string> Lines()
    {
        var widths = Widths();
        yield return Line(headers, widths);
        foreach (var row in _rows)
            yield return Line(row, widths);
    }

    /// <summary>Returns the rows without the headers, with columns at least as wide as these.</summary>
    public IEnumerable<string> RowLines()
    {
        var widths = Widths();
        return _rows.Select(row => Line(row, widths));
    }

    private int[] Widths() =>
        [.. headers.Select((header, i) => Math.Max(header.Length, _rows.Count == 0 ? 0 : _rows.Max(r => r[i].Length)))];

    private static string Line(IReadOnlyList<string> cells, int[] widths)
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
