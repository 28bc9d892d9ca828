using Gantry.Manager.State;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Events;

/// <summary>Streams events to one client as they happen.</summary>
internal sealed class EventFeedStream(StateStore store, TimeProvider time, EventFilter filter)
{
    private static readonly TimeSpan KeepAliveInterval = TimeSpan.FromSeconds(15);

    /// <param name="query">Selects the events sent first.</param>
    public async Task RunAsync(HttpContext http, EventQuery query, CancellationToken ct)
    {
        var events = new ServerSentEventWriter(http.Response);

        // For events, since may also be a time, which only applies to the list.
        var after = http.LastEvent
            ?? (ClusterRevision.TryParse(http.GetQueryText("since"), out var since) ? since : null);
        var isResumed = after is not null;
        var revision = after ?? store.Current.Revision;
        if (isResumed)
            store.GetChangesAfter(revision);

        events.Begin();
        if (!isResumed)
            await events.SendListAsync(
                revision,
                new ListResponse<EventItem>(await ReadAsync(store, query, ct), revision.ToString()),
                ApiJsonContext.Default.ListResponseEventItem,
                ct
            );
        await events.FlushAsync(ct);
        while (true)
        {
            foreach (var set in store.GetChangesAfter(revision))
            {
                await SendAsync(events, set, ct);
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

    private async Task SendAsync(ServerSentEventWriter events, ChangeSet set, CancellationToken ct)
    {
        var at = set.Revision.ToString();
        var changes = set
            .Events.Where(filter.Matches)
            .Select(e => new WatchEvent<EventItem>("put", at, at, new EventItem(at, e)))
            .ToList();
        await events.SendChangesAsync(set.Revision, changes, ApiJsonContext.Default.WatchEventEventItem, ct);
    }
}
