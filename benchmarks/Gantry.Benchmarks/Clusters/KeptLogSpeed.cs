using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Mapping;

namespace Gantry.Benchmarks.Clusters;

/// <summary>How fast kept logs are searched, and what saving them costs a release.</summary>
internal static class KeptLogSpeed
{
    private const int Rounds = 3;
    private const int LinesPerMegabyte = 10_000;

    /// <summary>A slot keeps two stopped containers, so the third release after a version removes its containers.</summary>
    private const int ReleasesUntilRemoval = 3;

    public static Benchmark Search { get; } =
        new("log-search", "finding one line in 300 MB of kept logs on three nodes", SearchAsync);

    public static Benchmark Update { get; } =
        new("log-update", "a rolling update of tasks with 30 MB of log each", UpdateAsync);

    private static async Task<IReadOnlyList<Figure>> SearchAsync(BenchmarkRun run, CancellationToken ct)
    {
        const int replicas = 12;
        const string needle = "order=07-123456";
        var piped = await GantryBinary.UseAsync(GantryBinary.Baseline, () =>
            TimeAsync($"| grep {needle}", releases: 0)
        );
        var kept = await TimeAsync($"--grep {needle}", ReleasesUntilRemoval);
        return
        [
            new Figure(
                $"--grep in 300 MB of kept logs ({kept:0.00} s), over 'gantry logs | grep' of {GantryBinary.BaselineCommit} ({piped:0.0} s)",
                kept / piped,
                "×",
                Target.AtMost(0.1)
            ),
        ];

        async Task<double> TimeAsync(string search, int releases)
        {
            await using var cluster = await LabCluster.StartAsync(workers: 2, ct);
            await cluster.AllowLateHeartbeatsAsync(ct);
            await DeployAsync(cluster, replicas, version: 0, run.Time, ct);
            await FillAsync(cluster, replicas, megabytes: 25, ct);
            for (var version = 1; version <= releases; version++)
                await DeployAsync(cluster, replicas, version, run.Time, ct);

            var script = $"gantry logs noisy_app {search} | wc -l | grep -x 1";
            var times = await Samples.TimeAsync(Rounds, run.Time, () => cluster.Server.RunScriptAsync(script, ct));
            return Samples.Median(times.Select(time => time.TotalSeconds));
        }
    }

    private static async Task<IReadOnlyList<Figure>> UpdateAsync(BenchmarkRun run, CancellationToken ct)
    {
        const int replicas = 4;
        var (ours, baseline) = (await TimeAsync(), await GantryBinary.UseAsync(GantryBinary.Baseline, TimeAsync));
        return
        [
            new Figure(
                $"an update of tasks with 30 MB of log each ({ours:0.0} s), over {GantryBinary.BaselineCommit} ({baseline:0.0} s)",
                ours / baseline,
                "×",
                Target.AtMost(1.1)
            ),
        ];

        async Task<double> TimeAsync()
        {
            await using var cluster = await LabCluster.StartAsync(workers: 0, ct);
            List<double> seconds = [];
            for (var version = 0; version < ReleasesUntilRemoval + Rounds; version++)
            {
                if (version > 0)
                    await FillAsync(cluster, replicas, megabytes: 30, ct);
                seconds.Add((await DeployAsync(cluster, replicas, version, run.Time, ct)).TotalSeconds);
            }

            return Samples.Median(seconds.Skip(ReleasesUntilRemoval));
        }
    }

    /// <summary>Returns the time of the deploy, after also waiting until old containers are removed.</summary>
    private static async Task<TimeSpan> DeployAsync(
        LabCluster cluster,
        int replicas,
        int version,
        TimeProvider time,
        CancellationToken ct
    )
    {
        await File.WriteAllTextAsync(
            $"{cluster.ClientFolder}/compose.yaml",
            $$"""
            services:
              app:
                image: busybox:1.36
                command: sleep 1d
                stop_signal: SIGKILL
                environment: {VERSION: "{{version}}"}
                logging:
                  driver: json-file
                  options: {max-size: 100m, max-file: "2"}
                deploy:
                  replicas: {{replicas}}
                  update_config: {monitor: 1ms}
            """,
            ct
        );
        var start = time.GetTimestamp();
        (await cluster.RunGantryAsync(ct, "deploy", "noisy", "--yes")).ExpectSuccess();
        var elapsed = time.GetElapsedTime(start);

        var ours = EngineObjectFilter.FromLabel($"{GantryObjectLabels.Stack}=noisy");
        while (
            (
                await Task.WhenAll(
                    cluster.Lab.Machines.Select(m => m.Engine.Engine.Containers.ListAsync(ours, all: true, ct))
                )
            ).Sum(list => list.Count)
            > replicas * ReleasesUntilRemoval
        )
            await Task.Delay(TimeSpan.FromMilliseconds(500), time, ct);
        return elapsed;
    }

    // Lines of 100 bytes, with random parts, so that they compress like an access log.
    private static async Task FillAsync(LabCluster cluster, int replicas, int megabytes, CancellationToken ct)
    {
        const string format =
            @"INFO request=%08x GET /products/%06d order=%02d-%06d status=200 took=%04dms agent=Mozilla/5.0\n";
        for (var slot = 1; slot <= replicas; slot++)
        {
            var script =
                $$"""awk 'BEGIN { for (i = 0; i < {{megabytes * LinesPerMegabyte}}; i++) printf "{{format}}", rand() * 2e9, rand() * 1e6, {{slot}}, i, rand() * 1e3 }' >/proc/1/fd/1""";
            (await cluster.RunGantryAsync(ct, "exec", $"noisy_app.{slot}", "sh", "-ec", script)).ExpectSuccess();
        }
    }
}
