using Gantry.Compose;
using Gantry.Model.Stacks;

namespace Gantry.Manager.Features.Stacks;

/// <summary>The manager's only access to the compose reader.</summary>
internal static class UploadedComposeReader
{
    public static ComposeReadOutcome Read(string stack, Bundle bundle)
    {
        var variables = BundleFileClassifier.Variables(bundle);
        if (variables.Problems.Count > 0)
            return Invalid(variables.Problems, bundle);
        var (whole, texts) = (bundle with { Variables = variables.Values }, new ParsedYamlCache());
        return ComposeReader.Read(stack, whole, texts) switch
        {
            ComposeReadResult.ValidStack accepted => new ComposeReadOutcome.ParsedCompose(
                accepted.Stack,
                [.. accepted.Warnings.Where(w => w.Severity is ProblemSeverity.Warning).Select(ComposeProblemFormatter.Plain)],
                [.. accepted.Warnings.Where(w => w.Severity is ProblemSeverity.Notice).Select(ComposeProblemFormatter.Plain)],
                whole.Variables,
                BundleFileClassifier.NamedFiles(accepted.Stack, whole, texts)),
            ComposeReadResult.ValidationFailure refused => Invalid(refused.Problems, bundle),
            var other => throw new InvalidOperationException($"Unexpected result of reading the compose files: {other}."),
        };
    }

    private static ComposeReadOutcome.Invalid Invalid(IReadOnlyList<ComposeProblem> problems, Bundle bundle) =>
        new([.. problems.Select(p => ComposeProblemFormatter.Write([p], bundle).TrimEnd())]);
}
