using Gantry.Manager.State;

namespace Gantry.Benchmarks.State;

/// <summary>Measures the memory for the usage history of a cluster, its nodes and its services.</summary>
internal static class UsageHistoryMemory
{
    private const int Nodes = 50;
    private const int Services = 500;

    public static Benchmark Benchmark { get; } =
        new("usage-history", "memory for the usage history of 50 nodes and 500 services", RunAsync);

    private static Task<IReadOnlyList<Figure>> RunAsync(BenchmarkRun run, CancellationToken ct)
    {
        var start = run.Time.GetUtcNow();
        var before = GC.GetAllocatedBytesForCurrentThread();
        for (var i = 0; i < 1 + Nodes + Services; i++)
        {
            var series = new ResourceUsageSeries();
            for (var now = start; now < start.AddDays(2); now += ResourceUsageSeries.SampleInterval)
                series.Add(now, ResourceUsageSample.Create(0.5, 1 << 20, io: null));
        }

        var mebibytes = (GC.GetAllocatedBytesForCurrentThread() - before) / 1_048_576.0;
        return Task.FromResult<IReadOnlyList<Figure>>([
            new Figure("allocated in two days", mebibytes, "MiB", Target.AtMost(7)),
        ]);
    }
}
