namespace Gantry.Compose.Reading;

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

    /// <inheritdoc cref="ComposeReadResult.ValidStack.EnvFiles"/>
    public SortedSet<string> EnvFiles { get; } = new(StringComparer.Ordinal);

    /// <inheritdoc cref="ComposeReadResult.ValidStack.BlankVariables"/>
    public SortedSet<string> BlankVariables { get; } = new(StringComparer.Ordinal);

    /// <summary>The services whose problems do not count, because they are not deployed.</summary>
    public HashSet<string> IgnoredServices { get; } = new(StringComparer.Ordinal);

    /// <summary>Whether problems are dropped at the moment.</summary>
    public bool IsMuted { get; private set; }

    /// <summary>Whether no more problems are accepted; callers can skip expensive checks.</summary>
    public bool IsFull => _problems.Count >= MaxProblems;

    /// <summary>Returns the problems, sorted by file and line.</summary>
    public IReadOnlyList<ComposeProblem> ToSortedList(IReadOnlyList<string> fileOrder) =>
        [
            .. _problems
                .OrderBy(p => GetFileIndex(fileOrder, p.File))
                .ThenBy(p => p.File, StringComparer.Ordinal)
                .ThenBy(p => p.Line)
                .ThenBy(p => p.Column)
                .ThenBy(p => p.Message, StringComparer.Ordinal),
        ];

    /// <summary>Runs a step that concerns one service, and drops its problems if that service is ignored.</summary>
    public T RunForService<T>(string service, Func<T> step)
    {
        IsMuted = IgnoredServices.Contains(service);
        var result = step();
        IsMuted = false;
        return result;
    }

    public void AddError(SourcePosition position, string code, string message, string? hint = null) =>
        Add(ProblemSeverity.Error, position, code, message, hint);

    public void AddMissingFile(SourcePosition position, string path, string message, string hint) =>
        Add(ProblemSeverity.Error, position, "file_missing", message, hint, path);

    /// <summary>Adds the problems of another file.</summary>
    public void AddErrors(IEnumerable<ComposeProblem> found)
    {
        foreach (var problem in found)
            AddError(
                new SourcePosition(problem.File, problem.Line, problem.Column),
                problem.Code,
                problem.Message,
                problem.Hint
            );
    }

    public void Warn(SourcePosition position, string code, string message, string? hint = null) =>
        Add(ProblemSeverity.Warning, position, code, message, hint);

    public void AddEnvFile(string path)
    {
        if (!IsMuted)
            EnvFiles.Add(path);
    }

    public void AddBlankVariable(string name)
    {
        if (!IsMuted)
            BlankVariables.Add(name);
    }

    public void AddNotice(SourcePosition position, string code, string message, string? hint = null) =>
        Add(ProblemSeverity.Notice, position, code, message, hint);

    /// <summary>
    /// Reports an error after which this place is no longer checked, because further errors would only be consequences.
    /// </summary>
    public void AddFatalError(SourcePosition position, string code, string message, string? hint = null)
    {
        AddError(position, code, message, hint);
        if (!IsMuted)
            _broken.Add(position);
    }

    /// <summary>Formats a text from the file for a message: short, on one line.</summary>
    public static string Quote(string text)
    {
        var displayText = text.Length > MaxQuoted ? text[..MaxQuoted] + "…" : text;
        return $"'{string.Concat(displayText.Select(c => char.IsControl(c) || char.IsSurrogate(c) ? '?' : c))}'";
    }

    private void Add(
        ProblemSeverity severity,
        SourcePosition position,
        string code,
        string message,
        string? hint,
        string? missingFile = null
    )
    {
        if (IsMuted)
            return;
        HasErrors |= severity is ProblemSeverity.Error;

        if (_broken.Contains(position))
            return;

        // An error in an anchor that is used ten times is reported once.
        if (!IsFull && _seen.Add((position, message)))
            _problems.Add(
                new ComposeProblem(severity, code, message, position.File, position.Line, position.Column, hint)
                {
                    MissingFile = missingFile,
                }
            );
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
