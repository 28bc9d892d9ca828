using System.Globalization;
using Gantry.Benchmarks.Servers;
using Gantry.ClusterTests.Hosts;

namespace Gantry.Benchmarks.Clusters;

/// <summary>
/// One machine with Gantry and one with Swarm, each with 100 idle containers, at the same time. Counts gantry, dockerd,
/// containerd and the commands that they run, but not the shims, which are the same on both.
/// </summary>
internal static class CostAtRest
{
    private const int Containers = 100;
    private const string Image = "localhost/busybox:1";

    private static readonly TimeSpan Settle = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Measure = TimeSpan.FromSeconds(60);

    public static Benchmark Benchmark { get; } =
        new("at-rest", "CPU and memory with 100 idle containers, over Swarm", RunAsync);

    private static async Task<IReadOnlyList<Figure>> RunAsync(BenchmarkRun run, CancellationToken ct)
    {
        await using var cluster = await LabCluster.StartAsync(workers: 0, ct, spares: 1);
        var (ours, theirs) = (cluster.Lab.Machines[0], cluster.Lab.Machines[1]);
        await theirs.Engine.RunDockerAsync(ct, "tag", Sleeper.Image, Image);
        using var swarm = await Swarm.FormAsync([theirs], run.Time, ct);
        await swarm.CreateAsync("rest", Image, Containers, ct);
        await cluster.Server.Api.DeployAsync("rest", Sleeper.Compose(Containers), ct);
        await ClusterTests.Testing.Eventually.HoldsAsync(
            _ =>
                Task.FromResult(
                    cluster.Lab.Machines.All(machine => machine.Engine.GetRunningIds().Count == Containers)
                ),
            TimeSpan.FromMinutes(5),
            () => cluster.FormatDiagnosticsAsync("all containers run"),
            ct
        );
        await Task.Delay(Settle, run.Time, ct);

        var (ourStart, theirStart) = (Read(ours), Read(theirs));
        await Task.Delay(Measure, run.Time, ct);
        var (ourEnd, theirEnd) = (Read(ours), Read(theirs));
        return
        [
            new Figure(
                "CPU of Gantry and its engine, over Swarm's engine",
                SumTicks(ourEnd, ourStart) / SumTicks(theirEnd, theirStart),
                "×",
                Target.AtMost(1.5)
            )
            {
                Comparison = new("CPU with 100 idle containers", "Swarm"),
            },
            new Figure("resident memory of the same", SumMemory(ourEnd) / SumMemory(theirEnd), "×")
            {
                Comparison = new("Memory with 100 idle containers", "Swarm"),
            },
            new Figure(
                "resident memory of Gantry, over the 136 MB of 41d162c7",
                ourEnd.Where(usage => usage.Name == "gantry").Sum(usage => usage.Bytes >> 20) / 136.0,
                "×",
                Target.AtMost(0.65)
            ),
        ];
    }

    private static double SumTicks(List<Usage> end, List<Usage> start)
    {
        var used = end.Join(
                start,
                usage => usage.Pid,
                usage => usage.Pid,
                (after, before) => (after.Name, Ticks: after.Ticks - before.Ticks)
            )
            .ToList();
        Console.WriteLine($"   ticks: {string.Join(", ", used.Select(process => $"{process.Name} {process.Ticks}"))}");
        return used.Sum(process => process.Ticks);
    }

    private static double SumMemory(List<Usage> usages)
    {
        Console.WriteLine(
            $"   MB: {string.Join(", ", usages.Select(process => $"{process.Name} {process.Bytes >> 20}"))}"
        );
        return usages.Sum(process => process.Bytes);
    }

    // source: proc_pid_stat(5), fields 14 to 17 and 24
    private static List<Usage> Read(LabMachine machine) =>
        [
            .. from pid in machine.Network.Processes
            let fields = TryReadStat(pid)
            where fields is [_, "(gantry)" or "(dockerd)" or "(containerd)", ..]
            select new Usage(
                pid,
                fields[1].Trim('(', ')'),
                fields[13..17].Sum(Parse),
                Parse(fields[23]) * Environment.SystemPageSize
            ),
        ];

    private static string[] TryReadStat(int pid)
    {
        try
        {
            return File.ReadAllText($"/proc/{pid}/stat").Split(' ');
        }
        catch (IOException)
        {
            // A command has just ended.
            return [];
        }
    }

    private static long Parse(string number) => long.Parse(number, CultureInfo.InvariantCulture);

    private sealed record Usage(int Pid, string Name, long Ticks, long Bytes);
}
