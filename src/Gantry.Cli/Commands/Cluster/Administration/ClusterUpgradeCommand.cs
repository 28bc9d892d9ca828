using System.CommandLine;
using System.Net.WebSockets;
using System.Security.Cryptography;
using Gantry.Cli.Client;
using Gantry.Cli.Commands.Cluster.Operations;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Threading;
using Gantry.Wire;

namespace Gantry.Cli.Commands.Cluster.Administration;

/// <summary><c>gantry cluster upgrade</c></summary>
internal static class ClusterUpgradeCommand
{
    private const string FollowHint = "The upgrade continues. Follow it with 'gantry cluster upgrade'.";

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    public static Command Create(SharedArguments shared)
    {
        var timeout = new TimeoutOption("The upgrade", minutes: 30);
        var command = new Command(
            "upgrade",
            "Back up the cluster, then upgrade Gantry on one node at a time. Containers keep running"
        );
        var to = command.AddText(
            "--to",
            "FILE",
            "The new gantry binary. Without it, the command follows the last upgrade"
        );
        var nodeTimeout = command.AddText(
            "--node-timeout",
            "DURATION",
            "How long a node may take to become healthy before it returns to its old binary (default 60s)"
        );
        return command
            .With(timeout.Option, shared.Common.DryRun)
            .WithAction(shared, async (context, ct) =>
            {
                var limit = timeout.GetTimeout(context) ?? Timeout.InfiniteTimeSpan;
                var perNode = TimeOptionParser.Parse("--node-timeout", context.Get(nodeTimeout) ?? "60s");
                var file = context.Get(to);
                if (file is null && (context.IsDryRun || context.IsGiven(nodeTimeout)))
                    throw CliException.CreateUsageError("--dry-run and --node-timeout need --to.");
                var status = file is null ? await ReadAsync(context, ct) : await StartAsync(context, file, perNode, ct);
                var upgrade = status.Upgrade
                    ?? throw CliException.CreateUsageError("No upgrade was started.", "Start one with --to FILE.");
                if (context.IsDryRun)
                    context.Printer.WriteLine($"All nodes can be upgraded to {upgrade.Version}.");
                else
                    await WaitAsync(context, upgrade, limit, ct);
                return ExitCode.Ok;
            });
    }

    private static async Task<UpgradeStatus> StartAsync(
        CommandContext context,
        string path,
        TimeSpan nodeTimeout,
        CancellationToken ct
    )
    {
        await using var file = Open(Path.GetFullPath(path, context.Environment.WorkingDirectory));
        var checksum = Convert.ToHexStringLower(await SHA256.HashDataAsync(file, ct));
        file.Position = 0;
        await UploadAsync(context.Api, file, ct);
        var request = ClusterApi
            .StartUpgrade.Bind(new StartUpgradeRequest(checksum, (int)nodeTimeout.TotalSeconds))
            .AsDryRun(context.IsDryRun);
        return await context.Api.CallAsync(request, ct);
    }

    private static FileStream Open(string path)
    {
        try
        {
            return File.OpenRead(path);
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            throw new CliException(ExitCode.Error, $"Cannot read the new binary: {ex.Message}", cause: ex);
        }
    }

    private static async Task UploadAsync(ApiClient api, Stream file, CancellationToken ct)
    {
        using var socket = await api.ConnectWebSocketAsync(ClusterApi.UploadBinary, NodeUpgradeResult.Protocol, ct);
        await using var stream = WebSocketStream.Create(socket, WebSocketMessageType.Binary);
        try
        {
            var blocks = new ChunkedStreamWriter(stream);
            await file.CopyToAsync(blocks, ct);
            await blocks.EndAsync(ct);
            if (await stream.ReadMessageAsync<NodeUpgradeResult>(ct) is { Problem: { } problem })
                throw new CliException(ExitCode.Error, problem);
        }
        catch (Exception ex) when (ex is WorkerConnectionException or WebSocketException or IOException)
        {
            throw new CliException(
                ExitCode.Unreachable,
                $"Copying the binary to the nodes failed: {ex.Message}",
                "No node was upgraded. Check the nodes with 'gantry node ls', then retry.",
                ex
            );
        }
    }

    private static async Task WaitAsync(
        CommandContext context,
        UpgradeItem upgrade,
        TimeSpan timeout,
        CancellationToken ct
    )
    {
        try
        {
            upgrade = await TimeoutRunner.RunAsync(
                timeout,
                context.Time,
                token => FollowAsync(context, upgrade, token),
                ct
            );
        }
        catch (TimeoutException ex)
        {
            throw new CliException(ExitCode.TimedOut, "Timed out waiting for the upgrade.", FollowHint, ex);
        }
        catch (OperationCanceledException ex)
        {
            throw new CliException(ExitCode.Interrupted, "Interrupted.", FollowHint, ex);
        }

        if (upgrade.Problem is { } problem)
            throw new CliException(
                ExitCode.Error,
                $"The upgrade to {upgrade.Version} stopped. {problem}",
                "Fix the cause, then start the upgrade again. Nodes that already run the binary are not restarted."
            );
        context.Printer.WriteLine($"Upgraded the cluster to {upgrade.Version}.");
    }

    private static async Task<UpgradeItem> FollowAsync(
        CommandContext context,
        UpgradeItem upgrade,
        CancellationToken ct
    )
    {
        var (followed, isBackupPrinted) = (0, false);
        while (true)
        {
            if (!isBackupPrinted && upgrade.Backup is { } backup)
            {
                context.Printer.WriteLine($"Backed up the cluster to {backup}");
                isBackupPrinted = true;
            }

            await Task.Delay(PollInterval, context.Time, ct);
            try
            {
                foreach (var id in upgrade.Operations.Where(id => id > followed))
                {
                    await new OperationMonitor(context, id).WatchAsync(ct);
                    followed = id;
                }

                if (upgrade.FinishedAt is not null)
                    return upgrade;
                upgrade = (await ReadAsync(context, ct)).Upgrade ?? upgrade;
            }
            catch (CliException ex) when (ex.ExitCode is ExitCode.Unreachable or ExitCode.Error)
            {
                // The manager is restarting, or handing over to another.
            }
        }
    }

    private static Task<UpgradeStatus> ReadAsync(CommandContext context, CancellationToken ct) =>
        context.Api.CallAsync(ClusterApi.GetUpgrade, ct);
}
