using System.Globalization;
using System.Text;
using Gantry.Compose.Reading;
using Gantry.Model.Stacks;

namespace Gantry.Compose;

/// <summary>An error, warning or note about the input.</summary>
/// <param name="Code">Stable, for scripts: <c>unknown_key</c>, <c>bad_port</c>, …</param>
/// <param name="Line">From 1; 0 if the line is unknown.</param>
/// <param name="Column">From 1.</param>
/// <param name="Hint">The likely fix, as a sentence.</param>
public sealed record ComposeProblem(
    ProblemSeverity Severity,
    string Code,
    string Message,
    string File,
    int Line,
    int Column,
    string? Hint = null)
{
    /// <summary>The severity's name in messages.</summary>
    public string SeverityName => Severity switch
    {
        ProblemSeverity.Notice => "note",
        ProblemSeverity.Warning => "warning",
        ProblemSeverity.Error => "error",
        _ => throw new InvalidOperationException($"No such severity: {Severity}."),
    };

    public override string ToString() =>
        $"{File}:{Line}:{Column}: {SeverityName}: {Message}{(Hint is null ? "" : " " + Hint)}";
}

public enum ProblemSeverity
{
    /// <summary>The file is applied as written; this only explains how.</summary>
    Notice,

    /// <summary>The file is valid, but something in it may not behave as the author expects.</summary>
    Warning,

    /// <summary>The file is rejected.</summary>
    Error,
}

/// <summary>Collects problems, so that the user sees all of them at once.</summary>
internal sealed class ComposeProblemCollector
{
    // A malicious file can have half a million errors; nobody reads more than this many.
    private const int MaxProblems = 200;
    private const int MaxQuoted = 80;

    private readonly List<ComposeProblem> _problems = [];
    private readonly HashSet<(SourcePosition, string)> _seen = [];
    private readonly HashSet<SourcePosition> _broken = [];

    public bool HasErrors { get; private set; }

    /// <summary>No more problems are accepted; callers can skip expensive checks.</summary>
    public bool IsFull => _problems.Count >= MaxProblems;

    /// <summary>Sorted by file and line.</summary>
    public IReadOnlyList<ComposeProblem> InOrder(IReadOnlyList<string> fileOrder) =>
    [
        .. _problems
            .OrderBy(p => Rank(fileOrder, p.File))
            .ThenBy(p => p.File, StringComparer.Ordinal)
            .ThenBy(p => p.Line)
            .ThenBy(p => p.Column)
            .ThenBy(p => p.Message, StringComparer.Ordinal),
    ];

    public void Error(SourcePosition at, string code, string message, string? hint = null) =>
        Add(ProblemSeverity.Error, at, code, message, hint);

    /// <summary>Adds the problems of another file.</summary>
    public void Errors(IEnumerable<ComposeProblem> found)
    {
        foreach (var problem in found)
            Error(new SourcePosition(problem.File, problem.Line, problem.Column), problem.Code, problem.Message, problem.Hint);
    }

    public void Warn(SourcePosition at, string code, string message, string? hint = null) =>
        Add(ProblemSeverity.Warning, at, code, message, hint);

    public void Note(SourcePosition at, string code, string message, string? hint = null) =>
        Add(ProblemSeverity.Notice, at, code, message, hint);

    /// <summary>Reports an error after which this place is no longer checked, because further errors would only be consequences.</summary>
    public void Broken(SourcePosition at, string code, string message, string? hint = null)
    {
        Error(at, code, message, hint);
        _broken.Add(at);
    }

    /// <summary>Formats a text from the file for a message: short, on one line.</summary>
    public static string Quote(string text)
    {
        var shown = text.Length > MaxQuoted ? text[..MaxQuoted] + "…" : text;
        return $"'{string.Concat(shown.Select(c => char.IsControl(c) || char.IsSurrogate(c) ? '?' : c))}'";
    }

    private void Add(ProblemSeverity severity, SourcePosition at, string code, string message, string? hint)
    {
        HasErrors |= severity is ProblemSeverity.Error;

        if (_broken.Contains(at))
            return;

        // An error in an anchor that is used ten times is reported once.
        if (!IsFull && _seen.Add((at, message)))
            _problems.Add(new ComposeProblem(severity, code, message, at.File, at.Line, at.Column, hint));
    }

    private static int Rank(IReadOnlyList<string> files, string file)
    {
        for (var i = 0; i < files.Count; i++)
        {
            if (files[i] == file)
                return i;
        }

        return files.Count;
    }
}

/// <summary>
/// Formats problems for people. An error shows its position, message, the line with a caret below it, and the likely
/// fix. Warnings and notes take one line each, so that a file with twenty unset variables stays readable.
/// </summary>
public static class ComposeProblemFormatter
{
    private const int ShownWidth = 100;

    /// <param name="bundle">Has the files from which lines are quoted.</param>
    public static string Write(IEnumerable<ComposeProblem> problems, Bundle bundle)
    {
        var files = bundle.ComposeFiles.Concat(bundle.Files).GroupBy(f => f.Path).ToDictionary(g => g.Key, g => g.First().Content.Split('\n'));
        var text = new StringBuilder();
        foreach (var problem in problems)
        {
            if (problem.Severity is not ProblemSeverity.Error)
            {
                text.Append(problem).Append(" [").Append(problem.Code).Append("]\n");
                continue;
            }

            text.Append(CultureInfo.InvariantCulture, $"{problem.File}:{problem.Line}:{problem.Column}: {problem.SeverityName}: {problem.Message} [{problem.Code}]\n");
            if (files.TryGetValue(problem.File, out var lines) && problem.Line >= 1 && problem.Line <= lines.Length)
                AppendQuote(text, problem, lines[problem.Line - 1].TrimEnd('\r'));
            if (problem.Hint is not null)
                text.Append("  ").Append(problem.Hint).Append('\n');
        }

        return text.ToString();
    }

    /// <summary>Formats a problem on one line and without its severity, which the caller shows.</summary>
    public static string Plain(ComposeProblem problem) =>
        $"{problem.File}:{problem.Line}:{problem.Column}: {problem.Message}{(problem.Hint is null ? "" : " " + problem.Hint)}";

    /// <summary>Returns the line of a problem without control characters; null if the bundle does not have it.</summary>
    public static string? LineOf(ComposeProblem problem, Bundle bundle) =>
        bundle.ComposeFiles.Concat(bundle.Files).FirstOrDefault(f => f.Path == problem.File)?.Content.Split('\n').ElementAtOrDefault(problem.Line - 1) is { } line
            ? Printable(line.TrimEnd('\r'))
            : null;

    private static void AppendQuote(StringBuilder text, ComposeProblem problem, string line)
    {
        var column = Math.Clamp(problem.Column - 1, 0, line.Length);
        var from = Math.Max(0, column - (ShownWidth / 2));
        var shown = line.Substring(from, Math.Min(ShownWidth, line.Length - from));
        var number = problem.Line.ToString(CultureInfo.InvariantCulture);

        // Keep tabs before the caret, so that both lines have the same width; other control characters could move the cursor.
        var gap = string.Concat(line.AsSpan(from, column - from).ToArray().Select(c => c is '\t' ? '\t' : ' '));
        text.Append("  ").Append(number).Append(" | ").Append(Printable(shown)).Append('\n');
        text.Append("  ").Append(' ', number.Length).Append(" | ").Append(gap).Append("^\n");
    }

    private static string Printable(string line) => string.Concat(line.Select(c => char.IsControl(c) && c is not '\t' ? '?' : c));
}
