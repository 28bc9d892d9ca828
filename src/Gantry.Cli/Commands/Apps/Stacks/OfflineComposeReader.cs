using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Compose;
using Gantry.Compose.Projects;
using Gantry.Compose.Reading;
using Gantry.Model.Api;
using Gantry.Model.Services;
using Gantry.Model.Stacks;

namespace Gantry.Cli.Commands.Apps.Stacks;

/// <summary>Reads compose files without a server, using the server's code.</summary>
internal sealed class OfflineComposeReader(CommandContext context, StackFileOptions options, string? stack)
{
    public async Task<int> ValidateAsync(bool isStrict, bool isJson, CancellationToken ct)
    {
        var gathered = await GatherAsync(ct);
        if (isJson)
            return PrintReport(gathered, isStrict);
        if (
            isStrict
            && gathered.Reading is ComposeReadResult.ValidStack read
            && read.Warnings.Any(w => w.Severity is ProblemSeverity.Warning)
        )
            throw ComposeProblemReporter.ToException(read.Warnings, gathered.Bundle);
        var accepted = GetValidStack(gathered);
        var rejections = FindDeployProblems(accepted.Stack, gathered);
        foreach (var rejection in rejections)
            context.Printer.WriteNote($"A deploy would be rejected: {TerminalTextSanitizer.Sanitize(rejection)}");
        if (!context.Get(context.Common.Silent))
            context.Printer.WriteLine(
                $"Stack {accepted.Stack.Name}: {FormatCount(accepted.Stack.Services.Count(s => !PreDeployJob.Matches(s)), "service")}, {FormatVerdict(accepted, rejections.Count > 0)}."
            );
        return ExitCode.Ok;
    }

    private static List<string> FindDeployProblems(StackSpec? stack, GatheredComposeBundle gathered) =>
        stack is null ? [] : [.. UnsupportedFeatureDetector.FindProblems(stack), .. gathered.ContentProblems];

    private static string FormatVerdict(ComposeReadResult.ValidStack accepted, bool isRefusedLater)
    {
        var warnings = accepted.Warnings.Count(w => w.Severity is ProblemSeverity.Warning);
        var found = warnings == 0 ? "no problems found" : $"no errors, {FormatCount(warnings, "warning")}";
        return isRefusedLater ? $"{found}, but a deploy would be rejected" : found;
    }

    private static string FormatCount(int count, string subject) => $"{count} {subject}{(count == 1 ? "" : "s")}";

    private int PrintReport(GatheredComposeBundle gathered, bool isStrict)
    {
        var (stack, found) = gathered.Reading switch
        {
            ComposeReadResult.ValidStack accepted => (accepted.Stack, accepted.Warnings),
            ComposeReadResult.ValidationFailure failure => (null, failure.Problems),
            _ => throw new InvalidOperationException(
                $"Unexpected result of reading the compose files: {gathered.Reading.GetType().Name}."
            ),
        };
        var report = ComposeValidationReport.Create(
            gathered.StackName,
            stack,
            isStrict ? [.. found.Select(AsStrict)] : found,
            gathered.Bundle,
            FindDeployProblems(stack, gathered)
        );
        context.Printer.WriteLine(JsonFormatter.Format(report, CliJsonContext.Default.ComposeValidationReport));
        return report.Valid ? ExitCode.Ok : ExitCode.Validation;
    }

    private static ComposeProblem AsStrict(ComposeProblem problem) =>
        problem.Severity is ProblemSeverity.Warning ? problem with { Severity = ProblemSeverity.Error } : problem;

    public Task<GatheredComposeBundle> GatherAsync(CancellationToken ct) =>
        new DeployRequestBuilder(context, options, stack, prune: true, strict: false).GatherOfflineAsync(ct);

    /// <summary>Returns the stack and prints its warnings.</summary>
    /// <exception cref="CliException">The files are invalid.</exception>
    public ComposeReadResult.ValidStack GetValidStack(GatheredComposeBundle gathered)
    {
        if (gathered.Reading is ComposeReadResult.ValidationFailure failure)
            throw ComposeProblemReporter.ToException(failure, gathered.Bundle);
        var accepted = (ComposeReadResult.ValidStack)gathered.Reading;
        foreach (var warning in accepted.Warnings)
            context.Printer.WriteNote(TerminalTextSanitizer.Sanitize(warning.ToString()));
        return accepted;
    }
}
