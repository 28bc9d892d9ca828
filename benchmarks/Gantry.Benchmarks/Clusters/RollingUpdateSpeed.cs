using Gantry.Benchmarks.Servers;
using Gantry.SystemTests.Labs;
using Gantry.Worker.Docker.Mapping;

namespace Gantry.Benchmarks.Clusters;

/// <summary>
/// Thirty replicas on three engines replaced five at a time, by Gantry and by Docker Swarm with the same rules, in
/// turns.
/// </summary>
internal static class RollingUpdateSpeed
{
    private const int Engines = 3;
    private const int Replicas = 30;
    private const int Parallelism = 5;
    private const int Rounds = 3;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    public static Benchmark Benchmark { get; } =
        new("rolling", "30 replicas on three engines replaced five at a time, beside Docker Swarm", RunAsync);

    private static async Task<IReadOnlyList<Figure>> RunAsync(BenchmarkRun run, CancellationToken ct)
    {
        await using var cluster = await LabCluster.StartAsync(Engines - 1, ct);
        await using var registries = await MachineRegistries.StartAsync(cluster.Lab.Machines, run.Time, ct);
        using var swarm = await Swarm.FormAsync(cluster.Lab.Machines, run.Time, ct);
        var own = $"{GantryObjectLabels.Cluster}={(await cluster.Server.Api.GetStatusAsync(ct)).ClusterId}";
        var floors = cluster
            .Lab.Machines.Select(m => new EngineFloor(m.Engine.Engine, run.Time, MachineRegistries.Image))
            .ToList();
        List<(double Engine, double Swarm)> ratios = [];
        for (var round = 0; round < Rounds; round++)
        {
            var ours = await OursAsync();
            var theirs = await SwarmAsync($"rolling-{round}");
            var straight = (
                await Task.WhenAll(
                    floors.Select(f =>
                        f.ReplaceAsync(
                            $"straight-{round}",
                            Replicas / Engines,
                            (Parallelism + Engines - 1) / Engines,
                            ct
                        )
                    )
                )
            ).Max();
            Console.WriteLine(
                $"   Gantry {ours.TotalSeconds:0.0} s, Swarm {theirs.TotalSeconds:0.0} s, the engine calls alone {straight.TotalSeconds:0.0} s"
            );
            ratios.Add((ours / straight, ours / theirs));
        }

        return
        [
            new Figure(
                "30 replicas, 5 at a time: Gantry over Docker Swarm",
                Samples.Median(ratios.Select(r => r.Swarm)),
                "×",
                Target.AtMost(0.6)
            )
            {
                Comparison = new("A rolling update of 30 replicas", "Swarm"),
            },
            new Figure(
                "30 replicas, 5 at a time: Gantry over the engine calls alone",
                Samples.Median(ratios.Select(r => r.Engine)),
                "×"
            ),
        ];

        async Task<TimeSpan> OursAsync()
        {
            await TimeAsync(own, () => cluster.Server.Api.DeployAsync("rolling", Compose(version: 1), ct));
            var elapsed = await TimeAsync(own, () =>
                cluster.Server.Api.DeployAsync("rolling", Compose(version: 2), ct)
            );
            await cluster.Server.Api.TryRemoveAsync("rolling", ct);
            while ((await cluster.Server.Api.GetStacksAsync(ct)).Items.Any(s => s.Name == "rolling"))
                await Task.Delay(Pause, run.Time, ct);
            return elapsed;
        }

        async Task<TimeSpan> SwarmAsync(string service)
        {
            await TimeAsync(Swarm.GetLabel(service), () =>
                swarm.CreateAsync(service, MachineRegistries.Image, Replicas, ct, Parallelism)
            );
            var elapsed = await TimeAsync(Swarm.GetLabel(service), () => swarm.ReplaceAsync(service, ct));
            await swarm.RemoveAsync(service, ct);
            return elapsed;
        }

        // Gantry and Swarm both keep the replicas spread evenly.
        async Task<TimeSpan> TimeAsync(string label, Func<Task> ask)
        {
            var events = cluster
                .Lab.Machines.Select(m => StartEvents.Listen(m.Engine.Engine, label, Replicas / Engines, run.Time))
                .ToList();
            try
            {
                var begin = run.Time.GetTimestamp();
                await ask();
                return run.Time.GetElapsedTime(begin, (await Task.WhenAll(events.Select(e => e.LastAsync(ct)))).Max());
            }
            finally
            {
                foreach (var of in events)
                    await of.DisposeAsync();
            }
        }
    }

    private static string Compose(int version) =>
        $$"""
            {{Sleeper.Compose(Replicas, MachineRegistries.Image)}}
                  update_config: {parallelism: {{Parallelism}}, order: stop-first}
                environment: {VERSION: "{{version}}"}
            """;
}
