using System.Runtime.InteropServices;
using Microsoft.Extensions.Hosting;

namespace Gantry.Roles;

/// <summary>
/// Gives back to the machine what a burst of work has left behind, once the process is quiet again. The garbage collector and malloc
/// keep freed memory for the next burst, and look at it only when more is allocated: on a quiet node that takes hours.
/// </summary>
internal sealed partial class IdleMemoryTrimmer(TimeProvider time) : BackgroundService
{
    /// <summary>Of one core. A collection stops all threads, so it waits until few would notice.</summary>
    private const double QuietBelow = 0.05;

    /// <summary>Of the resident memory after the last time. More than the 4 MB that new objects take again in any case.</summary>
    private const double GrownFrom = 1.1;

    /// <summary>Bytes allocated in one period, more than in the last. Such work may have freed much without growing, as a removal does.</summary>
    private const long BurstFrom = 8 << 20;

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var (trimmed, mostAllocated) = (Environment.WorkingSet, 0L);
        while (true)
        {
            var (cpu, total) = (Environment.CpuUsage.TotalTime, GC.GetTotalAllocatedBytes());
            await Task.Delay(Period, time, stoppingToken);
            var allocated = GC.GetTotalAllocatedBytes() - total;
            mostAllocated = Math.Max(mostAllocated, allocated);
            var isQuiet = Environment.CpuUsage.TotalTime - cpu < Period * QuietBelow;
            if (isQuiet && (mostAllocated - allocated > BurstFrom || Environment.WorkingSet > trimmed * GrownFrom))
            {
                GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
                _ = TrimHeap(keep: 0);
                (trimmed, mostAllocated) = (Environment.WorkingSet, allocated);
            }
        }
    }

    [LibraryImport("libc", EntryPoint = "malloc_trim")]
    private static partial int TrimHeap(nuint keep);
}
