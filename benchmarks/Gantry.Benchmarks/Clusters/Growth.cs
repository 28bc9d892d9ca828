using System.Globalization;
using Gantry.Benchmarks.Servers;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.LongRuns;
using Gantry.SystemTests.Testing;

namespace Gantry.Benchmarks.Clusters;

/// <summary>How the cost of a small change grows with the cluster.</summary>
internal static class Growth
{
    private const int Ports = 500;
    private const int Changes = 30;

    private static readonly ClusterSize Compared = new(200, 1_000, 10_000);
    private static readonly ClusterSize[] Sizes =
    [
        new(5, 20, 40),
        new(50, 200, 400),
        Compared,
        new(500, 2_000, 24_000),
    ];

    public static Benchmark Benchmark { get; } =
        new("growth", "the CPU time of a small change, from 5 to 500 simulated nodes (30 minutes)", RunAsync);

    private static async Task<IReadOnlyList<Figure>> RunAsync(BenchmarkRun run, CancellationToken ct)
    {
        var baseline = run with { Binary = GantryBinary.GetBaseline(IngressSpeed.Baseline) };
        Dictionary<ClusterSize, ManagerCost> old = [];
        Dictionary<ClusterSize, ManagerCost> costs = [];
        foreach (var size in Sizes)
        {
            old[size] = await ManagerCost.MeasureAsync(baseline, size, ct);
            costs[size] = await ManagerCost.MeasureAsync(run, size, ct);
        }

        await File.WriteAllTextAsync(Path.Combine("benchmarks", "growth.md"), FormatCurve(old, costs), ct);
        var oldEndpoint = await GantryBinary.UseAsync(baseline.Binary, () => MeasureEndpointAsync(run.Time, ct));
        var endpoint = await MeasureEndpointAsync(run.Time, ct);
        return
        [
            Compare(
                $"manager's CPU for one small deploy beside {Compared}",
                costs[Compared].SmallDeploy,
                old[Compared].SmallDeploy,
                Target.AtMost(0.1)
            ),
            Compare(
                "the same with a published port and a route",
                costs[Compared].RoutedDeploy,
                old[Compared].RoutedDeploy,
                target: null
            ),
            Compare(
                "its CPU for deploying those tasks",
                costs[Compared].DeployAll,
                old[Compared].DeployAll,
                Target.AtMost(0.4)
            ),
            Compare(
                $"a worker's CPU for one changed endpoint among {Ports} published ports",
                endpoint,
                oldEndpoint,
                Target.AtMost(0.2)
            ),
        ];
    }

    private static Figure Compare(string name, TimeSpan cost, TimeSpan old, Target? target) =>
        new(
            $"{name} ({cost.TotalMilliseconds:#,0} ms), over {IngressSpeed.Baseline} ({old.TotalMilliseconds:#,0} ms)",
            cost / old,
            "×",
            target
        );

    // All containers run on the server, so that the worker only follows their addresses.
    private static async Task<TimeSpan> MeasureEndpointAsync(TimeProvider time, CancellationToken ct)
    {
        await using var cluster = await LabCluster.StartAsync(workers: 1, ct);
        var ports = Enumerable.Range(1, Ports - 1).Select(number => $"'{20_000 + (2 * number)}:80'");
        var compose = $$"""
            x-service: &service
              image: {{Sleeper.Image}}
              command: httpd -f -p 80
              stop_signal: SIGKILL
              deploy: {replicas: 2, placement: {constraints: [node.hostname == {{cluster.ServerMachine.Name}}]} }
            services:
              web: {<<: *service, ports: ['20000:80']}
              others: {<<: *service, ports: [{{string.Join(", ", ports)}}]}
            """;
        await cluster.Server.DeployAndWaitAsync("ports", compose, ct);
        await Task.Delay(TimeSpan.FromSeconds(10), time, ct);

        var atRest = await MeasureWorkerAsync(_ => Task.CompletedTask);
        var changing = await MeasureWorkerAsync(change =>
            cluster.Server.Api.ScaleAsync("ports_web", 3 - (change % 2), ct)
        );
        return (changing - atRest) / Changes;

        async Task<TimeSpan> MeasureWorkerAsync(Func<int, Task> step)
        {
            var start = ProcessUsage.Read(cluster.Lab.Machines[1]);
            using var timer = new PeriodicTimer(TimeSpan.FromSeconds(2), time);
            for (var change = 0; change < Changes; change++)
            {
                await step(change);
                await timer.WaitForNextTickAsync(ct);
            }

            return TimeSpan.FromMilliseconds(
                10 * ProcessUsage.SumTicks(ProcessUsage.Read(cluster.Lab.Machines[1]), start)["gantry"]
            );
        }
    }

    private static string FormatCurve(
        Dictionary<ClusterSize, ManagerCost> old,
        Dictionary<ClusterSize, ManagerCost> costs
    )
    {
        var rows = Sizes.Select(size => $"| {size} | {costs[size]} | {old[size]} |");
        return $"""
            # Growth

            Written by `./dev bench growth`. The upper line is {IngressSpeed.Baseline}. [What limits the size](../docs/cluster-size.md) explains it.

            ```mermaid
            xychart-beta
                title "The manager's CPU time for one small deploy"
                x-axis "Nodes" [{string.Join(", ", Sizes.Select(size => size.Nodes))}]
                y-axis "ms"
                line [{FormatLine(old)}]
                line [{FormatLine(costs)}]
            ```

            | Cluster | This build | {IngressSpeed.Baseline} |
            |---|---|---|
            {string.Join('\n', rows)}

            """;

        static string FormatLine(Dictionary<ClusterSize, ManagerCost> line) =>
            string.Join(
                ", ",
                Sizes.Select(size =>
                    line[size].SmallDeploy.TotalMilliseconds.ToString("0", CultureInfo.InvariantCulture)
                )
            );
    }
}
