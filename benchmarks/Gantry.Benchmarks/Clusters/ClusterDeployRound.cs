using Gantry.Benchmarks.Servers;
using Gantry.SystemTests.Labs;
using Gantry.Worker.Docker.Mapping;

namespace Gantry.Benchmarks.Clusters;

/// <summary>
/// Starts the same replicas on the same engines with Gantry, with Swarm and with direct engine calls.
/// </summary>
internal sealed class ClusterDeployRound(LabCluster cluster, Swarm swarm, TimeProvider time)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private readonly List<EngineFloor> _floors =
    [
        .. cluster.Lab.Machines.Select(m => new EngineFloor(m.Engine.Engine, time, MachineRegistries.Image)),
    ];

    /// <param name="turn">Selects which runs first. Later runs find engines that are still cleaning up.</param>
    public async Task<ClusterDeployTimes> RunAsync(int turn, int replicas, CancellationToken ct)
    {
        var name = $"bench-{Path.GetRandomFileName()[..6]}";
        Func<string, int, CancellationToken, Task<TimeSpan>>[] ways = [StraightAsync, OursAsync, SwarmAsync];
        var elapsed = new TimeSpan[ways.Length];
        for (var i = 0; i < ways.Length; i++)
        {
            var which = (turn + i) % ways.Length;
            elapsed[which] = await ways[which](name, replicas, ct);
        }

        return new ClusterDeployTimes(elapsed[0], elapsed[1], elapsed[2]);
    }

    private async Task<TimeSpan> StraightAsync(string name, int replicas, CancellationToken ct) =>
        (await Task.WhenAll(_floors.Select(f => f.RunAsync(name, replicas / _floors.Count, ct)))).Max();

    private async Task<TimeSpan> OursAsync(string name, int replicas, CancellationToken ct)
    {
        var elapsed = await TimeAsync(
            $"{GantryObjectLabels.Cluster}={(await cluster.Server.Api.GetStatusAsync(ct)).ClusterId}",
            replicas,
            () => cluster.Server.Api.DeployAsync(name, Sleeper.Compose(replicas, MachineRegistries.Image), ct),
            ct
        );
        await cluster.Server.Api.TryRemoveAsync(name, ct);
        while ((await cluster.Server.Api.GetStacksAsync(ct)).Items.Any(s => s.Name == name))
            await Task.Delay(Pause, time, ct);
        return elapsed;
    }

    private async Task<TimeSpan> SwarmAsync(string name, int replicas, CancellationToken ct)
    {
        var elapsed = await TimeAsync(
            Swarm.GetLabel(name),
            replicas,
            () => swarm.CreateAsync(name, MachineRegistries.Image, replicas, ct),
            ct
        );
        await swarm.RemoveAsync(name, ct);
        return elapsed;
    }

    /// <param name="label">The label of the containers.</param>
    private async Task<TimeSpan> TimeAsync(string label, int replicas, Func<Task> ask, CancellationToken ct)
    {
        // Gantry, Swarm and the direct calls all spread the replicas evenly.
        var events = cluster
            .Lab.Machines.Select(m =>
                StartEvents.Listen(m.Engine.Engine, label, replicas / cluster.Lab.Machines.Count, time)
            )
            .ToList();
        try
        {
            var begin = time.GetTimestamp();
            await ask();
            var last = await Task.WhenAll(events.Select(e => e.LastAsync(ct)));
            return time.GetElapsedTime(begin, last.Max());
        }
        finally
        {
            foreach (var of in events)
                await of.DisposeAsync();
        }
    }
}
