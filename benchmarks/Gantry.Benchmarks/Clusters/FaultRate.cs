using Gantry.ClusterTests.Hosts;
using Gantry.ClusterTests.Testing;
using Gantry.DockerTests.Testing;

namespace Gantry.Benchmarks.Clusters;

/// <summary>Faults that are injected and checked in a minute: by the simulation, and on the same number of real hosts.</summary>
internal static class FaultRate
{
    private const int Workers = 3;
    private const int Replicas = Workers + 1;
    private const string Simulate =
        "GANTRY_SEEDS='1 8' DOTNET_EnableWriteXorExecute=0 dotnet artifacts/bin/Gantry.Tests/release/Gantry.Tests.dll --output detailed --filter-method '*.The_steps_of_a_seed_break_no_rule'";

    public static Benchmark Benchmark { get; } =
        new("simulation", "faults that are injected and checked in a minute", RunAsync);

    private static async Task<IReadOnlyList<Figure>> RunAsync(BenchmarkRun run, CancellationToken ct)
    {
        var (simulated, real) = (await MeasureAsync(SimulateAsync), await MeasureAsync(RunLabAsync));
        return
        [
            new Figure(
                $"faults a minute ({simulated:0}), over the lab's ({real:0.0})",
                simulated / real,
                Bound.AtLeast,
                100,
                "×"
            ),
        ];

        async Task<double> MeasureAsync(Func<CancellationToken, Task<int>> inject)
        {
            var start = run.Time.GetTimestamp();
            return await inject(ct) / run.Time.GetElapsedTime(start).TotalMinutes;
        }
    }

    private static async Task<int> SimulateAsync(CancellationToken ct) =>
        (await HostTool.RunAsync(ct, "sh", "-c", Simulate)).AsSpan().Count(" fault Information:");

    /// <summary>Cuts each worker off until its tasks are replaced, and reconnects it until its old containers are gone.</summary>
    private static async Task<int> RunLabAsync(CancellationToken ct)
    {
        await using var cluster = await LabCluster.StartAsync(Workers, ct);
        await cluster.Server.DeployAndWaitAsync(
            "site",
            $"services:\n  web:\n    image: busybox:1.36\n    command: sleep 1d\n    init: true\n    scale: {Replicas}",
            ct
        );
        foreach (var machine in cluster.Lab.Machines.Skip(1))
        {
            await machine.CutAsync(ct);
            await WaitForContainersAsync(Replicas + machine.Engine.Running().Count);
            await machine.HealAsync(ct);
            await WaitForContainersAsync(Replicas);
        }

        return Workers;

        Task WaitForContainersAsync(int count) =>
            Eventually.HoldsAsync(
                _ => Task.FromResult(cluster.Running().Count == count),
                Eventually.WaitTimeout,
                () => cluster.FormatDiagnosticsAsync($"{count} containers run"),
                ct
            );
    }
}
