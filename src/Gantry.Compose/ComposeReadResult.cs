using Gantry.Compose.Reading;
using Gantry.Model.Stacks;

namespace Gantry.Compose;

/// <summary>The result of reading a bundle: a stack, or all problems that prevent one.</summary>
public abstract record ComposeReadResult
{
    private ComposeReadResult() { }

    public sealed record ValidStack(StackSpec Stack, IReadOnlyList<ComposeProblem> Warnings) : ComposeReadResult
    {
        /// <summary>The variables that the stack uses without a default, and that are empty or not set.</summary>
        public IReadOnlyCollection<string> BlankVariables { get; init; } = [];

        /// <summary>The paths under <c>env_file</c> that have a name without a stored variable.</summary>
        public IReadOnlyCollection<string> EnvFiles { get; init; } = [];
    }

    /// <param name="Problems">At least one error, and the warnings, sorted by file and line.</param>
    public sealed record ValidationFailure(IReadOnlyList<ComposeProblem> Problems) : ComposeReadResult;
}
