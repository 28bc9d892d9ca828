using System.CommandLine;
using Gantry.Client;
using Gantry.Compose;
using Gantry.Manager.Control;
using Gantry.Model.Api;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Output;

namespace Gantry.Commands;

/// <summary>Reads compose files without a server, using the server's code.</summary>
internal sealed class OfflineComposeReader(CommandContext session, StackFileOptions options, string? stack)
{
    public async Task<int> ValidateAsync(bool isStrict, bool isJson, CancellationToken ct)
    {
        var gathered = await GatherAsync(ct);
        if (isJson)
            return PrintReport(gathered, isStrict);
        if (isStrict && gathered.Reading is ComposeReadResult.ValidStack read && read.Warnings.Any(w => w.Severity is ProblemSeverity.Warning))
            throw ComposeProblemReporter.Of(read.Warnings, gathered.Bundle);
        var accepted = Accepted(gathered);
        var refusals = DeployRefusals(accepted.Stack, gathered);
        foreach (var refusal in refusals)
            session.Printer.Note($"A deploy would be rejected: {TerminalTextSanitizer.Of(refusal)}");
        if (!session.Get(session.Common.Silent))
            session.Printer.Line($"Stack {accepted.Stack.Name}: {Count(accepted.Stack.Services.Count(s => !PreDeployJob.Matches(s)), "service")}, {Verdict(accepted, refusals.Count > 0)}.");
        return ExitCode.Ok;
    }

    private static List<string> DeployRefusals(StackSpec? stack, GatheredComposeBundle gathered) =>
        stack is null ? [] : [.. UnsupportedFeatureDetector.Problems(stack), .. gathered.ContentProblems];

    private static string Verdict(ComposeReadResult.ValidStack accepted, bool isRefusedLater)
    {
        var warnings = accepted.Warnings.Count(w => w.Severity is ProblemSeverity.Warning);
        var found = warnings == 0 ? "no problems found" : $"no errors, {Count(warnings, "warning")}";
        return isRefusedLater ? $"{found}, but a deploy would be rejected" : found;
    }

    private static string Count(int count, string thing) => $"{count} {thing}{(count == 1 ? "" : "s")}";

    private int PrintReport(GatheredComposeBundle gathered, bool isStrict)
    {
        var (stack, found) = gathered.Reading switch
        {
            ComposeReadResult.ValidStack accepted => (accepted.Stack, accepted.Warnings),
            ComposeReadResult.ValidationFailure refused => (null, refused.Problems),
            _ => throw new InvalidOperationException($"Unexpected result of reading the compose files: {gathered.Reading.GetType().Name}."),
        };
        var report = ComposeValidationReport.Of(gathered.StackName, stack, isStrict ? [.. found.Select(AsStrict)] : found, gathered.Bundle, DeployRefusals(stack, gathered));
        session.Printer.Line(JsonFormatter.Of(report, CliJsonContext.Default.ComposeValidationReport));
        return report.Valid ? ExitCode.Ok : ExitCode.Validation;
    }

    private static ComposeProblem AsStrict(ComposeProblem problem) => problem.Severity is ProblemSeverity.Warning ? problem with { Severity = ProblemSeverity.Error } : problem;

    public Task<GatheredComposeBundle> GatherAsync(CancellationToken ct) =>
        new DeployRequestBuilder(session, options, stack, prune: true, strict: false).GatherOfflineAsync(ct);

    /// <summary>Returns the stack and prints its warnings.</summary>
    /// <exception cref="CliException">The files are invalid.</exception>
    public ComposeReadResult.ValidStack Accepted(GatheredComposeBundle gathered)
    {
        if (gathered.Reading is ComposeReadResult.ValidationFailure refused)
            throw ComposeProblemReporter.Of(refused, gathered.Bundle);
        var accepted = (ComposeReadResult.ValidStack)gathered.Reading;
        foreach (var warning in accepted.Warnings)
            session.Printer.Note(TerminalTextSanitizer.Of(warning.ToString()));
        return accepted;
    }
}

/// <summary><c>gantry validate</c>: checks compose files as a deploy would, but offline.</summary>
internal static class ValidateCommand
{
    public static Command Create(SharedArguments parts)
    {
        var stack = SharedArguments.Optional(parts.Stack(), "Stack name (default: `name:` in the compose file, or the directory name)");
        var files = new StackFileOptions();
        var strict = new Option<bool>("--strict") { Description = "Treat warnings as errors" };
        var command = new Command("validate", "Check compose files for errors. Works without a server");
        var output = new Option<string?>("--output", "-o")
        {
            Description = "Output format: text, or json with the fields valid, stack and problems",
            HelpName = "FORM",
            CompletionSources = { "text", "json" },
        };
        return files.AddTo(command).With(stack, strict, output, parts.Common.Silent)
            .Does(parts, (session, ct) =>
            {
                session.RefuseSilentOutput(output);
                var isJson = session.Get(output) switch
                {
                    null or "text" => false,
                    "json" => true,
                    var other => throw CliException.Usage($"-o {other}: must be text or json."),
                };
                return new OfflineComposeReader(session, files, session.Get(stack)).ValidateAsync(session.Get(strict), isJson, ct);
            });
    }
}

/// <summary>The options of a deploy or plan. Gathering reads the files and builds the request.</summary>
internal sealed class DeployRequestBuilder(
    CommandContext session,
    StackFileOptions options,
    string? stack,
    bool prune,
    bool strict,
    ImageTagResolutionMode resolveImage = ImageTagResolutionMode.Changed,
    string? message = null,
    bool builds = false)
{
    private readonly LocalImageUploader _images = new(session.Api);

    private ComposeFileOptions Source => new(
        session.All(options.Files),
        session.All(options.EnvFiles),
        session.All(options.Profiles),
        stack ?? session.Get(options.ProjectName),
        session.Get(options.ProjectDirectory),
        session.Get(options.AllowOutside));

    /// <param name="isDryRun">Images are not sent to the cluster.</param>
    public async Task<(string Stack, DeployRequest Request)> GatherAsync(bool isDryRun, CancellationToken ct)
    {
        var gathered = Told(await new ComposeBundleGatherer(session.Environment).GatherWholeAsync(Source, ct));
        if (builds && gathered is { Reading: ComposeReadResult.ValidStack(var stack, _), Bundle.ProjectDirectory: { } folder })
        {
            var images = await new ImageBuilder(session.Environment, session.IsQuiet).RunAsync(stack, folder, ct);
            gathered = gathered with { Bundle = gathered.Bundle with { BuiltImages = images } };
        }

        if (gathered.Reading is ComposeReadResult.ValidStack read)
        {
            var wanted = read.Stack.Services.Where(s => gathered.Bundle.BuiltImages.ContainsKey(s.Name) || (resolveImage == ImageTagResolutionMode.Changed && ImageDigestPinner.MayBeLocal(s)));
            gathered = gathered with { Bundle = await _images.AddToAsync(gathered.Bundle, [.. wanted], isDryRun, ct) };
        }

        var name = gathered.StackName ?? throw ComposeProblemReporter.Of((ComposeReadResult.ValidationFailure)gathered.Reading, gathered.Bundle);
        return (name, new DeployRequest(gathered.Bundle, prune, strict, message, resolveImage));
    }

    /// <inheritdoc cref="LocalImageUploader.WithUnsent"/>
    public StackChangeResponse WithUnsentImages(StackChangeResponse plan) => plan with { Plan = _images.WithUnsent(plan.Plan) };

    /// <summary>Like <see cref="GatherAsync"/>, but without registry logins, for commands that do not contact the server.</summary>
    public async Task<GatheredComposeBundle> GatherOfflineAsync(CancellationToken ct)
    {
        var gatherer = new ComposeBundleGatherer(session.Environment);
        var gathered = Told(await gatherer.GatherAsync(Source, ct));
        return gathered with { ContentProblems = gatherer.ContentProblems(Source, gathered) };
    }

    private GatheredComposeBundle Told(GatheredComposeBundle gathered)
    {
        foreach (var note in gathered.Notes)
            session.Printer.Note(TerminalTextSanitizer.Of(note));
        return gathered;
    }
}
