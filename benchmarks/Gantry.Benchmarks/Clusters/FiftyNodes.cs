using Gantry.SystemTests.Labs;
using Gantry.SystemTests.LongRuns;
using Gantry.SystemTests.Testing;

namespace Gantry.Benchmarks.Clusters;

/// <summary>One manager and 49 workers, each with its own engine, on the real mesh. They share this machine's processor.</summary>
internal static class FiftyNodes
{
    private const int Nodes = 50;
    private const string Compose = """
        services:
          web:
            image: busybox:1.36
            command: httpd -f -p 8080
            stop_signal: SIGKILL
            ports: ["8080:8080"]
            deploy: {mode: global}
        """;

    private static readonly TimeSpan Settle = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan Measure = TimeSpan.FromSeconds(30);

    public static Benchmark Benchmark { get; } =
        new("fifty-nodes", "a global service on 50 real nodes, and their CPU at rest", RunAsync);

    private static async Task<IReadOnlyList<Figure>> RunAsync(BenchmarkRun run, CancellationToken ct)
    {
        var ours = await MeasureAsync(run.Time, ct);
        var baseline = await GantryBinary.UseAsync(GantryBinary.Baseline, () => MeasureAsync(run.Time, ct));
        return
        [
            new Figure(
                $"CPU of Gantry at rest for each node ({ours.Percent:0.00} % of a core), over {GantryBinary.BaselineCommit} ({baseline.Percent:0.00} %)",
                ours.Percent / baseline.Percent,
                "×",
                Target.AtMost(0.4)
            ),
            new Figure(
                $"a global service ({ours.Seconds:0} s), over {GantryBinary.BaselineCommit} ({baseline.Seconds:0} s)",
                ours.Seconds / baseline.Seconds,
                "×",
                Target.AtMost(0.5)
            ),
        ];
    }

    private static async Task<(double Percent, double Seconds)> MeasureAsync(TimeProvider time, CancellationToken ct)
    {
        await using var cluster = await LabCluster.StartAsync(Nodes - 1, ct);
        await Task.Delay(Settle, time, ct);
        var joined = ProcessUsage.Read(cluster.Lab.Machines);
        await Task.Delay(Measure, time, ct);
        var rested = ProcessUsage.Read(cluster.Lab.Machines);
        var ticks = ProcessUsage.SumTicks(rested, joined)["gantry"];

        // Only now, because it also makes heartbeats rarer.
        await cluster.AllowLateHeartbeatsAsync(ct);
        await File.WriteAllTextAsync($"{cluster.ClientFolder}/compose.yaml", Compose, ct);
        var start = time.GetTimestamp();
        (await cluster.RunGantryAsync(ct, "deploy", "each", "--yes")).ExpectSuccess();
        var seconds = time.GetElapsedTime(start).TotalSeconds;
        ProcessUsage.SumTicks(ProcessUsage.Read(cluster.Lab.Machines), rested);
        return cluster.Running().Count == Nodes
            ? (ticks / Measure.TotalSeconds / Nodes, seconds)
            : throw new InvalidOperationException(await cluster.FormatDiagnosticsAsync("each node runs the service"));
    }
}
