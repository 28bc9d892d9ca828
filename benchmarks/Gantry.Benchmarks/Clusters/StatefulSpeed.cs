namespace Gantry.Benchmarks.Clusters;

/// <summary>Measures database downtime. Each figure is a class of its own, with a cluster of its own.</summary>
internal static class StatefulSpeed
{
    public static Benchmark Benchmark { get; } = new("stateful", "outages of PostgreSQL", RunAsync);

    private static async Task<IReadOnlyList<Figure>> RunAsync(BenchmarkRun run, CancellationToken ct) =>
        [await VolumeMoveSpeed.MeasureAsync(ct), await DatabaseRestartSpeed.MeasureAsync(run, ct)];
}
