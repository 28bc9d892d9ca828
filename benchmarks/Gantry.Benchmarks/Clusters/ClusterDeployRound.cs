using Gantry.Benchmarks.Servers;
using Gantry.ClusterTests.Hosts;
using Gantry.Worker.Docker.Mapping;

namespace Gantry.Benchmarks.Clusters;

/// <summary>The same replicas started once by each of the three, on the same engines.</summary>
internal sealed class ClusterDeployRound(LabCluster cluster, Swarm swarm, TimeProvider time)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private readonly List<EngineFloor> _floors =
    [
        .. cluster.Lab.Machines.Select(m => new EngineFloor(m.Engine.Engine, time, MachineRegistries.Image)),
    ];

    /// <param name="turn">Who is first: whoever comes next finds engines that are still tidying up.</param>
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
            $"{GantryObjectLabels.Cluster}={(await cluster.Server.Api.SystemAsync(ct)).ClusterId}",
            replicas,
            () => cluster.Server.Api.DeployAsync(name, Sleeper.Compose(replicas, MachineRegistries.Image), ct),
            ct
        );
        await cluster.Server.Api.TryRemoveAsync(name, ct);
        while ((await cluster.Server.Api.StacksAsync(ct)).Items.Any(s => s.Name == name))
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

    /// <param name="label">Of the containers.</param>
    private async Task<TimeSpan> TimeAsync(string label, int replicas, Func<Task> ask, CancellationToken ct)
    {
        // Both spread evenly, and so does the floor.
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
