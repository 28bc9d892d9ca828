using System.Collections.ObjectModel;
using Gantry.Compose.Reading;

namespace Gantry.Compose.Interpolation;

/// <summary>Reads <c>.env</c> and <c>env_file</c> texts. source: compose-go dotenv</summary>
public sealed class DotenvParser
{
    // Limits the total size of a file's values: each line can contain the previous one twice.
    private const long MaxTotal = 8L * 1024 * 1024;

    // Each line can use all before it, so the lists could grow with the square of the file.
    private const int MaxReferences = 100;

    private readonly string _file;
    private readonly string _text;
    private readonly ComposeProblemCollector _problems = new();
    private readonly Func<string, string?> _find;
    private readonly VariableInterpolator _template;
    private readonly Dictionary<string, string> _values = new(StringComparer.Ordinal);
    private readonly Dictionary<string, CutValue> _cut = new(StringComparer.Ordinal);
    private readonly Dictionary<string, IReadOnlyList<string>> _references = new(StringComparer.Ordinal);

    /// <summary>The variables that the current line has used so far.</summary>
    private readonly SortedSet<string> _referenced = new(StringComparer.Ordinal);
    private string? _missing;
    private int _index;
    private int _line = 1;
    private long _total;

    private DotenvParser(
        string file,
        string text,
        Func<string, string?> find,
        IReadOnlyDictionary<string, string>? earlier = null
    )
    {
        _file = file;
        _text = text.TrimStart('\uFEFF').Replace("\r\n", "\n", StringComparison.Ordinal);
        _find = find;
        _template = new VariableInterpolator(
            name =>
            {
                _referenced.UnionWith([name, .. _references.GetValueOrDefault(name, [])]);
                return find(name) ?? UseOwn(name) ?? earlier?.GetValueOrDefault(name);
            },
            name => _missing = name
        );
    }

    /// <param name="find">External variables: they override the file's own in <c>${NAME}</c>, and give a value to names
    /// without one.</param>
    /// <param name="earlier">
    /// Values of previous env files: available to <c>${NAME}</c> until a line of this file overrides them.
    /// </param>
    public static DotenvParseResult Parse(
        string file,
        string text,
        Func<string, string?> find,
        IReadOnlyDictionary<string, string>? earlier = null
    )
    {
        var parser = new DotenvParser(file, text, find, earlier);
        parser.Run();
        return parser.ToResult();
    }

    /// <summary>
    /// Parses <c>format: raw</c>: each line is <c>NAME=value</c>, and the value is taken literally. source: docker/cli
    /// pkg/kvfile
    /// </summary>
    /// <param name="find">External variables, for names without a value.</param>
    public static DotenvParseResult ParseRaw(string file, string text, Func<string, string?> find)
    {
        var parser = new DotenvParser(file, text, find);
        foreach (var line in parser._text.Split('\n'))
        {
            parser.ReadRaw(line.TrimStart());
            parser._line++;
        }

        return parser.ToResult();
    }

    /// <summary>
    /// Lists the external variables that the file uses: in its values, and as names without a value. Sorted.
    /// </summary>
    public static IReadOnlyCollection<string> FindVariableNames(string text)
    {
        var names = new SortedSet<string>(StringComparer.Ordinal);
        VariableInterpolator.CollectNames(text, names);
        foreach (var line in text.ReplaceLineEndings("\n").Split('\n'))
        {
            var name = line.Trim();
            if (name.Length > 0 && name.All(IsNameCharacter))
                names.Add(name);
        }

        return names;
    }

    private void ReadRaw(string line)
    {
        if (line.Length == 0 || line[0] is '#')
            return;
        var equals = line.IndexOf('=');
        var name = equals < 0 ? line : line[..equals];
        if (name.Length == 0 || name.Any(char.IsWhiteSpace))
            _problems.AddError(
                new SourcePosition(_file, _line, 1),
                "dotenv_name",
                "The line does not start with a valid variable name.",
                "Write each line as NAME=value."
            );
        else if (equals >= 0)
            _values[name] = line[(equals + 1)..];
        else
            Inherit(name);
    }

    private DotenvParseResult ToResult() =>
        new(_values, _problems.ToSortedList([_file])) { CutValues = [.. _cut.Values], References = _references };

    // A value that contains a cut one is cut too.
    private string? UseOwn(string name)
    {
        _missing ??= _cut.GetValueOrDefault(name)?.Missing;
        return _values.GetValueOrDefault(name);
    }

    private void Set(string name, string value)
    {
        _values[name] = value;
        _references[name] = [.. _referenced.Take(MaxReferences)];
        _referenced.Clear();
        if (_missing is null)
            _cut.Remove(name);
        else
            _cut[name] = new CutValue(name, _missing, _file, _line);
        _missing = null;
    }

    private void Run()
    {
        while (_total <= MaxTotal && SkipToStatement())
        {
            if (ReadName() is not { } name)
            {
                SkipLine();
                continue;
            }

            if (name.IsLone)
                Inherit(name.Text);
            else if (ReadValue(name.Text) is { } value)
                Set(name.Text, value);
        }
    }

    private void Inherit(string name)
    {
        if (_find(name) is { } value)
            _values[name] = value;
    }

    private bool SkipToStatement()
    {
        while (_index < _text.Length)
        {
            if (_text[_index] is '#')
                SkipLine();
            else if (char.IsWhiteSpace(_text[_index]))
                Advance();
            else
                return true;
        }

        return false;
    }

    private void Advance()
    {
        if (_text[_index] is '\n')
            _line++;
        _index++;
    }

    private void SkipLine()
    {
        while (_index < _text.Length && _text[_index] is not '\n')
            _index++;
    }

    private (string Text, bool IsLone)? ReadName()
    {
        SkipExport();
        var start = _index;
        while (_index < _text.Length && IsNameCharacter(_text[_index]))
            _index++;
        var name = _text[start.._index];
        SkipBlanks();

        if (_index >= _text.Length || _text[_index] is '\n' or '#')
            return (name, IsLone: true);
        if (_text[_index] is '=' or ':' && name.Length > 0)
        {
            _index++;
            return (name, IsLone: false);
        }

        var hint =
            _index > start + name.Length
                ? "A variable name cannot contain a space."
                : "Variable names can contain letters, digits and _ . - [ ]";
        _problems.AddError(
            GetPosition(start),
            "dotenv_name",
            $"Unexpected character {ComposeProblemCollector.Quote(_text[_index].ToString())} in a variable name.",
            hint
        );
        return null;
    }

    private void SkipExport()
    {
        const string export = "export";
        var after = _index + export.Length;
        if (
            string.CompareOrdinal(_text, _index, export, 0, export.Length) != 0
            || after >= _text.Length
            || _text[after] is not (' ' or '\t')
        )
            return;
        _index = after;
        SkipBlanks();
    }

    private void SkipBlanks()
    {
        while (_index < _text.Length && IsBlank(_text[_index]))
            _index++;
    }

    // Space within a line. source: compose-go dotenv/parser.go
    private static bool IsBlank(char c) => c is ' ' or '\t' or '\v' or '\f' or '\r' or '\u0085' or '\u00A0';

    private static bool IsNameCharacter(char c) => char.IsLetterOrDigit(c) || c is '_' or '.' or '-' or '[' or ']';

    private string? ReadValue(string name)
    {
        SkipBlanks();
        return _index < _text.Length && _text[_index] is '"' or '\''
            ? ReadQuoted(name, _text[_index])
            : ReadUnquoted(name);
    }

    private string? ReadUnquoted(string name)
    {
        var start = _index;
        SkipLine();
        var line = _text.AsSpan(start, _index - start);

        // A comment needs a space before it; `#` at the start of a value belongs to the value.
        if (line.IndexOf(" #") is >= 0 and var comment)
            line = line[..comment];
        return Expand(name, line.TrimEnd().ToString(), start);
    }

    private string? ReadQuoted(string name, char quote)
    {
        var (start, line) = (_index, _line);
        _index++;
        while (_index < _text.Length && _text[_index] != quote)
        {
            var isEscaped = _text[_index] is '\\' && _index + 1 < _text.Length;
            if (isEscaped)
                Advance();
            Advance();
        }

        if (_index >= _text.Length)
        {
            _problems.AddError(
                new SourcePosition(_file, line, 1),
                "dotenv_quote",
                $"The value of {ComposeProblemCollector.Quote(name)} starts with {quote}, but the closing quote is missing."
            );
            return null;
        }

        var inner = _text[(start + 1).._index];
        _index++;
        CheckRest(name);
        return quote is '\''
            ? inner.Replace("\\'", "'", StringComparison.Ordinal)
            : Expand(name, DotenvEscapeDecoder.Expand(inner), start);
    }

    private void CheckRest(string name)
    {
        var start = _index;
        SkipLine();
        var rest = _text.AsSpan(start, _index - start).Trim();
        if (!rest.IsEmpty && rest[0] is not '#')
            _problems.AddError(
                GetPosition(start),
                "dotenv_rest",
                $"Only a comment may follow the closing quote of {ComposeProblemCollector.Quote(name)}."
            );
    }

    private string? Expand(string name, string value, int start)
    {
        var expanded = _template.Expand(value, out var error);
        _total += Math.Max(expanded?.Length ?? 0, _template.Spent);
        if (_total > MaxTotal)
            _problems.AddError(
                GetPosition(start),
                "interpolation_too_large",
                $"After interpolation, the values are larger than {MaxTotal / (1024 * 1024)} MiB."
            );
        if (expanded is not null)
            return expanded;

        _problems.AddError(
            GetPosition(start),
            error is { IsRequired: true } ? "variable_required" : "interpolation_syntax",
            $"{name}: {error?.MessageWithoutText ?? error?.Message}"
        );
        return null;
    }

    private SourcePosition GetPosition(int index)
    {
        var lineStart = index == 0 ? 0 : _text.LastIndexOf('\n', Math.Min(index, _text.Length) - 1) + 1;
        return new SourcePosition(_file, _line, index - lineStart + 1);
    }
}

/// <summary>The contents of a dotenv file.</summary>
/// <param name="Values">The variables in file order; if a name is repeated, the last line wins.</param>
/// <param name="Problems">Empty if the file is valid.</param>
public sealed record DotenvParseResult(
    IReadOnlyDictionary<string, string> Values,
    IReadOnlyList<ComposeProblem> Problems
)
{
    public IReadOnlyList<CutValue> CutValues { get; init; } = [];

    /// <summary>By name, the variables that its value uses, directly or through earlier lines.</summary>
    public IReadOnlyDictionary<string, IReadOnlyList<string>> References { get; init; } =
        ReadOnlyDictionary<string, IReadOnlyList<string>>.Empty;
}
