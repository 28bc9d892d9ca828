using System.CommandLine;
using Gantry.Cli.Commands;
using Gantry.Cli.Output;
using Gantry.Hosting;
using Gantry.Model.Nodes;

namespace Gantry.Commands;

/// <summary>
/// <c>gantry server</c>: flags override <c>GANTRY_*</c> variables, which override the configuration file. The defaults
/// suit a single machine.
/// </summary>
internal static class RunServerCommand
{
    public static Command Create(CliEnvironment environment)
    {
        var options = new NodeOptions(NodeRole.Manager);
        var noWorker = new Option<bool>("--no-worker")
        {
            Description = "Run only the manager. The node runs no tasks, DNS or ingress, and needs no Docker Engine",
        };
        var restore = TextOption.Create(
            "--restore",
            "Restore this cluster backup before starting: a file, s3://BUCKET/KEY, or s3://BUCKET for the newest one there. An existing database is moved aside",
            "FILE"
        );
        var recoveryKey = TextOption.Create(
            "--recovery-key-file",
            "File with the recovery key for --restore (default: the key in the data directory)",
            "FILE"
        );
        var asCopy = new Option<bool>("--as-copy")
        {
            Description =
                "With --restore: start a separate cluster for a rehearsal. It only reads the backups of the original, and its stacks are stopped",
        };
        var prepareRecovery = new Option<bool>("--prepare-recovery") { Hidden = true };
        var command = new Command("server", "Run a Gantry server: a manager and a worker in one process")
        {
            RunEtcdCommand.Create(),
            UninstallCommands.CreateForServer(environment),
        };
        options.AddTo(command);
        command
            .With(noWorker, restore, recoveryKey, asCopy, prepareRecovery)
            .SetAction(
                async (parseResult, ct) =>
                {
                    var configuration = options.ReadConfiguration(parseResult, environment);
                    var settings = options.Read(configuration) with { HasWorker = !parseResult.GetValue(noWorker) };
                    using var process = new NodeProcess(settings, environment)
                    {
                        // Flags only: a setting that was left in a file must not restore an old backup months later.
                        RestoreFrom = parseResult.GetValue(restore),
                        RecoveryKeyFile = parseResult.GetValue(recoveryKey),
                        RestoresCopy = parseResult.GetValue(asCopy),
                        PreparesRecovery = parseResult.GetValue(prepareRecovery),
                    };
                    return await process.RunAsync(NodeRole.Manager, ct);
                }
            );
        return command;
    }
}
