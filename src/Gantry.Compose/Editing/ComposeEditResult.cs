using Gantry.Compose.Reading;
using Gantry.Model.Stacks;

namespace Gantry.Compose.Editing;

/// <summary>The result of <see cref="ComposeFileEditor.Edit"/>.</summary>
public abstract record ComposeEditResult
{
    private ComposeEditResult() { }

    /// <param name="Diff">The changed file as a unified diff, which <c>git apply</c> takes; empty if it has the value already.</param>
    /// <param name="Description">The change as the message of a release.</param>
    public sealed record Edited(Bundle Bundle, string Diff, string Description) : ComposeEditResult;

    /// <param name="Reasons">At least one sentence.</param>
    public sealed record Refused(IReadOnlyList<string> Reasons) : ComposeEditResult
    {
        internal static Refused FromProblems(IEnumerable<ComposeProblem> problems) =>
            new([
                .. problems
                    .Where(problem => problem.Severity == ProblemSeverity.Error)
                    .Select(problem => $"{problem.Message} {problem.Hint}".TrimEnd()),
            ]);
    }
}
