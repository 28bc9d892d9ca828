using System.CommandLine;
using Gantry.Backup.Archive;
using Gantry.Cli.Client;
using Gantry.Cli.Commands.Cluster.Administration;
using Gantry.Cli.Commands.Data.Volumes;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Backups;

namespace Gantry.Cli.Commands.Data.Backups;

/// <summary><c>gantry backup verify</c></summary>
internal static class BackupVerifyCommand
{
    public static Command Create(SharedArguments shared)
    {
        var command = new Command(
            "verify",
            "Restore the newest backup of a service or the cluster as a test. For a file, check without a server that it is intact, and that the key decrypts it"
        );
        var backup = command.AddArgument(
            "BACKUP",
            "Full name of a service, 'cluster', or one backup of the cluster: a file, s3://BUCKET/KEY, or - for standard input"
        );
        var keyFile = command.AddText(
            "--recovery-key-file",
            "FILE",
            "For a backup of the cluster: file with the recovery key. Without it, only the checksum is compared"
        );
        var endpoint = command.Declare(VolumeBackupCommands.CreateEndpointOption());
        return command.WithAction(shared, async (context, ct) =>
        {
            var name = context.Get(backup);
            var isName =
                name == BackupStatus.Cluster
                || (
                    name.Contains('_')
                    && !name.Contains('/')
                    && !name.EndsWith(ClusterArchive.Extension, StringComparison.Ordinal)
                );
            if (isName && !context.IsGiven(keyFile) && !context.IsGiven(endpoint))
                return await DrillAsync(context, name, ct);
            var archive = await new BackupLocation(
                name,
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

    private static async Task<int> DrillAsync(CommandContext context, string name, CancellationToken ct)
    {
        await context.Api.SendAsync(BackupApi.Verify.Bind(new RunBackupRequest(name)), ct);
        var status = await ClusterStatusCommand.WaitAsync(
            context,
            current => FindDrill(current) is not { IsInProgress: true },
            ct
        );
        if (FindDrill(status) is not { Problem: null, Duration: { } duration })
            throw new CliException(
                ExitCode.Error,
                $"The drill of {name} failed. {FindDrill(status)?.Problem ?? "Its x-gantry.backup was removed."}"
            );
        context.Printer.WriteLine(
            $"The newest backup of {name} has passed its drill in {Math.Ceiling(duration.TotalSeconds):0} s."
        );
        if (status.Backups.First(backup => backup.Name == name).Warning is { } warning)
            context.Printer.WriteWarning(warning);
        return ExitCode.Ok;

        DrillItem? FindDrill(ClusterStatus current) => current.Backups.FirstOrDefault(b => b.Name == name)?.Drill;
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
        if (manifest.FindVersionProblem(ProductVersion.Text) is not null)
            printer.WriteWarning($"This is Gantry {ProductVersion.Text}, which is too old to restore it.");
    }
}
