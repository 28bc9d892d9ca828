using Gantry.SystemTests.Labs;

namespace Gantry.Benchmarks.Clusters;

/// <summary>
/// Sixty replicas on three engines, from the request to the last start event: Gantry, Docker Swarm, and the same calls
/// without an orchestrator, in turns.
/// </summary>
internal static class ClusterDeploySpeed
{
    private const int Engines = 3;
    private const int Replicas = 60;
    private const int Rounds = 6;

    public static Benchmark Benchmark { get; } =
        new(
            "cluster-deploy",
            "60 replicas started on three engines, over the same calls sent straight to each, and Docker Swarm beside it",
            RunAsync
        );

    private static async Task<IReadOnlyList<Figure>> RunAsync(BenchmarkRun run, CancellationToken ct)
    {
        await using var cluster = await LabCluster.StartAsync(Engines - 1, ct);
        var machines = cluster.Lab.Machines;
        await using var registries = await MachineRegistries.StartAsync(machines, run.Time, ct);
        using var swarm = await Swarm.FormAsync(machines, run.Time, ct);
        var round = new ClusterDeployRound(cluster, swarm, run.Time);

        // Run once without measuring, to warm up code and file caches.
        await round.RunAsync(turn: 0, replicas: Engines * 2, ct);
        List<ClusterDeployTimes> times = [];
        for (var turn = 0; turn < Rounds; turn++)
        {
            times.Add(await round.RunAsync(turn, Replicas, ct));
            Console.WriteLine(
                $"   straight {times[^1].Straight.TotalSeconds:0.00} s, Gantry {times[^1].Ours.TotalSeconds:0.00} s, Swarm {times[^1].Swarm.TotalSeconds:0.00} s"
            );
        }

        return
        [
            new Figure(
                "60 replicas on 3 engines",
                Samples.Median(times.Select(t => t.Ours / t.Straight)),
                "×",
                Target.AtMost(1.05)
            ),
            new Figure(
                "Gantry over Docker Swarm",
                Samples.Median(times.Select(t => t.Ours / t.Swarm)),
                "×",
                Target.AtMost(1)
            ),
        ];
    }
}
