using System.Runtime.InteropServices;
using Microsoft.Extensions.Hosting;

namespace Gantry.Hosting;

/// <summary>
/// Returns memory to the operating system when the process is idle after a burst of work. The garbage collector and
/// malloc keep freed memory and only reconsider it on later allocations, which can take hours on an idle node.
/// </summary>
internal sealed partial class IdleMemoryTrimmer(TimeProvider time) : BackgroundService
{
    /// <summary>
    /// The idle threshold, as a share of one core. A collection pauses all threads, so it runs only under low load.
    /// </summary>
    private const double QuietBelow = 0.05;

    /// <summary>
    /// The required growth of resident memory since the last trim. More than the 4 MB that new objects take again in
    /// any case.
    /// </summary>
    private const double GrownFrom = 1.1;

    /// <summary>
    /// Bytes allocated in one period, more than in the last. Such work may have freed much without growing, as a
    /// removal does.
    /// </summary>
    private const long BurstFrom = 8 << 20;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var (trimmed, maxAllocated) = (Environment.WorkingSet, 0L);
        while (true)
        {
            var (cpu, total) = (Environment.CpuUsage.TotalTime, GC.GetTotalAllocatedBytes());
            await Task.Delay(Interval, time, stoppingToken);
            var allocated = GC.GetTotalAllocatedBytes() - total;
            maxAllocated = Math.Max(maxAllocated, allocated);
            var isQuiet = Environment.CpuUsage.TotalTime - cpu < Interval * QuietBelow;
            if (isQuiet && (maxAllocated - allocated > BurstFrom || Environment.WorkingSet > trimmed * GrownFrom))
            {
                GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
                _ = TrimHeap(keep: 0);
                (trimmed, maxAllocated) = (Environment.WorkingSet, allocated);
            }
        }
    }

    [LibraryImport("libc", EntryPoint = "malloc_trim")]
    private static partial int TrimHeap(nuint keep);
}
