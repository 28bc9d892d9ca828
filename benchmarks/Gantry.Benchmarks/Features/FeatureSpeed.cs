using Gantry.Benchmarks.Servers;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.LongRuns;

namespace Gantry.Benchmarks.Features;

/// <summary>
/// Times each job of the <see cref="Workloads"/> in turns with its floor, at the usual size and at ten times that, on a
/// server and a worker. Memory is the peak of the nodes' processes.
/// </summary>
internal sealed class FeatureSpeed(LabCluster cluster, TimeProvider time)
{
    private const int Rounds = 3;
    private const int Growth = 10;
    private const double MaxGrowth = 12;

    public static IEnumerable<Benchmark> Benchmarks =>
        Workloads.All.Select(workload => new Benchmark(
            workload.Name,
            $"features beside their floors, with {workload.UsualSize:#,0} and {Growth * workload.UsualSize:#,0} {workload.Unit}",
            (run, ct) => RunAsync(workload, run.Time, ct)
        ));

    private static async Task<IReadOnlyList<Figure>> RunAsync(
        Workload workload,
        TimeProvider time,
        CancellationToken ct
    )
    {
        var usual = await MeasureOnNewClusterAsync(workload.UsualSize);
        var large = await MeasureOnNewClusterAsync(Growth * workload.UsualSize);
        var pairs = usual.Zip(large, (before, after) => (Usual: before, Large: after)).ToList();
        var slowest = pairs.MaxBy(pair => pair.Large.Seconds / pair.Usual.Seconds);
        var fattest = pairs.MaxBy(pair => pair.Large.Megabytes / pair.Usual.Megabytes);
        return
        [
            .. pairs.SelectMany(pair => (Figure[])[Compare(workload, pair.Usual), Compare(workload, pair.Large)]),
            new(
                $"the most growth in time at ten times the size: {slowest.Large.Job.Name}",
                slowest.Large.Seconds / slowest.Usual.Seconds,
                "×",
                Target.AtMost(MaxGrowth)
            ),
            new(
                $"the most growth in memory: {fattest.Large.Job.Name} ({fattest.Large.Megabytes:0} MB)",
                fattest.Large.Megabytes / fattest.Usual.Megabytes,
                "×",
                Target.AtMost(MaxGrowth)
            ),
        ];

        async Task<List<Cost>> MeasureOnNewClusterAsync(int size)
        {
            await using var cluster = await LabCluster.StartAsync(workers: 1, ct);

            return await new FeatureSpeed(cluster, time).MeasureAsync(workload, size, ct);
        }
    }

    private static Figure Compare(Workload workload, Cost cost)
    {
        var (job, isLarge) = (cost.Job, cost.Size > workload.UsualSize);
        var what = $"{job.Name}, {cost.Size:#,0} {workload.Unit}";

        // A tighter target is for the size at which the start of a program no longer counts.
        return new Figure(
            $"{what} ({cost.Seconds:0.000} s), over {job.FloorName} ({cost.FloorSeconds:0.000} s)",
            cost.Seconds / cost.FloorSeconds,
            "×",
            Target.AtMost(isLarge ? job.MaxRatio : Math.Max(2, job.MaxRatio))
        )
        {
            Comparison = job.IsHeadline && isLarge ? new(what, job.FloorName) : null,
        };
    }

    private async Task<List<Cost>> MeasureAsync(Workload workload, int size, CancellationToken ct)
    {
        var shell = new WorkloadShell(cluster, size, time);
        await shell.SetUpAsync(workload.SetUp, ct);
        List<Cost> costs = [];
        foreach (var job in workload.Jobs)
        {
            ResetPeaks();
            List<(double Ours, double Floor)> rounds = [];
            while (rounds.Count < Rounds)
            {
                // Earlier writes must not count for the next flush.
                await shell.TimeAsync($"{job.Prepare}\nsync", ct);
                rounds.Add((await shell.TimeAsync(job.Script, ct), await shell.TimeAsync(job.Floor, ct)));
            }

            costs.Add(
                new(
                    job,
                    size,
                    Samples.Median(rounds.Select(round => round.Ours)),
                    Samples.Median(rounds.Select(round => round.Floor)),
                    SumPeaks()
                )
            );
            Console.WriteLine($"   {Compare(workload, costs[^1]).Name}");
        }

        return costs;
    }

    private IEnumerable<int> ListProcesses() =>
        ProcessUsage
            .Read(cluster.Lab.Machines)
            .Where(process => process.Name == "gantry")
            .Select(process => process.Pid);

    // source: proc_pid_clear_refs(5)
    private void ResetPeaks()
    {
        foreach (var process in ListProcesses())
            File.WriteAllText($"/proc/{process}/clear_refs", "5");
    }

    private double SumPeaks() => ListProcesses().Sum(process => ProcessMemory.ReadMegabytes(process, "VmHWM"));

    private sealed record Cost(Job Job, int Size, double Seconds, double FloorSeconds, double Megabytes);
}
