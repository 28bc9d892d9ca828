using Gantry.Model.Ids;
using Gantry.Model.Notifications;
using Gantry.Store;

namespace Gantry.Manager.Features.Observe.Notifications;

/// <summary>Queues a message for each channel that does not yet know of an alert, or of its end. Pure.</summary>
internal static class NotificationPlanner
{
    /// <summary>Further alerts wait until some are over. With <see cref="MaxQueued"/>, it limits a channel's record.</summary>
    private const int MaxOpen = 100;

    /// <summary>The oldest messages are dropped if a receiver is away for so long.</summary>
    private const int MaxQueued = 200;

    /// <param name="over">The keys of the alerts that have ended.</param>
    public static void Apply(Transaction tx, List<Alert> due, HashSet<string> over, IdGenerator ids, DateTimeOffset now)
    {
        var silences = tx.State.GetAll<Silence>().ToList();
        foreach (var expired in silences.Where(silence => silence.Until <= now))
            tx.Remove(expired);
        var audible = due.FindAll(alert => !silences.Exists(silence => silence.Covers(alert, now)));
        foreach (var channel in tx.State.GetAll<NotificationChannel>().ToList())
        {
            var ended = channel.Open.Where(alert => over.Contains(alert.GetKey())).ToList();
            var begun = audible
                .Where(alert => Wants(channel, alert))
                .ExceptBy(channel.Open.Select(alert => (alert.GetKey(), alert.Occurrence)), alert =>
                    (alert.GetKey(), alert.Occurrence)
                )
                .Take(MaxOpen - channel.Open.Count)
                .Select(alert => new AlertDetector(tx.State, now).Narrow(alert, channel.Stacks))
                .ToList();
            if (ended.Count + begun.Count > 0)
                tx.Put(
                    Enqueue(
                        channel with
                        {
                            Open =
                            [
                                .. channel.Open.ExceptBy(ended.Concat(begun).Select(alert => alert.GetKey()), alert =>
                                    alert.GetKey()
                                ),
                                .. begun,
                            ],
                        },
                        [
                            .. begun.Select(alert => Create(tx.State, alert, isResolved: false, ids, now)),
                            .. ended.Select(alert => Create(tx.State, alert, isResolved: true, ids, now)),
                        ]
                    )
                );
        }
    }

    public static bool Wants(NotificationChannel channel, Alert alert) =>
        channel.Type != ChannelTarget.Heartbeat
        && (channel.Stacks.Count == 0 || channel.Stacks.Intersect(alert.Stacks).Any());

    public static NotificationChannel Enqueue(NotificationChannel channel, IEnumerable<Notification> messages) =>
        channel with
        {
            Queue = [.. channel.Queue.Concat(messages).TakeLast(MaxQueued)],
        };

    public static Notification Create(
        Snapshot state,
        Alert alert,
        bool isResolved,
        IdGenerator ids,
        DateTimeOffset now
    ) => new($"{ids.CreateTaskId()}", now, isResolved, alert, state.Settings.Name ?? $"{state.Settings.ClusterId}");
}
