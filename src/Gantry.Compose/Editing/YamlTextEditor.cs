using System.Buffers;
using Gantry.Compose.Writing;

namespace Gantry.Compose.Editing;

/// <summary>Changes one value in the text of a YAML file, and leaves its comments and layout as they are. Pure.</summary>
/// <remarks>
/// It follows no alias and no merge key, so the result may mean something else than intended. Callers read it again and compare.
/// </remarks>
internal sealed class YamlTextEditor
{
    private const int DefaultIndent = 2;
    private static readonly SearchValues<char> SpecialCharacters = SearchValues.Create(",[]{}$");

    private readonly string _text;
    private readonly YamlSpan? _root;
    private readonly string _newLine;

    /// <param name="text">Valid YAML.</param>
    public YamlTextEditor(string text)
    {
        (_text, _root) = (text, YamlSpan.Parse(text));
        _newLine = text.Contains("\r\n", StringComparison.Ordinal) ? "\r\n" : "\n";
    }

    /// <summary>How far the file indents the members of its first nested mapping.</summary>
    private int Indent =>
        _root?.Children.FirstOrDefault(child => child is { Kind: YamlSpanKind.Mapping, IsFlow: false }) is { } nested
            ? Math.Max(1, GetColumn(nested.Children[0].Start) - GetColumn(_root.Children[0].Start))
            : DefaultIndent;

    /// <summary>Returns a scalar that means this text in block and in flow style, and after interpolation.</summary>
    public static string Quote(string text) =>
        YamlQuotingRules.IsPlain(text) && !text.AsSpan().ContainsAny(SpecialCharacters)
            ? text
            : $"'{text.Replace("'", "''", StringComparison.Ordinal).Replace("$", "$$", StringComparison.Ordinal)}'";

    /// <summary>Returns how many keys of the path are written in the file.</summary>
    public int CountKeys(IEnumerable<string> path)
    {
        var (node, count) = (_root, 0);
        foreach (var key in path)
        {
            if (node?.Find(key) is not var (_, value))
                break;
            (node, count) = (value, count + 1);
        }

        return count;
    }

    /// <summary>Gives a key a value, and creates the mappings above it.</summary>
    /// <param name="value">YAML in one line.</param>
    /// <returns>The new text; null if something else than a mapping is in the way.</returns>
    public string? Set(string[] path, string value) => Edit(_root, path, new(value, IsItem: false));

    /// <summary>Adds an item to the list of a key. A single value becomes the first item.</summary>
    /// <inheritdoc cref="Set"/>
    public string? Append(string[] path, string value) => Edit(_root, path, new(value, IsItem: true));

    private string? Edit(YamlSpan? parent, string[] path, NewValue added)
    {
        if (parent is not { Kind: YamlSpanKind.Mapping })
            return null;
        if (parent.Find(path[0]) is not var (key, value))
            return parent.IsFlow
                ? AddToFlow(parent, $"{Quote(path[0])}: {FormatFlow(path[1..], added)}")
                : InsertBelow(parent.End, FormatBlock(path, added, GetColumn(parent.Children[0].Start)));

        var rest = path[1..];
        var column = GetColumn(key.Start) + Indent;
        if (value.Kind == YamlSpanKind.Empty)
            return parent.IsFlow || (rest is [] && !added.IsItem)
                ? Replace(value, $" {FormatFlow(rest, added)}")
                : InsertBelow(value.End, FormatBlock(rest, added, column));
        if (rest is [])
            return added.IsItem ? AddItem(parent, value, added.Text, column) : Replace(value, added.Text);
        if (value.Kind != YamlSpanKind.Alias)
            return Edit(value, rest, added);

        // Others use the anchor too, so it is merged into a mapping of this key's own.
        return parent.IsFlow
            ? Replace(value, $"{{<<: {GetText(value)}, {Quote(rest[0])}: {FormatFlow(rest[1..], added)}}}")
            : MoveBelow(value, $"{Pad(column)}<<: ", FormatBlock(rest, added, column));
    }

    private string AddItem(YamlSpan parent, YamlSpan value, string item, int column)
    {
        if (value is { Kind: YamlSpanKind.Sequence, IsFlow: true })
            return AddToFlow(value, item);
        if (value.Kind == YamlSpanKind.Sequence)
        {
            var dash = _text.LastIndexOf('-', value.Children[0].Start - 1);
            return InsertBelow(value.End, [$"{Pad(GetColumn(dash))}- {item}"]);
        }

        if (parent.IsFlow)
            return Replace(value, $"[{GetText(value)}, {item}]");
        if (value.Kind != YamlSpanKind.Mapping || value.IsFlow)
            return MoveBelow(value, $"{Pad(column)}- ", [$"{Pad(column)}- {item}"]);

        var (start, end) = (value.Children[0].Start, GetEndOfLine(value.End));
        var indented = _text[start..end].Split(_newLine).Select((line, i) => i == 0 || line == "" ? line : $"  {line}");
        return $"{_text[..start]}- {string.Join(_newLine, indented)}{_newLine}{Pad(GetColumn(start))}- {item}{_text[end..]}";
    }

    private string AddToFlow(YamlSpan collection, string child) =>
        collection.Children is [.., var last]
            ? _text.Insert(last.End, $", {child}")
            : _text.Insert(collection.End - 1, child);

    /// <summary>Moves a value, with the comment after it, to a line of its own, and adds lines below that.</summary>
    private string MoveBelow(YamlSpan value, string prefix, IEnumerable<string> lines)
    {
        var edited = InsertBelow(value.End, lines);
        return $"{edited[..value.Start].TrimEnd()}{_newLine}{prefix}{edited[value.Start..]}";
    }

    private string InsertBelow(int index, IEnumerable<string> lines) =>
        _text.Insert(GetEndOfLine(index), string.Concat(lines.Select(line => _newLine + line)));

    private string Replace(YamlSpan span, string text) => _text[..span.Start] + text + _text[span.End..];

    private List<string> FormatBlock(string[] path, NewValue added, int column)
    {
        List<string> lines = [.. path.Select((key, depth) => $"{Pad(column + (depth * Indent))}{Quote(key)}:")];
        if (added.IsItem)
            lines.Add($"{Pad(column + (path.Length * Indent))}- {added.Text}");
        else
            lines[^1] += $" {added.Text}";
        return lines;
    }

    private static string FormatFlow(string[] path, NewValue added)
    {
        if (path is [var key, .. var rest])
            return $"{{{Quote(key)}: {FormatFlow(rest, added)}}}";
        return added.IsItem ? $"[{added.Text}]" : added.Text;
    }

    private static string Pad(int column) => new(' ', column);

    private string GetText(YamlSpan span) => _text[span.Start..span.End];

    private int GetColumn(int index) => index - (_text.AsSpan(0, index).LastIndexOf('\n') + 1);

    private int GetEndOfLine(int index) =>
        _text.AsSpan(index).IndexOfAny('\r', '\n') is >= 0 and var length ? index + length : _text.Length;

    private readonly record struct NewValue(string Text, bool IsItem);
}
