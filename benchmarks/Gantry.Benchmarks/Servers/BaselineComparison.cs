using System.Globalization;

namespace Gantry.Benchmarks.Servers;

/// <summary>
/// Compares the published binary with the last one that was not native code, commit 033fa92, in turns. Each is used
/// through its own command line, so that nothing here depends on what their APIs have in common.
/// </summary>
internal static class BaselineComparison
{
    private const int Rounds = 3;
    private const int Deploys = 10;
    private const int Replicas = 10;
    private const int Commands = 20;

    public static Benchmark Benchmark { get; } =
        new("baseline", "CPU, memory, size and start over the build of 033fa92", RunAsync);

    private static async Task<IReadOnlyList<Figure>> RunAsync(BenchmarkRun run, CancellationToken ct)
    {
        var baseline = run with
        {
            Binary = Environment.GetEnvironmentVariable("GANTRY_BASELINE")
                ?? throw new InvalidOperationException(
                    "GANTRY_BASELINE names no build of 033fa92. Run ./dev bench baseline, which makes one."
                ),
        };
        var pairs = new List<(Cost Now, Cost Before)>();
        for (var i = 0; i < Rounds; i++)
            pairs.Add((await MeasureAsync(run, ct), await MeasureAsync(baseline, ct)));

        return
        [
            Ratio(
                "CPU of the server and the tools that it starts, through ten deploys of 10 replicas",
                c => c.CpuSeconds,
                "s",
                0.3
            ),
            Ratio("memory after them", c => c.ResidentMegabytes, "MB", 0.6),
            new Figure(
                "idle server with its worker",
                Samples.Median(pairs.Select(p => p.Now.IdleMegabytes)),
                Bound.AtMost,
                60,
                "MB"
            ),
            Ratio("size of the binary", c => c.BinaryMegabytes, "MB", 0.5),
            Ratio("gantry version", c => c.VersionMilliseconds, "ms", 0.4),
            Ratio("gantry stack ls -o json", c => c.ListMilliseconds, "ms", 0.4),
        ];

        Figure Ratio(string name, Func<Cost, double> of, string unit, double target) =>
            new(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{name} ({Samples.Median(pairs.Select(p => of(p.Before))):0.0} {unit})"
                ),
                Samples.Median(pairs.Select(p => of(p.Now) / of(p.Before))),
                Bound.AtMost,
                target,
                "×"
            );
    }

    private static async Task<Cost> MeasureAsync(BenchmarkRun run, CancellationToken ct)
    {
        await using var server = await BenchServer.StartAsync(run, ct);
        var idle = server.ResidentMegabytes;
        var file = Path.Combine(Path.GetDirectoryName(server.SocketPath)!, "compose.yaml");
        await File.WriteAllTextAsync(file, Sleeper.Compose(Replicas), ct);
        var stacks = Enumerable.Range(1, Deploys).Select(i => $"baseline-{server.ProcessId}-{i}").ToList();
        foreach (var stack in stacks)
            await RunAsync("deploy", stack, "-f", file, "--yes");

        var (cpu, resident) = (await CpuSecondsAsync(server.ProcessId, ct), server.ResidentMegabytes);
        var cost = new Cost(
            cpu,
            resident,
            idle,
            new FileInfo(run.Binary).Length / 1e6,
            await MedianAsync("version"),
            await MedianAsync("stack", "ls", "-o", "json")
        );
        foreach (var stack in stacks)
            await RunAsync("stack", "rm", stack, "--yes");
        return cost;

        Task RunAsync(params string[] arguments) =>
            CommandStart.StartAsync(run.Binary, ["--host", $"unix://{server.SocketPath}", .. arguments], ct);

        async Task<double> MedianAsync(params string[] arguments) =>
            CommandStart.GetMedian(await Samples.TimeAsync(Commands, run.Time, () => RunAsync(arguments)));
    }

    // Includes child processes, because the baseline runs nft where the current server uses a library.
    private static async Task<double> CpuSecondsAsync(int process, CancellationToken ct)
    {
        const double TicksPerSecond = 100;
        var stat = await File.ReadAllTextAsync($"/proc/{process}/stat", ct);

        // Fields 14 to 17 of proc_pid_stat(5); the third one follows the name.
        return stat[(stat.LastIndexOf(')') + 2)..]
                .Split(' ')[11..15]
                .Sum(ticks => long.Parse(ticks, CultureInfo.InvariantCulture)) / TicksPerSecond;
    }

    private sealed record Cost(
        double CpuSeconds,
        double ResidentMegabytes,
        double IdleMegabytes,
        double BinaryMegabytes,
        double VersionMilliseconds,
        double ListMilliseconds
    );
}
