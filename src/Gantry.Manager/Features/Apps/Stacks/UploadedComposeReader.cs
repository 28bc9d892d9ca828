using Gantry.Compose;
using Gantry.Compose.Interpolation;
using Gantry.Compose.Reading;
using Gantry.Model.Api;
using Gantry.Model.Stacks;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>Reads the compose files of a request.</summary>
internal static class UploadedComposeReader
{
    public static ComposeReadOutcome Read(string stack, Bundle bundle)
    {
        var variables = BundleFileClassifier.ReadVariables(bundle);
        if (variables.Problems.Count > 0)
            return ToInvalidOutcome(variables.Problems, bundle);
        var (whole, yamlCache) = (bundle with { Variables = variables.Values }, new ParsedYamlCache());
        return ComposeReader.Read(stack, whole, yamlCache) switch
        {
            ComposeReadResult.ValidStack accepted => new ComposeReadOutcome.ParsedCompose(
                accepted.Stack,
                Group(accepted.Warnings, ProblemSeverity.Warning),
                [
                    .. DescribeCutValues(variables, bundle, accepted.Warnings),
                    .. Group(accepted.Warnings, ProblemSeverity.Notice),
                ],
                whole.Variables,
                BundleFileClassifier.GetReferencedFiles(accepted.Stack, whole, yamlCache),
                accepted.BlankVariables
            ),
            ComposeReadResult.ValidationFailure failure => ToInvalidOutcome(failure.Problems, bundle),
            var other => throw new InvalidOperationException(
                $"Unexpected result of reading the compose files: {other}."
            ),
        };
    }

    private static List<WarningGroup> Group(IReadOnlyList<ComposeProblem> problems, ProblemSeverity severity) =>
        [
            .. from problem in problems
            where problem.Severity == severity
            group ComposeProblemFormatter.FormatSingleLine(problem) by problem.Code into same
            select new WarningGroup(same.Key, [.. same]),
        ];

    private static ComposeReadOutcome.Invalid ToInvalidOutcome(IReadOnlyList<ComposeProblem> problems, Bundle bundle) =>
        new(
            [.. problems.Select(p => ComposeProblemFormatter.Write([p], bundle).TrimEnd())],
            [.. problems.Select(FindMissingFile).OfType<string>().Distinct()]
        );

    private static string? FindMissingFile(ComposeProblem problem) =>
        problem.Code is "variable_required" or "variable_not_set" ? ".env" : problem.MissingFile;

    // The command line reads .env itself, and says the same. A service with that env_file has its own warning.
    private static IEnumerable<WarningGroup> DescribeCutValues(
        DotenvParseResult variables,
        Bundle bundle,
        IReadOnlyList<ComposeProblem> warnings
    )
    {
        var messages = variables
            .CutValues.Where(cut => bundle.StoredVariables?.ContainsKey(cut.Name) is not true)
            .Select(cut => cut.Describe())
            .Except(warnings.Select(warning => warning.Message))
            .ToList();
        return messages is [] ? [] : [new("cut_value", messages)];
    }
}
