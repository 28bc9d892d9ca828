namespace Gantry.Compose.Reading;

/// <summary>An error, warning or note about the input.</summary>
/// <param name="Code">A stable identifier for scripts: <c>unknown_key</c>, <c>bad_port</c>, …</param>
/// <param name="Line">The line number, starting at 1; 0 if the line is unknown.</param>
/// <param name="Column">The column number, starting at 1.</param>
/// <param name="Hint">The likely fix, as a sentence.</param>
public sealed record ComposeProblem(
    ProblemSeverity Severity,
    string Code,
    string Message,
    string File,
    int Line,
    int Column,
    string? Hint = null
)
{
    /// <summary>For the code <c>file_missing</c>: the path of that file in the project. Otherwise null.</summary>
    public string? MissingFile { get; init; }

    /// <summary>The severity's name in messages.</summary>
    public string SeverityName =>
        Severity switch
        {
            ProblemSeverity.Notice => "note",
            ProblemSeverity.Warning => "warning",
            ProblemSeverity.Error => "error",
            _ => throw new InvalidOperationException($"No such severity: {Severity}."),
        };

    public override string ToString() =>
        $"{File}:{Line}:{Column}: {SeverityName}: {Message}{(Hint is null ? "" : " " + Hint)}";
}
