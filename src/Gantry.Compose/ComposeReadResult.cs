using Gantry.Compose.Reading;
using Gantry.Model.Stacks;

namespace Gantry.Compose;

/// <summary>The result of reading a bundle: a stack, or all problems that prevent one.</summary>
public abstract record ComposeReadResult
{
    private ComposeReadResult() { }

    public sealed record ValidStack(StackSpec Stack, IReadOnlyList<ComposeProblem> Warnings) : ComposeReadResult;

    /// <param name="Problems">At least one error, and the warnings, sorted by file and line.</param>
    public sealed record ValidationFailure(IReadOnlyList<ComposeProblem> Problems) : ComposeReadResult;
}
