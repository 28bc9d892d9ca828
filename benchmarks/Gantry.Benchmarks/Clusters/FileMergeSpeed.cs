using Gantry.SystemTests.Labs;

namespace Gantry.Benchmarks.Clusters;

/// <summary>Deploys of one edited file into a writable mount, with and without data beside it.</summary>
internal static class FileMergeSpeed
{
    private const int Rounds = 15;

    public static Benchmark Benchmark { get; } =
        new("file-merge", "deploys of one edited file into a mount with 1 GB in 20,000 files", RunAsync);

    private static async Task<IReadOnlyList<Figure>> RunAsync(BenchmarkRun run, CancellationToken ct)
    {
        await using var cluster = await LabCluster.StartAsync(workers: 0, ct);
        var folder = Directory.CreateDirectory($"{cluster.ClientFolder}/app");
        // Without the watch after a release, which would hide the difference.
        await File.WriteAllTextAsync(
            $"{cluster.ClientFolder}/compose.yaml",
            """
            services:
              app:
                image: busybox:1.36
                command: sleep 1d
                stop_signal: SIGKILL
                volumes: ["./app:/app"]
                deploy: {update_config: {monitor: 1ms}}
            x-gantry: {files: {config: [./app]}}
            """,
            ct
        );
        await TimeDeployAsync("empty");
        await TimeDeployAsync("full");
        (
            await cluster.RunGantryAsync(
                ct,
                "exec",
                "full_app",
                "sh",
                "-ec",
                "mkdir /app/uploads; cd /app/uploads; for n in $(seq 20000); do head -c 50000 /dev/urandom >$n; done; sync"
            )
        ).ExpectSuccess();

        List<(double Full, double Empty)> times = [];
        while (times.Count < Rounds)
            times.Add((await TimeDeployAsync("full"), await TimeDeployAsync("empty")));
        var (full, empty) = (
            Samples.Median(times.Select(pair => pair.Full)),
            Samples.Median(times.Select(pair => pair.Empty))
        );
        return
        [
            new Figure(
                $"a deploy of one edited file beside 1 GB of data ({full:0} ms), over one without it ({empty:0} ms)",
                full / empty,
                "×",
                Target.AtMost(1.3)
            ),
        ];

        async Task<double> TimeDeployAsync(string stack)
        {
            var start = run.Time.GetTimestamp();
            await File.WriteAllTextAsync($"{folder}/main", $"{start}", ct);
            (await cluster.RunGantryAsync(ct, "deploy", stack, "--yes")).ExpectSuccess();
            return run.Time.GetElapsedTime(start).TotalMilliseconds;
        }
    }
}
