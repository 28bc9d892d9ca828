using System.Diagnostics.Metrics;
using Gantry.Store;

namespace Gantry.Manager.Features.Observe.Telemetry;

/// <summary>The metrics of this process, under the names that Prometheus's own client libraries use.</summary>
internal static class ProcessMetrics
{
    public static Meter CreateMeter(string version, TimeProvider time)
    {
        var (meter, startedAt) = (new Meter(ManagerMetrics.SourceName), time.GetUtcNow());
        meter.CreateObservableGauge(
            "gantry_info",
            () => new Measurement<double>(1, new KeyValuePair<string, object?>("version", version)),
            description: "The running version."
        );
        AddGauge("gantry_uptime_seconds", "Time since the manager started.", () =>
            (time.GetUtcNow() - startedAt).TotalSeconds
        );
        AddGauge("process_start_time_seconds", "When the manager started, in Unix time.", () =>
            startedAt.ToUnixTimeSeconds()
        );
        AddGauge("process_resident_memory_bytes", "Memory used by this process.", () => Environment.WorkingSet);
        AddGauge("process_open_fds", "Number of open files and sockets.", () =>
            Directory.EnumerateFileSystemEntries("/proc/self/fd").Count()
        );
        AddGauge("dotnet_gc_heap_bytes", "Size of the managed heap.", () =>
            GC.GetTotalMemory(forceFullCollection: false)
        );
        AddCounter("process_cpu_seconds_total", "CPU time used by this process.", () =>
            Environment.CpuUsage.TotalTime.TotalSeconds
        );
        AddCounter("dotnet_gc_pause_seconds_total", "Time for which garbage collection has paused the process.", () =>
            GC.GetTotalPauseDuration().TotalSeconds
        );
        return meter;

        void AddGauge(string name, string help, Func<double> read) =>
            meter.CreateObservableGauge(name, read, description: help);

        void AddCounter(string name, string help, Func<double> read) =>
            meter.CreateObservableCounter(name, read, description: help);
    }
}
