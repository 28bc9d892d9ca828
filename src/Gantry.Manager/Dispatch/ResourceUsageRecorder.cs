using Gantry.Manager.Leadership;
using Gantry.Orchestration.Usage;
using Gantry.Store;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Dispatch;

/// <summary>Keeps the usage that nodes report, so that it can be seen over time.</summary>
internal sealed class ResourceUsageRecorder(
    StateStore store,
    NodeResourceUsageCache usages,
    TimeProvider time,
    ILogger<ResourceUsageRecorder> log
) : LeaderLoop(time, log)
{
    protected override async Task WatchAsync(CancellationToken leadership)
    {
        while (true)
        {
            // Compute each delay from the clock. A periodic timer drifts and would sometimes skip a sample.
            var step = ResourceUsageSeries.SampleInterval.Ticks;
            await Task.Delay(TimeSpan.FromTicks(step - (Time.GetUtcNow().Ticks % step)), Time, leadership);
            usages.History.Record(store.Current, usages, Time.GetUtcNow());
        }
    }
}
