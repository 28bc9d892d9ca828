using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;

namespace Gantry.Benchmarks.Clusters;

/// <summary>Counts the requests that still fail shortly after a partition has ended or a container was killed.</summary>
internal static class RoutingRecoverySpeed
{
    private const string Stack = "bench-recovery";
    private const int Partitions = 3;

    /// <summary>Long enough for the isolated tasks to be replaced.</summary>
    private static readonly TimeSpan PartitionDuration = TimeSpan.FromSeconds(30);

    public static Benchmark Benchmark { get; } =
        new("routing-recovery", "requests that are lost after a partition ends or a container is killed", RunAsync);

    private static async Task<IReadOnlyList<Figure>> RunAsync(BenchmarkRun run, CancellationToken ct)
    {
        await using var cluster = await LabCluster.StartAsync(workers: 2, ct);
        var machines = cluster.Lab.Machines;
        await cluster.Server.DeployAndWaitAsync(Stack, RoutedStack.Compose, ct);

        var afterPartitions = 0;
        for (var partition = 0; partition < Partitions; partition++)
        {
            await machines[1].CutAsync(ct);
            await Task.Delay(PartitionDuration, run.Time, ct);
            await machines[1].HealAsync(ct);
            afterPartitions += await CountLostAsync(machines.Skip(1), after: TimeSpan.FromSeconds(2));
        }

        // A frozen engine does not report the exit, so the worker must detect it.
        var (engine, process) = await RoutedStack.FindWebProcessAsync(machines.Take(2), Stack, ct);
        engine.Freeze();
        HostProcesses.Signal(HostProcesses.Kill, [process]);
        var afterKill = await CountLostAsync([machines[2]], after: TimeSpan.FromSeconds(1));
        engine.Thaw();

        return
        [
            new Figure("lost later than 2 s after a partition", afterPartitions, "requests", Target.AtMost(0)),
            new Figure("lost later than 1 s after a kill", afterKill, "requests", Target.AtMost(0)),
        ];

        async Task<int> CountLostAsync(IEnumerable<LabMachine> clients, TimeSpan after)
        {
            await Task.Delay(after, run.Time, ct);
            var losses = await RoutedStack.SendRoundAsync(clients, Stack, ct);
            return losses.Sum(lines => lines.Split('\n', StringSplitOptions.RemoveEmptyEntries).Length);
        }
    }
}
