using System.Globalization;
using System.Security.Cryptography;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;

namespace Gantry.Benchmarks.Clusters;

/// <summary>Deploys of a project with 2,000 files and 100 MB, by a client on another machine.</summary>
internal static class ProjectFileSpeed
{
    private const int Files = 2_000;
    private const int FileBytes = 50_000;
    private const int Rounds = 15;

    public static Benchmark Benchmark { get; } =
        new("project-files", "deploys of a project with 2,000 files and 100 MB", RunAsync);

    private static async Task<IReadOnlyList<Figure>> RunAsync(BenchmarkRun run, CancellationToken ct)
    {
        await using var cluster = await LabCluster.StartAsync(workers: 0, ct, spares: 1);
        var (folder, laptop) = (cluster.ClientFolder, cluster.Lab.Machines[^1].Network);
        var client = await cluster.Server.CreateDeployerAsync(ct, laptop);
        for (var index = 0; index < Files; index++)
            await WriteFileAsync(index);
        await File.WriteAllTextAsync($"{folder}/plain.yaml", Composes.Shell("sleep 1d"), ct);
        await File.WriteAllTextAsync(
            $"{folder}/files.yaml",
            Composes.Shell("sleep 1d", "volumes: ['./site:/site:ro']"),
            ct
        );

        var first = await CountBytesAsync();
        await WriteFileAsync(0);
        var second = await CountBytesAsync();

        await TimeDeployAsync("plain");
        List<(double Files, double Plain)> times = [];
        while (times.Count < Rounds)
            times.Add((await TimeDeployAsync("files"), await TimeDeployAsync("plain")));
        var (files, plain) = (
            Samples.Median(times.Select(pair => pair.Files)),
            Samples.Median(times.Select(pair => pair.Plain))
        );
        return
        [
            new Figure(
                $"bytes sent after one file has changed ({second / 1e6:0.00} MB), over the first deploy ({first / 1e6:0} MB)",
                second / first,
                "×",
                Target.AtMost(0.02)
            ),
            new Figure(
                $"a deploy without a change ({files:0} ms), over one without mounts ({plain:0} ms)",
                files / plain,
                "×",
                Target.AtMost(2)
            ),
        ];

        Task WriteFileAsync(int index) =>
            File.WriteAllBytesAsync(
                $"{Directory.CreateDirectory($"{folder}/site/{index / 50}")}/{index}.jpg",
                RandomNumberGenerator.GetBytes(FileBytes),
                ct
            );

        async Task<double> TimeDeployAsync(string stack)
        {
            var start = run.Time.GetTimestamp();
            (await client.RunAsync(ct, "deploy", stack, "--yes", "-f", $"{folder}/{stack}.yaml")).ExpectSuccess();
            return run.Time.GetElapsedTime(start).TotalMilliseconds;
        }

        async Task<double> CountBytesAsync()
        {
            var before = await ReadSentBytesAsync();
            await TimeDeployAsync("files");
            return await ReadSentBytesAsync() - before;
        }

        async Task<double> ReadSentBytesAsync() =>
            double.Parse(
                await laptop.RunAsync(ct, "awk", "NR > 2 { sum += $10 } END { print sum }", "/proc/net/dev"),
                CultureInfo.InvariantCulture
            );
    }
}
