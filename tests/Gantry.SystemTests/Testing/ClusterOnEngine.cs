using Gantry.Model.Ids;
using Gantry.Testing.Docker;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Docker.Wire;
using Gantry.Worker.Networking;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.SystemTests.Testing;

/// <summary>Lists a cluster's objects by querying the engine directly, never the server.</summary>
internal sealed class ClusterOnEngine(DockerEngine engine, string clusterId)
{
    private EngineObjectFilter Ours { get; } =
        EngineObjectFilter.FromLabel($"{GantryObjectLabels.Cluster}={clusterId}");

    public async Task<IReadOnlyList<ClusterContainer>> GetContainersAsync(CancellationToken ct) =>
        [.. (await engine.Containers.ListAsync(Ours, all: true, ct)).Select(ClusterContainer.From)];

    public async Task<IReadOnlyList<ClusterContainer>> GetRunningAsync(string stack, CancellationToken ct) =>
        [
            .. (await GetContainersAsync(ct))
                .Where(c => c.Stack == stack && c.IsRunning)
                .OrderBy(c => c.Slot, StringComparer.Ordinal),
        ];

    public async Task<IReadOnlyList<string>> GetNetworksAsync(CancellationToken ct) =>
        [.. (await engine.Networks.ListAsync(Ours, ct)).Select(n => n.Name)];

    /// <summary>
    /// Returns the start times of the stack's running containers. A server restart must not change them.
    /// </summary>
    public async Task<IReadOnlyList<string>> GetStartTimesAsync(string stack, CancellationToken ct)
    {
        var starts = new List<string>();
        foreach (var container in await GetRunningAsync(stack, ct))
            starts.Add(
                $"{container.Name} {container.Id} started at {(await engine.Containers.InspectAsync(container.Id, ct)).State.StartedAt:O}"
            );
        return starts;
    }

    public Task<ContainerDetails> InspectAsync(string container, CancellationToken ct) =>
        engine.Containers.InspectAsync(container, ct);

    public Task KillAsync(string container, CancellationToken ct) =>
        engine.Containers.KillAsync(container, "SIGKILL", ct);

    public Task RemoveAsync(string container, CancellationToken ct) =>
        engine.Containers.RemoveAsync(container, force: true, volumes: true, ct);

    private string Rules { get; } = $"gantry_{clusterId[..RandomId.ShownLength]}";

    /// <summary>Removes all of the cluster's objects and network rules from this machine.</summary>
    /// <param name="engineGoesToo">Whether the engine is discarded next, together with its container files.</param>
    public async Task RemoveAllAsync(bool engineGoesToo, CancellationToken ct)
    {
        // Remove the rules first, so that an engine error cannot leave them behind.
        await new PortRouteReconciler(
            clusterId[..RandomId.ShownLength],
            NullLogger<PortRouteReconciler>.Instance
        ).RemoveAllAsync(ct);
        foreach (var container in await GetContainersAsync(ct))
        {
            try
            {
                await IgnoreMissingAsync(engine.Containers.RemoveAsync(container.Id, force: true, volumes: true, ct));
            }
            catch (EngineException ex) when (engineGoesToo && ex.Failure == EngineFailureReason.Refused)
            {
                // A stopped dockerd 20.10 sometimes leaves a container's file system mounted. The next dockerd mounts
                // it again, unmounts it only once, and then cannot remove the container.
            }
        }

        foreach (var network in await engine.Networks.ListAsync(Ours, ct))
            await IgnoreMissingAsync(engine.Networks.RemoveAsync(network.Id, ct));
        foreach (var volume in await engine.Volumes.ListAsync(Ours, ct))
            await IgnoreMissingAsync(engine.Volumes.RemoveAsync(volume.Name, force: true, ct));
    }

    /// <returns>Everything that carries the cluster's name on this machine; empty when it left nothing.</returns>
    public async Task<IReadOnlyList<string>> GetTracesAsync(CancellationToken ct) =>
        [
            .. await GetRulesAsync(ct),
            .. (await GetContainersAsync(ct)).Select(c => $"container {c.Name}"),
            .. (await GetNetworksAsync(ct)).Select(n => $"network {n}"),
            .. (await engine.Volumes.ListAsync(Ours, ct)).Select(v => $"volume {v.Name}"),
        ];

    /// <returns>Its nftables table and its rule in the engine's chain.</returns>
    public async Task<IReadOnlyList<string>> GetRulesAsync(CancellationToken ct)
    {
        var tables = await HostTool.RunAsync(ct, "nft", "list", "tables");
        var rules = await HostTool.RunAsync(ct, "iptables", "-w", "-S", "DOCKER-USER");
        return [.. $"{tables}\n{rules}".Split('\n').Where(line => line.Contains(Rules, StringComparison.Ordinal))];
    }

    private static async Task IgnoreMissingAsync(Task removal)
    {
        try
        {
            await removal;
        }
        catch (EngineException ex) when (ex.IsNotFound)
        {
            // Already removed.
        }
    }
}
