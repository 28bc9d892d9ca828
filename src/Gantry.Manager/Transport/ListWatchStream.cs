using Gantry.Model.Api;
using Gantry.Store;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Transport;

/// <summary>
/// Streams one list to one client: first the whole list, then changes, until the client or the server ends it.
/// </summary>
internal sealed class ListWatchStream<T>(WatchableList<T> list, StateStore store, TimeProvider time)
    where T : class
{
    /// <summary>Proxies close a connection that is idle for a minute, and clients give up sooner.</summary>
    private static readonly TimeSpan KeepAliveInterval = TimeSpan.FromSeconds(15);

    // Items that were sent to the client and not reported as removed since.
    private readonly HashSet<string> _known = [];
    private bool _knowsAll;
    private long _keptAliveAt = time.GetTimestamp();

    /// <exception cref="RevisionCompactedException">
    /// The client was disconnected for too long: nothing was sent.
    /// </exception>
    public async Task RunAsync(HttpContext http, ClusterRevision? after, CancellationToken ct)
    {
        var events = new ServerSentEventWriter(http.Response);
        var revision = after ?? store.Current.Revision;
        if (after is { } resumed)
            store.GetChangesAfter(resumed);

        events.Begin();
        if (after is null)
            revision = await SendListAsync(events, ct);
        await events.FlushAsync(ct);

        // A client that is too slow is disconnected; when it reconnects, it is told that its revision is gone.
        while (true)
            revision = await SendNextChangesAsync(events, revision, ct);
    }

    private async Task<ClusterRevision> SendListAsync(ServerSentEventWriter events, CancellationToken ct)
    {
        var state = store.Current;
        var items = list.List(state).ToList();
        _known.UnionWith(items.Select(list.IdOf));
        _knowsAll = true;
        await events.SendListAsync(
            state.Revision,
            new ListResponse<T>(items, state.Revision.ToString()),
            ApiJsonContext.Get<ListResponse<T>>(),
            ct
        );
        return state.Revision;
    }

    private async Task<ClusterRevision> SendNextChangesAsync(
        ServerSentEventWriter events,
        ClusterRevision revision,
        CancellationToken ct
    )
    {
        // Changes of other objects send nothing, so they must not postpone the next comment.
        var remaining = KeepAliveInterval - time.GetElapsedTime(_keptAliveAt);
        if (remaining <= TimeSpan.Zero || !await store.TryWaitForChangeAsync(revision, remaining, time, ct))
        {
            _keptAliveAt = time.GetTimestamp();
            await events.SendKeepAliveAsync(revision, ct);
            return revision;
        }

        // Several commits since the last check are merged into one event per item: only the newest state counts.
        var sets = store.GetChangesAfter(revision);
        var state = store.Current;
        if (sets.Count == 0)
            return revision;
        revision = sets[^1].Revision;
        var touched = sets.SelectMany(s => s.Changes).SelectMany(c => list.Touched(state, c)).Distinct();
        var changes = touched.Select(id => ToWatchEvent(state, id, revision)).OfType<WatchEvent<T>>().ToList();
        await events.SendChangesAsync(revision, changes, ApiJsonContext.Get<WatchEvent<T>>(), ct);
        await events.FlushAsync(ct);
        return revision;
    }

    private WatchEvent<T>? ToWatchEvent(Snapshot state, string id, ClusterRevision revision)
    {
        if (list.Find(state, id) is { } item)
        {
            _known.Add(id);
            return new WatchEvent<T>("put", id, revision.ToString(), item);
        }

        // A client that resumed may know the item from before.
        return _known.Remove(id) || !_knowsAll ? new WatchEvent<T>("removed", id, revision.ToString(), null) : null;
    }
}
