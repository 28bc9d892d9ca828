using Gantry.Manager.Orchestration.Planning;
using Gantry.Manager.State;
using Gantry.Manager.State.Memory;
using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.Benchmarks.Schedule;

/// <summary>How the time of a plan grows with the number of replicas that it creates or replaces.</summary>
internal static class PlanBench
{
    private const int Nodes = 50;
    private const int Rounds = 3;
    private const int Replicas = 10_000;

    private static readonly DateTimeOffset Start = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    public static Benchmark Benchmark { get; } =
        new("plan", "time of a plan for one service on 50 nodes, 20,000 replicas over 10,000", RunAsync);

    private static async Task<IReadOnlyList<Figure>> RunAsync(BenchmarkRun run, CancellationToken ct)
    {
        var some = await MedianAsync(run.Time, Replicas, ct);
        var duplicate = await MedianAsync(run.Time, 2 * Replicas, ct);
        return
        [
            new Figure("create 20,000 replicas over 10,000", duplicate.Create / some.Create, Bound.AtMost, 2.2, "×"),
            new Figure("replace 20,000 replicas over 10,000", duplicate.Replace / some.Replace, Bound.AtMost, 2.2, "×"),
            new Figure("replace 10,000 replicas", some.Replace, Bound.AtMost, 1.1, "s"),
            new Figure(
                "allocated to replace 20,000 replicas over 10,000",
                duplicate.Allocated / some.Allocated,
                Bound.AtMost,
                2.2,
                "×"
            ),
        ];
    }

    private static async Task<(double Create, double Replace, double Allocated)> MedianAsync(
        TimeProvider time,
        int replicas,
        CancellationToken ct
    )
    {
        List<(double Create, double Replace, double Allocated)> measured = [];
        for (var round = 0; round < Rounds; round++)
            measured.Add(await MeasureAsync(time, IdGenerator.CreateSeeded(round), replicas, ct));
        return (
            Samples.Median(measured.Select(m => m.Create)),
            Samples.Median(measured.Select(m => m.Replace)),
            Samples.Median(measured.Select(m => m.Allocated))
        );
    }

    private static async Task<(double Create, double Replace, double Allocated)> MeasureAsync(
        TimeProvider time,
        IdGenerator ids,
        int replicas,
        CancellationToken ct
    )
    {
        await using var store = await StateStore.OpenAsync(
            new MemoryBackend(),
            ids,
            time,
            NullLogger<StateStore>.Instance,
            ct
        );
        await store.UpdateAsync(
            tx =>
            {
                for (var i = 0; i < Nodes; i++)
                    tx.Put(BenchCluster.Node(ids, i));
                return Nodes;
            },
            ct
        );
        var create = Timed(time, () =>
            StackChangePlanner.Plan(store.Current, store.Limits, tx => Deploy(tx, "web:1", replicas), Start, ids)
        );

        var first = new Transaction(store.Current, store.Limits, static () => { });
        Deploy(first, "web:1", replicas);
        var running = ClusterConvergenceSimulator.Simulate(first, store.Limits, Start, ids);
        var before = GC.GetAllocatedBytesForCurrentThread();
        var replace = Timed(time, () =>
            StackChangePlanner.Plan(running, store.Limits, tx => Deploy(tx, "web:2", replicas), Start, ids)
        );
        return (create, replace, GC.GetAllocatedBytesForCurrentThread() - before);
    }

    private static double Timed<T>(TimeProvider time, Func<T> plan)
    {
        GC.Collect();
        var start = time.GetTimestamp();
        plan();
        return time.GetElapsedTime(start).TotalSeconds;
    }

    private static string Deploy(Transaction tx, string image, int replicas)
    {
        var stack = tx.State.FindStack("shop") ?? new Stack("shop", 0, 0, Start, Start, "bench");
        var to = stack.Revision + 1;
        tx.Put(
            new StackRevision(
                "shop",
                to,
                [],
                [new ServiceSpec("web", new ContainerSpec(image), Replicas: replicas)],
                [],
                [],
                Start,
                "bench"
            )
        );
        tx.Put(stack with { Revision = to });
        return "shop";
    }
}
