using Gantry.Compose.Reading;

namespace Gantry.Compose;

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
    public IReadOnlyList<ComposeProblem> ToSortedList(IReadOnlyList<string> fileOrder) =>
    [
        .. _problems
            .OrderBy(p => GetFileIndex(fileOrder, p.File))
            .ThenBy(p => p.File, StringComparer.Ordinal)
            .ThenBy(p => p.Line)
            .ThenBy(p => p.Column)
            .ThenBy(p => p.Message, StringComparer.Ordinal),
    ];

    public void AddError(SourcePosition at, string code, string message, string? hint = null) =>
        Add(ProblemSeverity.Error, at, code, message, hint);

    /// <summary>Adds the problems of another file.</summary>
    public void AddErrors(IEnumerable<ComposeProblem> found)
    {
        foreach (var problem in found)
            AddError(new SourcePosition(problem.File, problem.Line, problem.Column), problem.Code, problem.Message, problem.Hint);
    }

    public void Warn(SourcePosition at, string code, string message, string? hint = null) =>
        Add(ProblemSeverity.Warning, at, code, message, hint);

    public void AddNotice(SourcePosition at, string code, string message, string? hint = null) =>
        Add(ProblemSeverity.Notice, at, code, message, hint);

    /// <summary>Reports an error after which this place is no longer checked, because further errors would only be consequences.</summary>
    public void AddFatalError(SourcePosition at, string code, string message, string? hint = null)
    {
        AddError(at, code, message, hint);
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

    private static int GetFileIndex(IReadOnlyList<string> files, string file)
    {
        for (var i = 0; i < files.Count; i++)
        {
            if (files[i] == file)
                return i;
        }

        return files.Count;
    }
}
