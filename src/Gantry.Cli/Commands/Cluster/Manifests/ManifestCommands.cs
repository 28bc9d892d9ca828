using System.CommandLine;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Compose.Manifests;
using Gantry.Compose.Projects;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Cluster.Manifests;

/// <summary><c>gantry apply</c>, and <c>gantry plan</c> of a manifest.</summary>
internal static class ManifestCommands
{
    public static Command CreateApply(SharedArguments shared)
    {
        var command = new Command(
            "apply",
            "Set up the nodes, shared volumes, S3 stores, Swarms, K3s clusters and stacks of a manifest"
        );
        var file = command.Declare(
            new Option<string>("--file", "-f")
            {
                Description = "The manifest",
                HelpName = "FILE",
                Required = true,
            }
        );
        var prune = command.AddFlag(
            "--prune",
            "Also remove what this manifest has created, but no longer contains. Data is kept"
        );
        return command
            .With(shared.Common.Yes, shared.Common.DryRun, shared.Common.Accept, shared.Common.Verbose)
            .WithAction(shared, async (context, ct) =>
            {
                var steps = await PlanAsync(context, context.Get(file)!, context.Get(prune), ct);
                return context.IsDryRun ? ExitCode.Ok : await RunAsync(context, steps, ct);
            });
    }

    /// <summary>Prints the plan of a file, if it is a manifest.</summary>
    /// <returns>Whether applying it would change anything; null if it is not a manifest.</returns>
    public static async Task<bool?> TryPlanAsync(
        CommandContext context,
        string path,
        bool prunes,
        CancellationToken ct
    ) =>
        Path.GetFullPath(path, context.Environment.WorkingDirectory) is var file
        && new FileInfo(file) is { Exists: true, Length: > 0 }
        && ManifestReader.IsManifest(await ComposeProjectFileReader.ReadAsync("compose file", path, file, ct))
            ? (await PlanAsync(context, path, prunes, ct)).Count > 0
            : null;

    private static async Task<List<ManifestStep>> PlanAsync(
        CommandContext context,
        string path,
        bool prunes,
        CancellationToken ct
    )
    {
        var file = Path.GetFullPath(path, context.Environment.WorkingDirectory);
        var manifest = ManifestReader.Read(
            path,
            await ComposeProjectFileReader.ReadAsync("manifest", path, file, ct),
            out var problems
        )
            ?? throw new CliException(ExitCode.Validation, $"{path} has errors. Nothing was changed.")
            {
                Details = [.. problems.Select(problem => $"{problem}")],
            };

        var steps = await new ManifestPlanner(context, manifest, Path.GetDirectoryName(file)!).PlanAsync(prunes, ct);
        foreach (var line in steps.Select(step => $"{step}").DefaultIfEmpty("No changes."))
            context.Printer.WriteLine(TerminalTextSanitizer.Sanitize(line));
        context.Printer.Flush();
        return steps;
    }

    // The leader carries out each step, and each is safe to repeat. See decision 0059.
    private static async Task<int> RunStepAsync(CommandContext context, ManifestStep step, CancellationToken ct)
    {
        var backoff = new ReconnectBackoff(context.Time);
        backoff.Reset();
        for (var isRepeated = false; ; isRepeated = true)
        {
            try
            {
                return await step.RunAsync(ct);
            }
            catch (CliException ex)
                when (isRepeated && step.Kind == PlannedChangeType.Remove && ex.ExitCode == ExitCode.NotFound)
            {
                return ExitCode.Ok;
            }
            catch (CliException ex)
                when (ex.Code
                        is FailoverProtocol.AlreadyApplied
                            or FailoverProtocol.LeaderChanged
                            or FailoverProtocol.NoLeader
                    && backoff.RecordFailure(wasOpen: false)
                )
            {
                await backoff.WaitAsync(ct);
            }
        }
    }

    private static async Task<int> RunAsync(CommandContext context, List<ManifestStep> steps, CancellationToken ct)
    {
        if (
            steps.Where(step => step.IsDestructive).Select(step => step.Subject).ToList() is { Count: > 0 } removed
            && !context.Get(context.Common.Yes)
            && !await ConfirmationPrompt.ConfirmAsync(
                context.Printer,
                $"This removes all or part of {string.Join(", ", removed)}. Apply it?",
                ct
            )
        )
            return ExitCode.Error;

        foreach (var step in steps)
        {
            try
            {
                if (await RunStepAsync(context, step, ct) is not ExitCode.Ok and var code)
                    return code;
            }
            catch (CliException ex)
            {
                context.Printer.WriteNote("The later steps were not run. Apply the manifest again to continue.");
                throw ex.WithSubject(step.Subject);
            }
        }

        return ExitCode.Ok;
    }
}
