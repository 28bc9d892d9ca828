using Gantry.Manager.Leadership;
using Gantry.Manager.Operations;
using Gantry.Manager.Transport;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Upgrades;

/// <summary>Upgrades one node at a time, each in an operation. All progress is stored, because the leader restarts too.</summary>
internal sealed class UpgradeLoop(ControlApiDependencies api, IdGenerator ids, ILogger<UpgradeLoop> log)
    : LeaderLoop(api.Time, log)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    protected override async Task WatchAsync(CancellationToken leadership)
    {
        while (true)
        {
            var state = api.Store.Current;
            if (UpgradeTransitions.FindRunning(state) is not null)
                await api.Store.UpdateAsync(
                    tx =>
                        UpgradeTransitions.Advance(
                            new ChangeContext(tx, new Actor("gantry"), api.Time.GetUtcNow(), ids),
                            api.System.NodeId()
                        ),
                    leadership
                );

            await Task.Delay(Interval, api.Time, leadership);
            await api.Store.WaitForChangeAsync(state.Revision, leadership);
        }
    }
}
