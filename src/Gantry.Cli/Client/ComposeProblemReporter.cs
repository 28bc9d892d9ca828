using Gantry.Cli.Output;
using Gantry.Compose;
using Gantry.Compose.Reading;
using Gantry.Model.Stacks;

namespace Gantry.Cli.Client;

/// <summary>Reports why compose files were rejected, with the lines concerned.</summary>
internal static class ComposeProblemReporter
{
    public static CliException ToException(ComposeReadResult.ValidationFailure failure, Bundle bundle) =>
        ToException(failure.Problems, bundle);

    public static CliException ToException(IReadOnlyList<ComposeProblem> problems, Bundle bundle)
    {
        var errors = problems.Count(p => p.Severity == ProblemSeverity.Error);
        var count = errors switch
        {
            0 => "are warnings",
            1 => "is an error",
            _ => $"are {errors} errors",
        };
        return new CliException(
            ExitCode.Validation,
            $"There {count} in {string.Join(", ", bundle.ComposeFiles.Select(f => f.Path))}."
        )
        {
            Details = ComposeProblemFormatter.Write(problems, bundle).TrimEnd('\n').Split('\n'),
        };
    }
}
