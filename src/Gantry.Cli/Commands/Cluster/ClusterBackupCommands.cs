using System.CommandLine;
using Gantry.Backup.Archive;
using Gantry.Cli.Client;
using Gantry.Cli.Commands.Volumes;
using Gantry.Cli.Output;
using Gantry.Client.Routes;

namespace Gantry.Cli.Commands.Cluster;

/// <summary><c>gantry cluster backup</c>, and its subcommands for single backups and their key.</summary>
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
            .With(file, endpoint, CreateKey(shared), CreateVerify(shared))
            .With(
                ScheduledBackupCommands.CreateLs(shared),
                ScheduledBackupCommands.CreateRun(shared),
                ScheduledBackupCommands.CreateConfigure(shared)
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

    private static Command CreateKey(SharedArguments shared) =>
        new Command(
            "key",
            "Print the recovery key, which decrypts all backups of the cluster. Keep it outside the cluster, and apart from the backups"
        ).WithAction(shared, async (context, ct) =>
        {
            var request = BackupApi.ExportRecoveryKey;
            context.Printer.WriteLine((await context.Api.CallAsync(request, ct)).Key);
            return ExitCode.Ok;
        });

    private static Command CreateVerify(SharedArguments shared)
    {
        var file = new Argument<string>("BACKUP") { Description = "A file, s3://BUCKET/KEY, or - for standard input" };
        var keyFile = TextOption.Create(
            "--recovery-key-file",
            "File with the recovery key. Without it, only the checksum is compared",
            "FILE"
        );
        var endpoint = VolumeBackupCommands.CreateEndpointOption();
        return new Command(
            "verify",
            "Check that a cluster backup is intact, and that the recovery key decrypts it. Needs no server"
        )
            .With(file, keyFile, endpoint)
            .WithAction(shared, async (context, ct) =>
            {
                var archive = await new BackupLocation(
                    context.Get(file),
                    context.Get(endpoint),
                    context.Environment
                ).ReadClusterArchiveAsync(ct);
                Print(
                    context.Printer,
                    archive.Manifest,
                    context.Get(keyFile) is { } path ? archive.Decrypt(RecoveryKey.ReadFile(path)) : null
                );
                return ExitCode.Ok;
            });
    }

    private static void Print(Printer printer, BackupManifest manifest, BackupContent? content)
    {
        printer.WriteLine(
            TerminalTextSanitizer.Sanitize(
                $"Backup of cluster {manifest.ClusterId}, made at {manifest.CreatedAt:u} by Gantry {manifest.Version}."
            )
        );
        printer.WriteLine(
            content is null
                ? "Its checksum is correct. To check that you can decrypt it, pass --recovery-key-file."
                : $"It is intact, and the key decrypts it: {content.Objects.Count} objects, {content.Events.Sum(events => events.Count)} events."
        );
        if (manifest.HasPassphrase)
            printer.WriteLine("Its secrets also need their passphrase.");
        if (manifest.IsNewerThan(ProductVersion.Text))
            printer.WriteWarning($"This is Gantry {ProductVersion.Text}, which is too old to restore it.");
    }
}
