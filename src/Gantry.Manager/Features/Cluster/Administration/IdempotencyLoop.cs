using Gantry.Manager.Leadership;
using Gantry.Manager.Transport;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Cluster.Administration;

/// <summary>Maintains the stored idempotency keys while this manager leads.</summary>
internal sealed class IdempotencyLoop(IdempotencyStore keys, TimeProvider time, ILogger<IdempotencyLoop> log)
    : LeaderLoop(time, log)
{
    protected override Task WatchAsync(CancellationToken leadership) => keys.MaintainAsync(leadership);
}
