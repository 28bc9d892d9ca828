using Gantry.Cli.Output;
using Gantry.Cli.Remote;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;

namespace Gantry.Cli.Commands.Cluster.Nodes;

/// <summary>Installs a machine, starts its worker, and waits until it is a ready node.</summary>
internal sealed class RemoteNodeInstaller(CommandContext context, MachineInstaller installer)
{
    private const int TokenSeconds = 600;
    private const int JoinSeconds = 45;

    private static readonly TimeSpan ReadyTimeout = TimeSpan.FromSeconds(90);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    private readonly RemoteMachine _machine = installer.Facts;
    private readonly NodeAddOptions _request = installer.Request;

    /// <summary>The name of the lost node whose place the machine takes; null for a new node.</summary>
    public string? Replaces { get; init; }

    /// <returns>Null for a dry run.</returns>
    public async Task<NodeItem?> RunAsync(CancellationToken ct)
    {
        await installer.InstallAsync(ct);
        if (context.IsDryRun)
        {
            installer.PrintStep(
                "start",
                $"would start gantry worker {(_machine.HasSystemd ? "with systemd" : "without systemd")} and join the cluster with a new token"
            );
            return null;
        }

        var node = await WaitUntilReadyAsync(_machine.Node ?? await JoinAsync(ct), ct);
        if (_request.Labels.Count > 0)
            node = await NodeCommands.UpdateAsync(
                context,
                node.Id.ToString(),
                new NodeUpdateRequest(LabelAdd: _request.Labels),
                ct
            );
        installer.PrintStep(
            "ready",
            $"{node.Name} ({node.Id}) at {node.Address}{(node.Labels.Count > 0 ? $", with {string.Join(", ", LabelFormatter.Format(node.Labels))}" : "")}"
        );
        return node;
    }

    private async Task<IReadOnlyList<NodeItem>> FetchNodesAsync(CancellationToken ct) =>
        (await context.Api.CallAsync(NodeApi.List, ct)).Items;

    /// <exception cref="CliException">The machine is a node already, or its name is taken.</exception>
    public void Validate(IReadOnlyList<NodeItem> nodes)
    {
        var target = installer.Target;
        if (_machine.Node is { } id && nodes.FirstOrDefault(n => n.Id == id) is { } known)
        {
            throw new CliException(
                ExitCode.Conflict,
                $"{target} is already a node: {known.Name} ({known.Id}), {known.State}. Nothing was changed.",
                known.State == NodeState.Ready
                    ? $"Change its labels with gantry node label {known.Name}, and its role with gantry node promote; remove it with gantry node drain and gantry node rm."
                    : "Run gantry doctor on that machine to see what is wrong."
            );
        }

        if (_machine.Node is { } unknownNode)
        {
            throw new CliException(
                ExitCode.Conflict,
                $"{target} has data of node {unknownNode}, which is not in this cluster: the node belongs to another cluster or was removed. Nothing was changed.",
                "If this data is no longer needed, stop gantry and run rm -r /var/lib/gantry on that machine, then retry."
            );
        }

        if (_machine.HasServer)
            throw new CliException(
                ExitCode.Conflict,
                $"{target} already runs a gantry server with its own worker. Nothing was changed.",
                "Use another machine, or stop that server and move its data directory /var/lib/gantry away."
            );
        if (_request.Name is { } name && nodes.Any(n => n.Name == name))
            throw new CliException(
                ExitCode.Conflict,
                $"A node named '{name}' already exists. Nothing was changed.",
                "Choose another name with --name."
            );
    }

    private async Task<NodeId> JoinAsync(CancellationToken ct)
    {
        var created = await context.Api.CallAsync(
            NodeApi.CreateJoinToken.Bind(
                new CreateJoinTokenRequest(NodeRole.Worker, TokenSeconds) { Replaces = Replaces }
            ),
            ct
        );
        var manager = _request.Join ?? created.Managers[0];
        try
        {
            var script = _machine.HasSystemd ? RemoteScript.StartWithSystemd : RemoteScript.StartWithoutSystemd;
            var unit = _machine.HasSystemd ? RemoteScript.ReadResource("gantry-worker.service") : "";
            await installer.RunAsync(script, [manager, _request.Name ?? ""], $"{created.Text}\n{unit}", "", ct);
            installer.PrintStep(
                "start",
                _machine.HasSystemd
                    ? "gantry-worker.service, enabled at boot"
                    : "gantry worker, log in /var/log/gantry-worker.log; there is no systemd, so configure your init system to run 'gantry worker' at boot"
            );
            var id = await installer.RunAsync(
                RemoteScript.AwaitJoin,
                [$"{JoinSeconds}"],
                "",
                $"Check that the machine can reach {manager}: run gantry doctor --manager {manager} on it. Use --join to set another address.",
                ct
            );
            installer.PrintStep("join", $"{manager}, with a single-use token");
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
                    $"{installer.Target} joined as {node?.Name ?? id.ToString()}, but is not ready after {ReadyTimeout.TotalSeconds:0} s: {node?.Problem ?? $"it is {node?.State}"}.",
                    "Run gantry doctor on that machine to see what is wrong."
                );
            }

            await Task.Delay(PollInterval, context.Time, ct);
        }
    }
}
