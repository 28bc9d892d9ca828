using Gantry.Manager.Features.Conditions;
using Gantry.Manager.Leadership;
using Gantry.Manager.State;
using Gantry.Model.Ids;
using Gantry.Model.Notifications;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Notifications;

/// <summary>Looks for problems, and queues their messages. It does nothing in a cluster without channels and silences.</summary>
internal sealed class AlertLoop(
    StateStore store,
    ConditionReader conditions,
    IdGenerator ids,
    TimeProvider time,
    ILogger<AlertLoop> log
) : LeaderLoop(time, log)
{
    /// <summary>Limits the work in a busy cluster.</summary>
    private static readonly TimeSpan MinInterval = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan TimerInterval = TimeSpan.FromSeconds(5);

    /// <summary>Certificates expire, silences end and managers fall silent without a change of the store.</summary>
    private static readonly TimeSpan MaxInterval = TimeSpan.FromSeconds(20);

    protected override async Task WatchAsync(CancellationToken leadership)
    {
        var timer = new AlertTimer();
        while (true)
        {
            var (state, now) = (store.Current, Time.GetUtcNow());
            var channels = state.GetAll<NotificationChannel>().ToList();

            if (channels.Count > 0 || state.GetAll<Silence>().Any())
            {
                var detector = new AlertDetector(state, now);
                var (due, over) = timer.Update(
                    [.. detector.Detect(conditions.Read(state))],
                    channels
                        .SelectMany(channel => channel.Open)
                        .Where(alert => !detector.Lingers(alert))
                        .Select(alert => alert.GetKey()),
                    now
                );
                await store.UpdateAsync(tx => NotificationPlanner.Apply(tx, due, over, ids, now), leadership);
            }

            await Task.Delay(MinInterval, Time, leadership);
            var timeout = timer.IsRunning ? TimerInterval : MaxInterval;
            await store.TryWaitForChangeAsync(state.Revision, timeout, Time, leadership);
        }
    }
}
