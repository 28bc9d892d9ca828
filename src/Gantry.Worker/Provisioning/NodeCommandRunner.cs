using System.Text.Json;
using Gantry.Model.NodeOperations;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Imports;
using Gantry.Worker.Docker.Swarm;
using Gantry.Worker.Networking;
using Gantry.Worker.Provisioning.HostServices;

namespace Gantry.Worker.Provisioning;

/// <summary>Reads one command from a stream of the manager, runs it, and sends its output and its result.</summary>
internal sealed class NodeCommandRunner(
    ProvisioningSettings settings,
    ProvisionedServices services,
    IEngineJsonApi engine,
    ImportCommandHandler imports
)
{
    public const string Refusal =
        "It was started with '--node-operations refuse'. Restart it without that option to allow operations.";

    private readonly SwarmProvisioner _swarm = new(engine);

    public bool RefusesOperations => settings.RefusesOperations;

    public async Task RunAsync(Stream stream, CancellationToken ct)
    {
        using var commandCts = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var closed = Task.CompletedTask;
        NodeCommandMessage response;
        try
        {
            var command = (await NodeCommandMessage.ReadAsync(stream, ct)).Command;
            if (settings.RefusesOperations)
                throw new NodeOperationException(Refusal) { IsRefused = true };

            closed = CancelWhenClosedAsync(stream, commandCts.CancelAsync, ct);
            var result = await RunAsync(
                command ?? throw new JsonException("The message has no command."),
                line => new NodeCommandMessage { Output = line }.WriteAsync(stream, commandCts.Token),
                commandCts.Token
            );
            response = new NodeCommandMessage { Result = result };
        }
        catch (Exception ex) when (ToProblem(ex) is { } problem)
        {
            response = problem;
        }

        // The manager closes the stream when it has read the response.
        await response.WriteAsync(stream, ct);
        await closed;
    }

    private static NodeCommandMessage? ToProblem(Exception failure) =>
        failure switch
        {
            NodeOperationException ex => new()
            {
                Problem = ex.Message,
                IsTransient = ex.IsTransient,
                IsRefused = ex.IsRefused,
            },
            EngineException or NetworkingException or IOException => new()
            {
                Problem = failure.Message,
                IsTransient = true,
            },
            InvalidDataException or UnauthorizedAccessException => new() { Problem = failure.Message },
            JsonException or NotSupportedException => new()
            {
                Problem = $"It cannot read the command, and may need an upgrade: {failure.Message}",
            },
            OperationCanceledException => new() { Problem = "The command was cancelled.", IsTransient = true },
            _ => null,
        };

    private static async Task CancelWhenClosedAsync(Stream stream, Func<Task> cancel, CancellationToken ct)
    {
        Task read = stream.ReadAsync(new byte[1], ct).AsTask();
        await read.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await cancel();
    }

    private async Task<NodeCommandResult> RunAsync(NodeCommand command, Func<string, Task> log, CancellationToken ct)
    {
        switch (command)
        {
            case NodeCommand.PrepareReboot:
                return await NodeRebooter.PrepareAsync(ct);
            case NodeCommand.Reboot reboot:
                await NodeRebooter.RebootAsync(reboot.BootId, ct);
                return NodeCommandResult.Empty;
            case NodeCommand.CreateExport export:
                await log($"Exported {await services.UseNfsAsync(nfs => nfs.ExportAsync(export, ct), ct)}.");
                return NodeCommandResult.Empty;
            case NodeCommand.CheckExport check:
                return new() { Drift = await services.UseNfsAsync(nfs => nfs.FindDriftAsync(check.Name, ct), ct) };
            case NodeCommand.RemoveExport remove:
                if (await services.UseNfsAsync(nfs => nfs.RemoveAsync(remove, ct), ct) is { } folder)
                    await log(remove.DeletesData ? $"Deleted {folder}." : $"The data is kept in {folder}.");
                return NodeCommandResult.Empty;
            default:
                return await RunOnK3sAsync(command, log, ct);
        }
    }

    private async Task<NodeCommandResult> RunOnK3sAsync(
        NodeCommand command,
        Func<string, Task> log,
        CancellationToken ct
    )
    {
        switch (command)
        {
            case NodeCommand.InstallK3s install:
                return await services.UseK3sAsync(k3s => k3s.InstallAsync(install, log, ct), ct);
            case NodeCommand.CheckK3s check:
                return new() { Drift = await services.UseK3sAsync(k3s => k3s.FindDriftAsync(check.Cluster, ct), ct) };
            case NodeCommand.UninstallK3s uninstall:
                if (await services.UseK3sAsync(k3s => k3s.UninstallAsync(uninstall, ct), ct) is { } kept)
                    await log($"The data is kept in {kept}.");
                return NodeCommandResult.Empty;
            case NodeCommand.RemoveK3sNode remove:
                return await services.UseK3sAsync(k3s => k3s.RemoveNodeAsync(remove, ct), ct);
            default:
                return await RunOnEngineAsync(command, log, ct);
        }
    }

    private async Task<NodeCommandResult> RunOnEngineAsync(
        NodeCommand command,
        Func<string, Task> log,
        CancellationToken ct
    )
    {
        switch (command)
        {
            case NodeCommand.InitSwarm init:
                await NodeAddressBinder.EnsureAddressAsync(init.Address, ct);
                return await _swarm.InitAsync(
                    init,
                    () => NodeAddressBinder.RequireFreePorts(SwarmProvisioner.ControlPort, SwarmProvisioner.GossipPort),
                    ct
                );
            case NodeCommand.JoinSwarm join:
                return await _swarm.JoinAsync(
                    join,
                    () => NodeAddressBinder.RequireFreePorts(SwarmProvisioner.GossipPort),
                    ct
                );
            case NodeCommand.CheckSwarm check:
                return new() { Drift = await _swarm.FindDriftAsync(check, ct) };
            case NodeCommand.LeaveSwarm leave:
                await _swarm.LeaveAsync(leave.Membership, ct);
                return NodeCommandResult.Empty;
            case NodeCommand.RemoveSwarmNode remove:
                await _swarm.RemoveNodeAsync(remove, ct);
                return NodeCommandResult.Empty;
            case NodeCommand.DeploySwarmStack deploy:
                await _swarm.RequireManagerAsync(deploy.Membership, ct);
                var output = await SwarmStackDeployer.DeployAsync(engine.Host, deploy.Stack, deploy.Bundle, ct);
                foreach (var line in output.Split('\n', StringSplitOptions.RemoveEmptyEntries))
                    await log(line);
                return NodeCommandResult.Empty;
            default:
                return await imports.RunAsync(command, ct);
        }
    }
}
