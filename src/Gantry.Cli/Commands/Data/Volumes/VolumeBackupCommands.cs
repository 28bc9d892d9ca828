using System.CommandLine;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Model.Services;
using Gantry.Wire;

namespace Gantry.Cli.Commands.Data.Volumes;

/// <summary><c>gantry volume backup</c> and <c>gantry volume restore</c></summary>
internal static class VolumeBackupCommands
{
    public static Command CreateBackup(SharedArguments shared)
    {
        var (volume, file) = (
            shared.CreateVolumeArgument(),
            CreateFileArgument("File to write, s3://BUCKET/KEY, or - for standard output (default: VOLUME.tar)")
        );
        var endpoint = CreateEndpointOption();
        var node = shared.CreateNodeFilter("Node to read the volume from (default: the one with the current data)");
        var pause = new Option<bool>("--pause")
        {
            Description = "Pause the containers that use the volume briefly, so that the backup shows one moment",
        };
        var maxPause = TextOption.Create(
            "--max-pause",
            "End a pause that takes longer, and fail (default 5m)",
            "DURATION"
        );
        var command = new Command(
            "backup",
            "Save the content of a volume as a tar file with a checksum. Files that are written during the backup may be incomplete; use --pause to prevent this. "
                + "To back up a database, stop it first or use its own dump command"
        );
        return command
            .With(volume, file, node, pause, maxPause, endpoint, shared.Common.Silent)
            .WithAction(shared, async (context, ct) =>
            {
                if (context.IsGiven(maxPause) && !context.Get(pause))
                    throw CliException.CreateUsageError("--max-pause needs --pause.");
                var limit = context.Get(maxPause) is { } text
                    ? TimeOptionParser.Parse("--max-pause", text)
                    : VolumeBackupPolicy.DefaultMaxPause;
                var name = context.Get(volume);
                var location = new BackupLocation(
                    context.Get(file) ?? $"{name}.tar",
                    context.Get(endpoint),
                    context.Environment
                );
                await location.WriteAsync(
                    to =>
                        new VolumeBackupClient(context.Api).BackUpAsync(
                            name,
                            context.Get(node),
                            context.Get(pause) ? limit : null,
                            context.Printer.WriteWarning,
                            to,
                            ct
                        ),
                    ct
                );
                if (!context.Get(shared.Common.Silent))
                    context.Printer.WriteNote($"Saved volume {name} to {location}.");
                return ExitCode.Ok;
            });
    }

    public static Command CreateRestore(SharedArguments shared)
    {
        var (volume, file) = (
            shared.CreateVolumeArgument(),
            CreateFileArgument("Backup to read: a file, s3://BUCKET/KEY, or - for standard input (default: VOLUME.tar)")
        );
        var endpoint = CreateEndpointOption();
        var node = shared.CreateNodeFilter(
            "Node to write the volume to (default: the one with the current data). On another node, the result is a stale copy that no service uses"
        );
        var use = new Option<bool>("--use")
        {
            Description = "Make the restored copy the current one, like 'gantry volume use'",
        };
        var force = new Option<bool>("--force")
        {
            Description = "Stop the services that use the volume, and start them again after the restore",
        };
        var command = new Command(
            "restore",
            "Replace the content of a volume with a tar file of 'gantry volume backup'. The replaced data is kept. If the file is damaged, nothing is changed. For scheduled backups, see 'gantry backup restore'"
        );
        return command
            .With(volume, file, node, endpoint, force, use, shared.Common.Yes, shared.Common.Silent)
            .WithAction(shared, async (context, ct) =>
            {
                var name = context.Get(volume);
                var location = new BackupLocation(
                    context.Get(file) ?? $"{name}.tar",
                    context.Get(endpoint),
                    context.Environment
                );
                await using var from = await location.OpenAsync(ct);
                if (
                    !context.Get(shared.Common.Yes)
                    && !await ConfirmationPrompt.ConfirmAsync(
                        context,
                        preview: null,
                        $"Replace all data in volume {name}{(context.Get(node) is { } on ? $" on node {on}" : "")}?",
                        ct
                    )
                )
                    return ExitCode.Error;
                var result = await new VolumeBackupClient(context.Api).RestoreAsync(
                    name,
                    context.Get(node),
                    context.Get(force),
                    from,
                    ct
                );
                if (result.Warning is { } warning)
                    context.Printer.WriteWarning(warning);
                if (context.Get(use))
                    await VolumeHomeCommands.UseAsync(context, name, result.Node ?? "", ct);
                if (context.Get(use) || context.Get(force))
                    await new VolumeServiceMonitor(context, name, result.Node ?? "").WaitAsync(ct);
                if (!context.Get(shared.Common.Silent))
                    context.Printer.WriteNote(DescribeRestore(name, result, context.Get(use)));
                return ExitCode.Ok;
            });
    }

    private static string DescribeRestore(string volume, VolumeOperationResult result, bool isUsed) =>
        $"Restored volume {volume} on node {result.Node}."
        + (
            isUsed ? " This copy is now the current one."
            : result.IsStale
                ? $" This copy is stale: no service uses it. To make it the current one, run: gantry volume use {volume} --node {result.Node}"
            : ""
        );

    public static Option<string?> CreateEndpointOption() =>
        new("--endpoint-url")
        {
            Description =
                "URL of the S3 server, if it is not Amazon S3 (default: AWS_ENDPOINT_URL). Set the access key in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY",
            HelpName = "URL",
        };

    private static Argument<string?> CreateFileArgument(string description) =>
        new("FILE") { Description = description, Arity = ArgumentArity.ZeroOrOne };
}
