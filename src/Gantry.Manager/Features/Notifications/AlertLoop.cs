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
) : SnapshotLoop(store, time, log)
{
    private static readonly TimeSpan TimerInterval = TimeSpan.FromSeconds(5);

    /// <summary>Certificates expire, silences end and managers fall silent without a change of the store.</summary>
    private static readonly TimeSpan MaxInterval = TimeSpan.FromSeconds(20);

    private readonly AlertTimer _timer = new();

    /// <summary>Limits the work in a busy cluster.</summary>
    protected override TimeSpan MinInterval => TimeSpan.FromSeconds(1);

    protected override bool RunsDuringRestore => true;

    protected override async Task<TimeSpan?> ReconcileAsync(Snapshot state, CancellationToken ct)
    {
        var (channels, now) = (state.GetAll<NotificationChannel>().ToList(), Time.GetUtcNow());
        if (channels.Count == 0 && !state.GetAll<Silence>().Any())
            return null;

        var detector = new AlertDetector(state, now);
        var (due, over) = _timer.Update(
            [.. detector.Detect(conditions.Read(state))],
            channels
                .SelectMany(channel => channel.Open)
                .Where(alert => !detector.Lingers(alert))
                .Select(alert => alert.GetKey()),
            now
        );
        await Store.UpdateAsync(tx => NotificationPlanner.Apply(tx, due, over, ids, now), ct);
        return _timer.IsRunning ? TimerInterval : MaxInterval;
    }
}
