using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Store;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Observe.Events;

/// <summary>Streams events to one client as they happen.</summary>
internal sealed class EventFeedStream(StateStore store, TimeProvider time, EventFilter filter)
{
    private const int MaxMissedEvents = 10_000;

    private static readonly TimeSpan KeepAliveInterval = TimeSpan.FromSeconds(15);

    /// <param name="query">Selects the events sent first.</param>
    public async Task RunAsync(HttpContext http, EventQuery query, CancellationToken ct)
    {
        var events = new ServerSentEventWriter(http.Response);

        // For events, since may also be a time, which only applies to the list.
        var after = http.LastEvent
            ?? (ClusterRevision.TryParse(http.GetQueryText("since"), out var since) ? since : null);
        var isResumed = after is not null;
        var (revision, missed) = after is { } last ? await ResumeAsync(last, ct) : (store.Current.Revision, []);

        events.Begin();
        if (!isResumed)
            await events.SendListAsync(
                revision,
                new ListResponse<EventItem>(await ReadAsync(store, query, ct), revision.ToString()),
                ApiJsonContext.Default.ListResponseEventItem,
                ct
            );
        foreach (var commit in missed.GroupBy(e => e.Revision, e => e.Event))
            await SendAsync(events, commit.Key, commit, ct);
        await events.FlushAsync(ct);
        while (true)
        {
            foreach (var set in store.GetChangesAfter(revision))
            {
                await SendAsync(events, set.Revision, set.Events, ct);
                revision = set.Revision;
            }

            await events.FlushAsync(ct);
            if (!await store.TryWaitForChangeAsync(revision, KeepAliveInterval, time, ct))
                await events.SendKeepAliveAsync(revision, ct);
        }
    }

    /// <summary>The newest events that match the query, oldest first.</summary>
    public static async Task<IReadOnlyList<EventItem>> ReadAsync(
        StateStore store,
        EventQuery query,
        CancellationToken ct
    )
    {
        var stored = await store.ReadEventsAsync(query, ct);
        return [.. stored.Select(e => new EventItem(e.Revision.ToString(), e.Event))];
    }

    // A new leader has no changes from before its term in memory, but their events are stored.
    private async Task<(ClusterRevision Revision, IReadOnlyList<StoredEvent> Missed)> ResumeAsync(
        ClusterRevision after,
        CancellationToken ct
    )
    {
        var current = store.Current.Revision;
        try
        {
            store.GetChangesAfter(after);
            return (after, []);
        }
        catch (RevisionCompactedException) when (after.Epoch == current.Epoch && current.IsAfter(after))
        {
            var missed = await store.ReadEventsAsync(
                new EventQuery(after, MaxMissedEvents) { Wanted = filter.Matches },
                ct
            );
            if (missed.Count == MaxMissedEvents)
                throw;
            return (current, [.. missed.Where(e => !e.Revision.IsAfter(current))]);
        }
    }

    private async Task SendAsync(
        ServerSentEventWriter events,
        ClusterRevision revision,
        IEnumerable<ClusterEvent> committed,
        CancellationToken ct
    )
    {
        var at = revision.ToString();
        var changes = committed
            .Where(filter.Matches)
            .Select(e => new WatchEvent<EventItem>("put", at, at, new EventItem(at, e)))
            .ToList();
        await events.SendChangesAsync(revision, changes, ApiJsonContext.Default.WatchEventEventItem, ct);
    }
}
