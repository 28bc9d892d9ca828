using System.CommandLine;
using System.Globalization;
using Gantry.Cli.Commands.Cluster.Operations;
using Gantry.Cli.Commands.Data.Volumes;
using Gantry.Cli.Output;
using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Data.Backups;

/// <summary><c>gantry backup restore</c>, <c>gantry backup cat</c> and <c>gantry volume failover</c></summary>
internal static class BackupRestoreCommands
{
    public static Command CreateRestore(SharedArguments shared)
    {
        var command = new Command(
            "restore",
            "Restore volumes from their backups. Their services restart, and the data that is replaced becomes a kept copy"
        );
        var name = command.AddArgument("NAME", "ID of a backup, or full name of a volume, a service or a stack");
        var at = command.AddText(
            "--at",
            "TIME",
            "Use the newest backups from this time or before: an age such as 2h, or a time such as 2026-01-31T12:00:00Z"
        );
        var newName = command.AddText(
            "--as",
            "NAME",
            "Restore into a new volume of this name. For a stack or several volumes, the name of the stack that gets the data"
        );
        var path = command.AddText(
            "--path",
            "PATH",
            "Restore only this file or folder of a volume. Its services restart only if it exists there"
        );
        var node = command.Declare(
            shared.CreateNodeFilter("Node to restore to (default: the one with the current data)")
        );
        var copySecrets = command.AddFlag(
            "--copy-secrets",
            "With --as, also give that stack the generated secrets that the data needs"
        );
        return command
            .With(shared.Common.Accept, shared.Common.Yes, shared.Common.DryRun, shared.Common.Detach)
            .WithAction(shared, (context, ct) =>
            {
                var time = TimeOptionParser.ParsePointInTime("--at", context.Get(at), context.Time.GetUtcNow());
                var request = new RestoreBackupRequest(
                    context.Get(name),
                    time is null ? null : DateTimeOffset.Parse(time, CultureInfo.InvariantCulture),
                    context.Get(newName),
                    context.Get(path),
                    context.Get(node)
                )
                {
                    CopiesSecrets = context.Get(copySecrets),
                };

                // A backup that is made while the user reads the plan must not take the place of the one in it.
                return RunAsync(
                    context,
                    plan =>
                        context.WithAnswers(
                            BackupApi.Restore.Bind(
                                request with
                                {
                                    At = plan?.Volumes.Max(volume => volume.DataFrom) ?? request.At,
                                }
                            )
                        ),
                    request.As is null ? "Replace the current data?" : null,
                    ct
                );
            });
    }

    public static Command CreateFailover(SharedArguments shared)
    {
        var command = new Command(
            "failover",
            "Replace the lost data of a volume with its standby copy, or else its newest backup. The writes since then are lost"
        );
        var volume = command.Declare(shared.CreateVolumeArgument());
        var node = command.Declare(
            shared.CreateNodeFilter(
                "Node that takes over (default: the one with the standby copy, or one that can run the services)"
            )
        );
        return command
            .With(shared.Common.Yes, shared.Common.DryRun, shared.Common.Detach)
            .WithAction(shared, (context, ct) =>
                RunAsync(
                    context,
                    plan =>
                        VolumeApi.FailOver.Bind(
                            context.Get(volume),
                            new VolumeFailoverRequest(context.Get(node), plan?.Volumes[0].DataFrom)
                        ),
                    "Give up these writes, and fail over?",
                    ct
                )
            );
    }

    public static Command CreateCat(SharedArguments shared)
    {
        var command = new Command(
            "cat",
            "Write the dump or one file of a backup to standard output, or a folder as a tar archive"
        );
        var name = command.AddArgument(
            "NAME",
            "ID of a backup, or full name of a volume or a service for its newest one"
        );
        var path = command.Declare(
            new Argument<string?>("PATH")
            {
                Description = "Path in the volume (default: the dump)",
                Arity = ArgumentArity.ZeroOrOne,
            }
        );
        return command.WithAction(shared, async (context, ct) =>
        {
            await using var answer = await context.Api.OpenAsync(
                BackupApi.ReadFile.Bind(context.Get(name)).WithQuery("path", context.Get(path)),
                ct
            );
            if (answer.FindHeader(BackupApi.OtherLineageHeader) is { } backup)
                context.Printer.WriteWarning($"Backup {backup} is of another lineage than the current data.");
            try
            {
                await answer.Body.CopyToAsync(context.Environment.OutBytes, ct);
            }
            catch (IOException ex) when (ex is HttpIOException || ex.InnerException is not null)
            {
                throw new CliException(
                    ExitCode.Error,
                    $"The output is incomplete: {ex.Message}",
                    "Test the backup with 'gantry backup verify'."
                );
            }

            return ExitCode.Ok;
        });
    }

    /// <param name="createRequest">Gets null for the dry run, and then its result.</param>
    /// <param name="question">Null if nothing is replaced.</param>
    private static async Task<int> RunAsync(
        CommandContext context,
        Func<RestorePlan?, ApiRequest<RestorePlan>> createRequest,
        string? question,
        CancellationToken ct
    )
    {
        var printer = context.Printer;
        var plan = await context.Api.CallAsync(createRequest(null).AsDryRun(), BackupCommands.CatalogTimeout, ct);
        var table = new TextTable(["VOLUME", "NODE", "FROM", "DATA AS OF"]);
        foreach (var volume in plan.Volumes)
            table.Add([
                volume.Name,
                volume.Node,
                volume.Backup is { } id ? $"backup {id}" : "standby copy",
                $"{volume.DataFrom:u} ({AgeFormatter.FormatAgo(context.Time.GetUtcNow(), volume.DataFrom)})",
            ]);
        printer.WriteTable(table);
        printer.Flush();
        ChangeEffects.Print(
            context,
            plan.Effects.Where(effect =>
                !plan.Warnings.Any(warning => warning.StartsWith(effect, StringComparison.Ordinal))
            )
        );
        foreach (var warning in plan.Warnings)
            printer.WriteWarning(warning);
        if (context.IsDryRun)
        {
            foreach (var danger in plan.Dangers ?? [])
                printer.WriteWarning($"This change would be refused: {danger.Describe()}");
            return ExitCode.Ok;
        }

        if (
            question is not null
            && !context.Get(context.Common.Yes)
            && !await ConfirmationPrompt.ConfirmAsync(printer, question, ct)
        )
            return ExitCode.Error;

        plan = await context.Api.CallAsync(createRequest(plan), BackupCommands.CatalogTimeout, ct);
        await new OperationMonitor(context, plan.Batch) { PrintsOnlyOutput = true }.FollowAsync(ct);
        if (context.Get(context.Common.Detach))
            return ExitCode.Ok;
        foreach (var volume in plan.Volumes)
            await new VolumeServiceMonitor(context, volume.Name, volume.Node).WaitAsync(ct);
        printer.WriteLine(
            $"Restored {string.Join(", ", plan.Volumes.Select(volume => $"{volume.Name} on {volume.Node}"))}."
        );
        return ExitCode.Ok;
    }
}
