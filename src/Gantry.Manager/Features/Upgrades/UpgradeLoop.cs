using Gantry.Manager.Leadership;
using Gantry.Manager.Operations;
using Gantry.Manager.State;
using Gantry.Manager.Transport;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Upgrades;

/// <summary>Upgrades one node at a time, each in an operation. All progress is stored, because the leader restarts too.</summary>
internal sealed class UpgradeLoop(
    StateStore store,
    ServerRuntimeStatus server,
    TimeProvider time,
    IdGenerator ids,
    ILogger<UpgradeLoop> log
) : LeaderLoop(time, log)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    protected override async Task WatchAsync(CancellationToken leadership)
    {
        while (true)
        {
            var state = store.Current;
            if (UpgradeTransitions.FindRunning(state) is not null)
                await store.UpdateAsync(
                    tx =>
                        UpgradeTransitions.Advance(
                            new ChangeContext(tx, new Actor("gantry"), Time.GetUtcNow(), ids),
                            server.NodeId()
                        ),
                    leadership
                );

            await Task.Delay(Interval, Time, leadership);
            await store.WaitForChangeAsync(state.Revision, leadership);
        }
    }
}
