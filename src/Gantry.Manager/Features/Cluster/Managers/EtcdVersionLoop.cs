using Gantry.Manager.Leadership;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Cluster.Managers;

/// <summary>Keeps the versions of a user's etcd current, which is upgraded without a restart of the managers.</summary>
internal sealed class EtcdVersionLoop(LocalManager local, TimeProvider time, ILogger<EtcdVersionLoop> log)
    : LeaderLoop(time, log)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    protected override async Task WatchAsync(CancellationToken leadership)
    {
        if (local.EtcdVersions is { } versions)
            await versions.RefreshAsync(leadership);
        await Task.Delay(local.EtcdVersions is null ? Timeout.InfiniteTimeSpan : Interval, Time, leadership);
    }
}
