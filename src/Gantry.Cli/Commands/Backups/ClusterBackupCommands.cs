using System.CommandLine;
using Gantry.Backup.Archive;
using Gantry.Cli.Client;
using Gantry.Cli.Commands.Cluster;
using Gantry.Cli.Commands.Volumes;
using Gantry.Cli.Output;
using Gantry.Client.Routes;

namespace Gantry.Cli.Commands.Backups;

/// <summary><c>gantry cluster backup</c>, with the earlier spellings of <c>gantry backup …</c> as subcommands.</summary>
internal static class ClusterBackupCommands
{
    public static Command Create(SharedArguments shared)
    {
        // Optional for the parser, which would otherwise require it before a subcommand too.
        var file = new Argument<string?>("FILE")
        {
            Description = "File to write, s3://BUCKET/KEY, or - for standard output",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var endpoint = VolumeBackupCommands.CreateEndpointOption();
        var command = new Command(
            "backup",
            "Save the stacks, secrets, users, events and keys of the cluster in an encrypted file. Volumes are not included. Restore it with 'gantry server --restore'"
        )
            .With(file, endpoint, BackupCommands.CreateKey(shared), BackupVerifyCommand.Create(shared))
            .With(
                BackupCommands.CreateLs(shared),
                BackupCommands.CreateRun(shared),
                BackupCommands.CreateConfigure(shared)
            )
            .WithAction(shared, async (context, ct) =>
            {
                var place = context.Get(file)
                    ?? throw CliException.CreateUsageError(
                        "No file given.",
                        "For example: gantry cluster backup cluster.backup"
                    );
                var location = new BackupLocation(place, context.Get(endpoint), context.Environment);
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
        foreach (var subcommand in command.Subcommands)
            subcommand.Validators.Add(result =>
            {
                if ((result.GetValue(file) ?? result.GetValue(endpoint)) is not null)
                    result.AddError($"Put arguments and options after '{subcommand.Name}'.");
            });
        return command;
    }
}
