using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Cluster.Managers;
using Gantry.Manager.Leadership;
using Gantry.Model.Events;
using Gantry.Model.Notifications;
using Gantry.Model.Threading;
using Gantry.Store;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Observe.Notifications;

/// <summary>
/// Sends the queue of each channel in order, and the heartbeats. Each channel has its own task, so a slow receiver delays
/// no other. A message leaves the queue only after its receiver has accepted it, or has refused it and accepted a later one.
/// </summary>
internal sealed class DeliveryLoop(
    StateStore store,
    DataKeyCipher cipher,
    LocalManager local,
    IManagerMachine machine,
    AlertLoop alerts,
    TimeProvider time,
    ILogger<DeliveryLoop> log
) : SnapshotLoop(store, time, log)
{
    /// <summary>About half a minute of retries, so that the restart of a receiver costs no heartbeat.</summary>
    private const int MaxFailures = 5;

    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromMinutes(1);
    private static readonly Backoff RetryBackoff = new(TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(5));
    private static readonly TimeSpan BusyInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(15);

    private readonly Dictionary<string, (Task Task, DateTimeOffset StartedAt)> _attempts = [];

    protected override bool RunsDuringRestore => true;

    protected override async Task<TimeSpan?> ReconcileAsync(Snapshot state, CancellationToken ct)
    {
        var channels = state.GetAll<NotificationChannel>().ToList();
        if (channels.Count == 0 || state.Settings.IsPausedCopy)
            return null;

        foreach (var channel in channels.Where(IsDue))
            await StartAsync(channel, ct);
        return channels.Exists(channel => channel.Queue.Count > 0) ? BusyInterval : IdleInterval;
    }

    protected override async Task StopAsync()
    {
        await Task.WhenAll(_attempts.Values.Select(attempt => attempt.Task))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _attempts.Clear();
    }

    private bool IsDue(NotificationChannel channel)
    {
        var (last, now) = (_attempts.GetValueOrDefault(channel.Name), Time.GetUtcNow());
        if (last.Task is { IsCompleted: false })
            return false;
        return channel.Queue.Count > 0
            ? !(channel.RetryAt > now)
            : channel.Type == ChannelTarget.Heartbeat && now - last.StartedAt >= HeartbeatInterval;
    }

    private async Task StartAsync(NotificationChannel channel, CancellationToken ct)
    {
        // If the last attempt has thrown, the loop reports that and pauses.
        if (_attempts.Remove(channel.Name, out var last))
            await last.Task;
        _attempts[channel.Name] = (DeliverAsync(channel.Name, ct), Time.GetUtcNow());
    }

    private async Task DeliverAsync(string name, CancellationToken ct)
    {
        // A heartbeat must stop when the quorum is lost.
        while (
            await local.Quorum.ConfirmLeadershipAsync()
            && Store.Current.FindByName<NotificationChannel>(name) is { } channel
        )
        {
            var message = channel.Queue is [var first, ..] ? first : null;
            if (message is null && channel.Type != ChannelTarget.Heartbeat)
                return;
            var result =
                message is null && FindAlertProblem() is { } problem
                    ? new DeliveryResult(IsAccepted: false, $"The heartbeat is withheld, because {problem}.")
                    : await new NotificationSender(cipher, Time).SendAsync(channel, message, ct);

            // Only a later message tells whether the receiver refuses this one or all, as it does at a wrong address.
            for (var later = 1; later < channel.Queue.Count && result.IsContentRefused; later++)
            {
                message = channel.Queue[later];
                result = await new NotificationSender(cipher, Time).SendAsync(channel, message, ct);
            }

            await SaveResultAsync(channel, message, result, ct);
            if (!result.IsAccepted || channel.Queue.Count <= 1)
                return;
        }
    }

    /// <summary>Returns why an alert would not arrive now. A heartbeat promises that it would.</summary>
    private string? FindAlertProblem()
    {
        if (machine.FindStoreProblem() is not null)
            return "the manager cannot save changes";
        if (alerts.IsStuck)
            return "the manager cannot check for problems";
        return Store
            .Current.GetAll<NotificationChannel>()
            .Where(channel => channel is { Type: not ChannelTarget.Heartbeat, Failures: > MaxFailures })
            .Select(channel => $"channel {channel.Name} does not accept its messages")
            .FirstOrDefault();
    }

    // Starting over would send the message again every second, for as long as the disk is full.
    private async Task SaveResultAsync(
        NotificationChannel channel,
        Notification? message,
        DeliveryResult result,
        CancellationToken ct
    )
    {
        while (true)
        {
            try
            {
                await Store.UpdateAsync(tx => RecordResult(tx, channel, message, result, Time.GetUtcNow()), ct);
                return;
            }
            catch (StoreUnavailableException)
            {
                await Task.Delay(BusyInterval, Time, ct);
            }
        }
    }

    private static void RecordResult(
        Transaction tx,
        NotificationChannel sent,
        Notification? message,
        DeliveryResult result,
        DateTimeOffset now
    )
    {
        var problem = result.Problem;
        // The channel may have been removed, or replaced under its name. A heartbeat writes only if its result changes.
        if (
            tx.State.FindByName<NotificationChannel>(sent.Name) is not { } channel
            || channel.CreatedAt != sent.CreatedAt
            || (message is null && problem == channel.Problem)
        )
            return;
        if (result.IsAccepted)
        {
            if (problem is not null && problem != channel.Problem)
                tx.AddEvent(new ClusterEvent(now, NotificationEventType.Failed, $"Channel {channel.Name}: {problem}"));
            var refused = sent.Queue.TakeWhile(queued => queued.Id != message?.Id).ToList();
            foreach (var dropped in refused)
            {
                var text =
                    $"The message '{dropped.Alert.Title}' was dropped, because channel {channel.Name} refuses it and accepts others.";
                tx.AddEvent(new ClusterEvent(now, NotificationEventType.Failed, text));
            }

            var done = refused.Select(dropped => dropped.Id).Append(message?.Id);
            tx.Put(
                channel with
                {
                    Queue = [.. channel.Queue.Where(queued => !done.Contains(queued.Id))],
                    Problem = problem,
                    Failures = 0,
                    RetryAt = null,
                }
            );
            return;
        }

        var delay = RetryBackoff.GetDelay(channel.Failures);
        tx.Put(channel with { Problem = problem, Failures = channel.Failures + 1, RetryAt = now + delay });
        if (channel.Failures == 0)
            tx.AddEvent(
                new ClusterEvent(
                    now,
                    NotificationEventType.Failed,
                    $"Could not notify channel {channel.Name}, retrying. {problem}"
                )
            );
    }
}
