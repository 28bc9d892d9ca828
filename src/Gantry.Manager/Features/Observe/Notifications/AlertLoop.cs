using Gantry.Manager.Features.Observe.Conditions;
using Gantry.Manager.Leadership;
using Gantry.Model.Ids;
using Gantry.Model.Notifications;
using Gantry.Store;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Observe.Notifications;

/// <summary>Looks for problems, and queues their messages. It does nothing in a cluster without channels and silences.</summary>
internal sealed class AlertLoop(
    StateStore store,
    ConditionReader conditions,
    IdGenerator ids,
    TimeProvider time,
    ILogger<AlertLoop> log
) : SnapshotLoop(store, time, log)
{
    private const long NoPass = long.MinValue;

    private static readonly TimeSpan TimerInterval = TimeSpan.FromSeconds(5);

    /// <summary>Certificates expire, silences end and managers fall silent without a change of the store.</summary>
    private static readonly TimeSpan MaxInterval = TimeSpan.FromSeconds(20);

    private readonly AlertTimer _timer = new();

    /// <summary>The timestamp of the first pass that has not succeeded; <see cref="NoPass"/> if all have.</summary>
    private long _unfinishedSince = NoPass;

    /// <summary>Whether its passes fail or hang, so that a new problem would not be reported.</summary>
    public bool IsStuck =>
        Volatile.Read(ref _unfinishedSince) is not NoPass and var since && Time.GetElapsedTime(since) > MaxInterval;

    /// <summary>Limits the work in a busy cluster.</summary>
    protected override TimeSpan MinInterval => TimeSpan.FromSeconds(1);

    protected override bool RunsDuringRestore => true;

    protected override async Task<TimeSpan?> ReconcileAsync(Snapshot state, CancellationToken ct)
    {
        Interlocked.CompareExchange(ref _unfinishedSince, Time.GetTimestamp(), NoPass);
        var timeout = await QueueMessagesAsync(state, ct);
        Volatile.Write(ref _unfinishedSince, NoPass);
        return timeout;
    }

    private async Task<TimeSpan?> QueueMessagesAsync(Snapshot state, CancellationToken ct)
    {
        var (channels, now) = (state.GetAll<NotificationChannel>().ToList(), Time.GetUtcNow());
        if (state.Settings.IsPausedCopy || (channels.Count == 0 && !state.GetAll<Silence>().Any()))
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
