using Gantry.Model.Api;

namespace Gantry.Cli.Output;

/// <summary>
/// Formats a table with headers and three spaces between columns, as docker does. For a terminal, a table that is too wide
/// loses its empty and optional columns, and then wraps the text of its widest ones.
/// </summary>
internal sealed class TextTable(IReadOnlyList<string> headers)
{
    private const int WideGap = 3;
    private const int NarrowGap = 2;

    /// <summary>A column is not narrowed below a word of up to this length while another column can give way.</summary>
    private const int MaxUnbrokenWord = 32;

    private readonly List<IReadOnlyList<string>> _rows = [];

    /// <summary>The headers of the columns that a narrow terminal does without, least important first.</summary>
    public IReadOnlyList<string> OptionalColumns { get; init; } = [];

    public void Add(IReadOnlyList<string> cells) => _rows.Add([.. cells.Select(TerminalTextSanitizer.Sanitize)]);

    /// <param name="maxWidth">Null gives each row one line, so that grep works.</param>
    public IEnumerable<string> FormatLines(int? maxWidth)
    {
        var columns = MeasureColumns();
        var gap = WideGap;
        if (maxWidth is { } limit && GetWidth(columns, gap) > limit)
        {
            gap = NarrowGap;
            Fit(columns, limit);
        }

        return _rows.Prepend(headers).SelectMany(row => FormatRow(row, columns, gap));
    }

    /// <summary>Returns the rows without the headers, with columns at least as wide as these.</summary>
    public IEnumerable<string> FormatRowLines() => FormatLines(maxWidth: null).Skip(1);

    private static int GetWidth(List<Column> columns, int gap) => columns.Sum(column => column.Width + gap) - gap;

    private static void Narrow(List<Column> columns, int maxWidth, Func<Column, int> getMinWidth)
    {
        while (GetWidth(columns, NarrowGap) > maxWidth)
        {
            if (
                columns.Where(column => column.Width > getMinWidth(column)).MaxBy(column => column.Width)
                is not { } widest
            )
                return;
            widest.Width--;
        }
    }

    private static IEnumerable<string> FormatRow(IReadOnlyList<string> row, List<Column> columns, int gap)
    {
        var cells = columns.ConvertAll(column => TextWrapper.Wrap(row[column.Index], column.Width));
        for (var line = 0; line < cells.Max(cell => cell.Count); line++)
        {
            var parts = columns.Select(
                (column, i) => (cells[i].ElementAtOrDefault(line) ?? "").PadRight(column.Width + gap)
            );
            yield return string.Concat(parts).TrimEnd();
        }
    }

    private List<Column> MeasureColumns() =>
        [
            .. headers.Select(
                (header, i) => new Column(i) { Width = ListCells(i).Append(header).Max(cell => cell.Length) }
            ),
        ];

    private IEnumerable<string> ListCells(int index) => _rows.Select(row => row[index]);

    private void Fit(List<Column> columns, int maxWidth)
    {
        if (_rows.Count > 0)
            columns.RemoveAll(column => column.Index > 0 && ListCells(column.Index).All(cell => cell == ""));
        foreach (var header in OptionalColumns.TakeWhile(_ => GetWidth(columns, NarrowGap) > maxWidth))
            columns.RemoveAll(column => headers[column.Index] == header);

        var longestWords = columns.ToDictionary(
            column => column,
            column => GetLongestWord(ListCells(column.Index).Append(headers[column.Index]))
        );
        Narrow(columns, maxWidth, column => Math.Min(longestWords[column], MaxUnbrokenWord));
        Narrow(columns, maxWidth, column => GetLongestWord([headers[column.Index]]));
    }

    private static int GetLongestWord(IEnumerable<string> texts) =>
        Math.Max(1, texts.SelectMany(text => text.Split(' ')).Max(word => word.Length));

    private sealed class Column(int index)
    {
        public int Index => index;

        public int Width { get; set; }
    }
}
