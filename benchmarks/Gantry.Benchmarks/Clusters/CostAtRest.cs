using Gantry.Benchmarks.Servers;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.LongRuns;
using Gantry.SystemTests.Testing;

namespace Gantry.Benchmarks.Clusters;

/// <summary>
/// One machine with Gantry and one with Swarm, each with 100 idle containers, at the same time. Counts gantry, dockerd,
/// containerd and the commands that they run, but not the shims, which are the same on both. Gantry also has an
/// ingress route, and so all three of its processes. Their shared pages count for each in the resident memory.
/// </summary>
internal static class CostAtRest
{
    private const int Containers = 100;
    private const string Image = "localhost/busybox:1";
    private const string RoutedService = """
        services:
          web:
            image: busybox:1.36
            command: httpd -f -p 8080
            stop_signal: SIGKILL
            x-gantry: {ingress: {host: rest.test, port: 8080}}
        """;

    private static readonly TimeSpan Settle = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Measure = TimeSpan.FromSeconds(60);

    public static Benchmark Benchmark { get; } =
        new("at-rest", "CPU and memory with 100 idle containers, over Swarm", RunAsync);

    private static async Task<IReadOnlyList<Figure>> RunAsync(BenchmarkRun run, CancellationToken ct)
    {
        await using var cluster = await LabCluster.StartAsync(workers: 0, ct, spares: 1);
        var (ours, theirs) = (cluster.Lab.Machines[0], cluster.Lab.Machines[1]);
        await cluster.Server.DeployAndWaitAsync("route", RoutedService, ct);

        await theirs.Engine.RunDockerAsync(ct, "tag", Sleeper.Image, Image);
        using var swarm = await Swarm.FormAsync([theirs], run.Time, ct);
        await swarm.CreateAsync("rest", Image, Containers, ct);
        await cluster.Server.Api.DeployAsync("rest", Sleeper.Compose(Containers - 1), ct);
        await Eventually.HoldsAsync(
            _ =>
                Task.FromResult(
                    cluster.Lab.Machines.All(machine => machine.Engine.GetRunningIds().Count == Containers)
                ),
            TimeSpan.FromMinutes(5),
            () => cluster.FormatDiagnosticsAsync("all containers run"),
            ct
        );
        await Task.Delay(Settle, run.Time, ct);

        var (ourStart, theirStart) = (ProcessUsage.Read(ours), ProcessUsage.Read(theirs));
        await Task.Delay(Measure, run.Time, ct);
        var (ourEnd, theirEnd) = (ProcessUsage.Read(ours), ProcessUsage.Read(theirs));
        return
        [
            new Figure(
                "CPU of Gantry and its engine, over Swarm's engine",
                (double)ProcessUsage.SumTicks(ourEnd, ourStart).Values.Sum()
                    / ProcessUsage.SumTicks(theirEnd, theirStart).Values.Sum(),
                "×",
                Target.AtMost(1.3)
            )
            {
                Comparison = new("CPU with 100 idle containers", "Swarm"),
            },
            new Figure("resident memory of the same", SumMemory(ourEnd) / SumMemory(theirEnd), "×")
            {
                Comparison = new("Memory with 100 idle containers", "Swarm"),
            },
        ];
    }

    private static double SumMemory(List<ProcessUsage> usages)
    {
        Console.WriteLine(
            $"   MB: {string.Join(", ", usages.Select(process => $"{process.Name} {process.Bytes >> 20}"))}"
        );
        return usages.Sum(process => process.Bytes);
    }
}
