using System.CommandLine;
using Gantry.Backup.Archive;
using Gantry.Cli.Client;
using Gantry.Cli.Commands.Cluster.Administration;
using Gantry.Cli.Commands.Data.Volumes;
using Gantry.Cli.Output;
using Gantry.Client.Routes;

namespace Gantry.Cli.Commands.Data.Backups;

/// <summary><c>gantry cluster backup</c></summary>
internal static class ClusterBackupCommands
{
    public static Command Create(SharedArguments shared)
    {
        var command = new Command(
            "backup",
            "Save the stacks, secrets, users, events and keys of the cluster in an encrypted file. Volumes are not included. Restore it with 'gantry server --restore'"
        );
        var file = command.AddArgument("FILE", "File to write, s3://BUCKET/KEY, or - for standard output");
        var endpoint = command.Declare(VolumeBackupCommands.CreateEndpointOption());
        return command.WithAction(shared, async (context, ct) =>
        {
            var location = new BackupLocation(context.Get(file), context.Get(endpoint), context.Environment);
            await location.WriteAsync(
                async to =>
                {
                    var bytes = await context.Api.GetBytesAsync(BackupApi.Download, ct);
                    var archive = await ClusterArchive.ReadAsync(new MemoryStream(bytes.ToArray()), ct);
                    await to.WriteAsync(archive.Bytes, ct);
                },
                ct
            );
            context.Printer.WriteNote($"Saved the backup to {location}.");
            ClusterStatusCommand.WarnAboutKey(context.Printer, await ClusterStatusCommand.ReadAsync(context, ct));
            return ExitCode.Ok;
        });
    }
}
