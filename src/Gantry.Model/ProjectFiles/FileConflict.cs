using Gantry.Model.Json;

namespace Gantry.Model.ProjectFiles;

/// <summary>A path of a writable relative mount for which a deploy cannot tell which side is right.</summary>
/// <param name="Answers">Each of them resolves it, in the query parameter <c>files</c>.</param>
public sealed record FileConflict(
    [property: Masked(MaskRule.Message, QuotesContainer = true)] string Message,
    IReadOnlyList<FileAnswer> Answers
)
{
    /// <summary>Returns the message, and the option of each answer on a line.</summary>
    public string Describe() =>
        $"{Message} Add one of these options:{string.Concat(Answers.Select(answer => $"\n  {answer.ToOption()} ({answer.Describe()})"))}";
}
