using Gantry.Benchmarks.Servers;

namespace Gantry.Benchmarks.Clusters;

/// <summary>How the cost of a small change grows with the cluster.</summary>
internal static class Growth
{
    private static readonly ClusterSize Usual = new(50, 200, 400);
    private static readonly ClusterSize Largest = new(500, 2_000, 24_000);
    private static readonly ClusterSize[] Sizes = [new(5, 20, 40), Usual, new(200, 1_000, 10_000), Largest];

    public static Benchmark Benchmark { get; } =
        new("growth", "the CPU time of a small change, from 5 to 500 simulated nodes (10 minutes)", RunAsync);

    private static async Task<IReadOnlyList<Figure>> RunAsync(BenchmarkRun run, CancellationToken ct)
    {
        Dictionary<ClusterSize, ManagerCost> costs = [];
        foreach (var size in Sizes)
            costs[size] = await ManagerCost.MeasureAsync(run, size, ct);

        await File.WriteAllTextAsync(Path.Combine("benchmarks", "growth.md"), FormatTable(costs), ct);
        return
        [
            new(
                $"the manager's CPU for one small deploy beside {Largest}, over that beside {Usual}",
                costs[Largest].SmallDeploy / costs[Usual].SmallDeploy,
                "×",
                Target.AtMost(12)
            ),
        ];
    }

    private static string FormatTable(Dictionary<ClusterSize, ManagerCost> costs) =>
        $"""
            # Growth

            The manager's CPU time and memory, written by `./dev bench growth`. [The results](RESULTS.md#all-figures) explain them.

            | Cluster | Cost |
            |---|---|
            {string.Join('\n', Sizes.Select(size => $"| {size} | {costs[size]} |"))}

            """;
}
