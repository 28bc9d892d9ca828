using System.Text;
using Gantry.Cli.Output;
using Gantry.Cli.Remote;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;

namespace Gantry.Cli.Commands.Nodes;

/// <summary>
/// Adds a machine to the cluster, step by step. Each step is reported when done and is idempotent: after a failure, run
/// the whole command again.
/// </summary>
internal sealed class RemoteNodeInstaller(CommandContext context, RemoteShell shell, NodeAddOptions request)
{
    private const int TokenSeconds = 600;
    private const int JoinSeconds = 45;
    private const string RetryHint = "Fix the problem, then run the same command again: completed steps are skipped.";

    private static readonly TimeSpan CommandTimeout = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan InstallTimeout = TimeSpan.FromMinutes(20);
    private static readonly TimeSpan CopyTimeout = TimeSpan.FromMinutes(15);
    private static readonly TimeSpan ReadyTimeout = TimeSpan.FromSeconds(90);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    public async Task<int> RunAsync(CancellationToken ct)
    {
        // Contact the cluster first, so that nothing is changed on the machine if the cluster does not respond.
        var nodes = await FetchNodesAsync(ct);
        var machine = RemoteMachine.Parse(
            await shell.RunAsync(
                RemoteScript.Inspect,
                [],
                null,
                throughSudo: false,
                CommandTimeout,
                "Check that its login shell is a POSIX shell.",
                ct
            )
        );
        ValidateMachine(machine, nodes);
        PrintStep(
            "look",
            $"{machine.System}, {machine.Architecture}, {(machine.EngineVersion.Length > 0 ? $"engine {machine.EngineVersion}" : "no engine")}"
        );

        await EnsureEngineAsync(machine, ct);
        await EnsureBinaryAsync(machine, ct);
        if (context.IsDryRun)
        {
            PrintStep(
                "start",
                $"would start gantry worker {(machine.HasSystemd ? "with systemd" : "without systemd")} and join the cluster with a new token"
            );
            return ExitCode.Ok;
        }

        var node = await WaitUntilReadyAsync(await JoinAsync(machine, ct), ct);
        if (request.Labels.Count > 0)
            node = await NodeCommands.UpdateAsync(
                context,
                node.Id.ToString(),
                new NodeUpdateRequest(LabelAdd: request.Labels),
                ct
            );
        PrintStep(
            "ready",
            $"{node.Name} ({node.Id}) at {node.Address}{(node.Labels.Count > 0 ? $", with {string.Join(", ", LabelFormatter.Format(node.Labels))}" : "")}"
        );
        if (context.IsQuiet)
            context.Printer.WriteLine(node.Id.ToString());
        return ExitCode.Ok;
    }

    private async Task<IReadOnlyList<NodeItem>> FetchNodesAsync(CancellationToken ct) =>
        (await context.Api.CallAsync(NodeApi.List, ct)).Items;

    private void ValidateMachine(RemoteMachine machine, IReadOnlyList<NodeItem> nodes)
    {
        var target = shell.Target;
        if (machine.Os != "Linux")
            throw new CliException(ExitCode.Error, $"{target} runs {machine.Os}, but nodes must run Linux.");
        if (machine.Node is { } id && nodes.FirstOrDefault(n => n.Id == id) is { } known)
        {
            throw new CliException(
                ExitCode.Conflict,
                $"{target} is already a node: {known.Name} ({known.Id}), {known.State}. Nothing was changed.",
                known.State == NodeState.Ready
                    ? $"Change its labels with gantry node label {known.Name}; remove it with gantry node drain and gantry node rm."
                    : "Run gantry doctor on that machine to see what is wrong."
            );
        }

        if (machine.Node is { } unknownNode)
        {
            throw new CliException(
                ExitCode.Conflict,
                $"{target} has data of node {unknownNode}, which is not in this cluster: the node belongs to another cluster or was removed. Nothing was changed.",
                "If this data is no longer needed, stop gantry and run rm -r /var/lib/gantry on that machine, then retry."
            );
        }

        if (machine.HasServer)
            throw new CliException(
                ExitCode.Conflict,
                $"{target} already runs a gantry server with its own worker. Nothing was changed.",
                "Use another machine, or stop that server and move its data directory /var/lib/gantry away."
            );
        if (request.Name is { } name && nodes.Any(n => n.Name == name))
            throw new CliException(
                ExitCode.Conflict,
                $"A node named '{name}' already exists. Nothing was changed.",
                "Choose another name with --name."
            );
        if (machine.Root == "no")
            throw new CliException(
                ExitCode.Error,
                $"The user at {target} is not root and cannot use sudo without a password.",
                "Log in as root@…, or allow sudo: echo 'USER ALL=(ALL) NOPASSWD: ALL' > /etc/sudoers.d/gantry"
            );
        if (request.Binary.Architecture is { } ours && ours != machine.Architecture)
            throw new CliException(
                ExitCode.Error,
                $"{target} has architecture {machine.Architecture}, but this gantry binary is for {ours}.",
                $"Pass a binary for {machine.Architecture} with --binary FILE."
            );
    }

    private async Task EnsureEngineAsync(RemoteMachine machine, CancellationToken ct)
    {
        if (machine.IsReadyForTasks)
        {
            PrintStep("docker", "already installed");
            return;
        }

        var missing = machine.EngineVersion.Length > 0 ? "the nft or the wg command" : "a running Docker Engine";
        if (!request.MayInstall)
            throw new CliException(
                ExitCode.Error,
                $"{shell.Target} is missing {missing}, and --no-install is set.",
                "Install it on that machine: apt-get install docker.io nftables wireguard-tools (dnf install moby-engine nftables wireguard-tools, apk add docker nftables wireguard-tools-wg). Or remove --no-install."
            );
        if (machine.Installer.Length == 0)
            throw new CliException(
                ExitCode.Error,
                $"{shell.Target} is missing {missing}, and has no apt-get, dnf or apk to install it.",
                "Install Docker Engine 20.10 or newer, nft and wg manually. " + RetryHint
            );
        if (context.IsDryRun)
        {
            PrintStep("docker", $"would install the missing packages with {machine.Installer} and start Docker");
            return;
        }

        var version = await shell.RunAsync(
            RemoteScript.InstallDocker,
            [machine.Installer],
            null,
            machine.ThroughSudo,
            InstallTimeout,
            $"Install Docker on that machine manually (the distribution's package, or docs.docker.com/engine/install). {RetryHint}",
            ct
        );
        PrintStep("docker", $"{version.Split('\n')[^1]}, installed and started");
    }

    private async Task EnsureBinaryAsync(RemoteMachine machine, CancellationToken ct)
    {
        var binary = request.Binary;
        if (machine.BinaryHash == binary.Hash)
        {
            PrintStep("binary", "already up to date");
            return;
        }

        if (context.IsDryRun)
        {
            PrintStep("binary", $"would copy {ByteSizeFormatter.Format(binary.Bytes)} to /usr/local/bin/gantry");
            return;
        }

        await using var file = File.OpenRead(binary.Path);
        await shell.RunAsync(
            RemoteScript.PutBinary,
            [binary.Hash],
            file,
            machine.ThroughSudo,
            CopyTimeout,
            $"Check that the disk of /usr/local/bin has free space and that the binary is for {machine.Architecture}. {RetryHint}",
            ct
        );
        PrintStep("binary", $"/usr/local/bin/gantry, {ByteSizeFormatter.Format(binary.Bytes)} copied");
    }

    private async Task<NodeId> JoinAsync(RemoteMachine machine, CancellationToken ct)
    {
        var created = await context.Api.CallAsync(
            NodeApi.CreateJoinToken.Bind(new CreateJoinTokenRequest(NodeRole.Worker, TokenSeconds)),
            ct
        );
        var manager = request.Join ?? created.Managers[0];
        try
        {
            var script = machine.HasSystemd ? RemoteScript.StartWithSystemd : RemoteScript.StartWithoutSystemd;
            using var input = new MemoryStream(
                Encoding.UTF8.GetBytes(
                    $"{created.Text}\n{(machine.HasSystemd ? RemoteScript.ReadResource("gantry-worker.service") : "")}"
                )
            );
            await shell.RunAsync(
                script,
                [manager, request.Name ?? ""],
                input,
                machine.ThroughSudo,
                CommandTimeout,
                RetryHint,
                ct
            );
            PrintStep(
                "start",
                machine.HasSystemd
                    ? "gantry-worker.service, enabled at boot"
                    : "gantry worker, log in /var/log/gantry-worker.log; there is no systemd, so configure your init system to run 'gantry worker' at boot"
            );
            var id = await shell.RunAsync(
                RemoteScript.AwaitJoin,
                [$"{JoinSeconds}"],
                null,
                machine.ThroughSudo,
                CommandTimeout + TimeSpan.FromSeconds(JoinSeconds),
                $"Check that the machine can reach {manager}: run gantry doctor --manager {manager} on it. Use --join to set another address. {RetryHint}",
                ct
            );
            PrintStep("join", $"{manager}, with a single-use token");
            return NodeId.Parse(id.Split('\n')[^1].Trim());
        }
        catch
        {
            await RevokeAsync(created.Token.Id);
            throw;
        }
    }

    // Revoke even after an interruption: an unused token must not stay valid.
    private async Task RevokeAsync(JoinTokenId token)
    {
        using var timeoutCts = new CancellationTokenSource(TimeSpan.FromSeconds(5), context.Time);
        try
        {
            await context.Api.SendAsync(NodeApi.RevokeJoinToken.Bind(token.ToString()), timeoutCts.Token);
        }
        catch (Exception ex) when (ex is CliException or OperationCanceledException)
        {
            context.Printer.WriteWarning($"The join token {token} could not be revoked; it expires in ten minutes.");
        }
    }

    private async Task<NodeItem> WaitUntilReadyAsync(NodeId id, CancellationToken ct)
    {
        var start = context.Time.GetTimestamp();
        while (true)
        {
            var node = (await FetchNodesAsync(ct)).FirstOrDefault(n => n.Id == id);
            if (node is { State: NodeState.Ready })
                return node;
            if (context.Time.GetElapsedTime(start) > ReadyTimeout)
            {
                throw new CliException(
                    ExitCode.TimedOut,
                    $"{shell.Target} joined as {node?.Name ?? id.ToString()}, but is not ready after {ReadyTimeout.TotalSeconds:0} s: {node?.Problem ?? $"it is {node?.State}"}.",
                    "Run gantry doctor on that machine to see what is wrong."
                );
            }

            await Task.Delay(PollInterval, context.Time, ct);
        }
    }

    private void PrintStep(string step, string text)
    {
        if (context.IsQuiet)
            return;
        context.Printer.WriteLine($"{step, -8}{TerminalTextSanitizer.Sanitize(text)}");
        context.Printer.Flush();
    }
}
