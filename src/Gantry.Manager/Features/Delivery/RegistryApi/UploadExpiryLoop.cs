using Gantry.Manager.BlobStorage;
using Gantry.Manager.Leadership;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Delivery.RegistryApi;

/// <summary>Deletes what abandoned pushes have uploaded.</summary>
internal sealed class UploadExpiryLoop(
    UploadSessions sessions,
    PushLeases leases,
    TimeProvider time,
    ILogger<UploadExpiryLoop> log
) : LeaderLoop(time, log)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    /// <summary>Clients send the requests of an upload right after one another.</summary>
    private static readonly TimeSpan UploadTimeout = TimeSpan.FromMinutes(5);

    protected override async Task WatchAsync(CancellationToken leadership)
    {
        while (true)
        {
            await Task.Delay(Interval, Time, leadership);
            sessions.CloseIdle(UploadTimeout);
            leases.Expire();
        }
    }
}
