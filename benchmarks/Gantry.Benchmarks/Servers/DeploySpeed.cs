using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Mapping;

namespace Gantry.Benchmarks.Servers;

/// <summary>
/// Measures the time from a deploy request to the engine's last start event, alternating with the same calls without an
/// orchestrator.
/// </summary>
internal static class DeploySpeed
{
    public static Benchmark Benchmark { get; } =
        new("deploy", "replicas started by a deploy, over the same calls sent straight to the engine", RunAsync);

    private static async Task<IReadOnlyList<Figure>> RunAsync(BenchmarkRun run, CancellationToken ct)
    {
        using var engine = new DockerEngine(EngineAddress.Default, run.Time);
        await using var server = await BenchServer.StartAsync(run, ct);
        var floor = new EngineFloor(engine, run.Time);

        // Run once without measuring, to warm up code and file caches.
        await OnceAsync(server, engine, floor, replicas: 4, isFloorFirst: true, run.Time, ct);
        var twenty = await PairsAsync(rounds: 10, replicas: 20);
        var one = await PairsAsync(rounds: 20, replicas: 1);
        return
        [
            new Figure("20 replicas", Ratio(twenty), "×", Target.AtMost(1.05))
            {
                Comparison = new("Starting 20 replicas", "the engine alone"),
            },
            new Figure("one replica", Ratio(one), "×", Target.AtMost(2)),
        ];

        async Task<IReadOnlyList<(TimeSpan Ours, TimeSpan Floor)>> PairsAsync(int rounds, int replicas)
        {
            var pairs = new List<(TimeSpan, TimeSpan)>();
            for (var i = 0; i < rounds; i++)
                pairs.Add(await OnceAsync(server, engine, floor, replicas, isFloorFirst: i % 2 == 0, run.Time, ct));
            return pairs;
        }
    }

    // Compare pairwise, so that drift in the machine's speed affects both sides equally.
    private static double Ratio(IReadOnlyList<(TimeSpan Ours, TimeSpan Floor)> pairs) =>
        Samples.Median(pairs.Select(p => p.Ours / p.Floor));

    // The order alternates, because the second run finds an engine that is still cleaning up.
    private static async Task<(TimeSpan Ours, TimeSpan Floor)> OnceAsync(
        BenchServer server,
        DockerEngine engine,
        EngineFloor floor,
        int replicas,
        bool isFloorFirst,
        TimeProvider time,
        CancellationToken ct
    )
    {
        var stack = $"bench-{Path.GetRandomFileName()[..6]}";
        if (isFloorFirst)
        {
            var straight = await floor.RunAsync($"{stack}-floor", replicas, ct);
            return (await DeployAsync(server, engine, stack, replicas, time, ct), straight);
        }

        var ours = await DeployAsync(server, engine, stack, replicas, time, ct);
        return (ours, await floor.RunAsync($"{stack}-floor", replicas, ct));
    }

    private static async Task<TimeSpan> DeployAsync(
        BenchServer server,
        DockerEngine engine,
        string stack,
        int replicas,
        TimeProvider time,
        CancellationToken ct
    )
    {
        await using var events = StartEvents.Listen(
            engine,
            $"{GantryObjectLabels.Cluster}={server.ClusterId}",
            replicas,
            time
        );
        var begin = time.GetTimestamp();
        await server.DeployAsync(stack, Sleeper.Compose(replicas), ct);
        var last = await events.LastAsync(ct);
        await server.RemoveAsync(stack, ct);
        return time.GetElapsedTime(begin, last);
    }
}
