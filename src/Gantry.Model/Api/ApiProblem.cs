using System.Text.Json.Serialization;
using Gantry.Model.ProjectFiles;

namespace Gantry.Model.Api;

/// <summary><c>application/problem+json</c> (RFC 9457) with a stable code.</summary>
/// <param name="Detail">What happened, to which thing, and what to do next.</param>
/// <param name="Code">Stable; docs/problem-codes.md says what to do about each.</param>
/// <param name="Problems">
/// The individual problems, if there are several. Those of compose files are formatted, with position and hint.
/// </param>
public sealed record ApiProblem(
    string Title,
    int Status,
    string Detail,
    string Code,
    IReadOnlyList<string>? Problems = null
)
{
    /// <summary>For the code <c>dangerous</c>: what must be accepted.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<Danger>? Dangers { get; init; }

    /// <summary>For the code <c>precondition_failed</c>: the detail names the command to run, so it needs no further advice.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool NamesCommand { get; init; }

    /// <summary>For the code <c>file_conflict</c>: what must be answered.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<FileConflict>? FileConflicts { get; init; }

    /// <summary>The command to run next, if there is one. The detail ends with it too, for clients that show only that.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public NextStep? NextStep { get; init; }

    /// <summary>The paths in the project that a refused deploy lacks. A variable without a value asks for <c>.env</c>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? MissingFiles { get; init; }

    /// <summary>The full names of the stored secrets that a refused deploy needs, and that have no value.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? MissingSecrets { get; init; }

    public ApiProblem WithNextStep(NextStep? next)
    {
        if (next is null)
            return this;
        var hasStep = Detail.EndsWith($" {next}", StringComparison.Ordinal);
        return this with { Detail = hasStep ? Detail : $"{Detail} {next}", NextStep = next };
    }

    /// <summary>Returns the detail without the <see cref="NextStep"/>.</summary>
    public string GetReason() =>
        NextStep is null ? Detail : Detail.Replace($" {NextStep}", "", StringComparison.Ordinal);
}
