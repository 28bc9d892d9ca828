using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Gantry.Manager.Control;
using Gantry.Manager.State;
using Gantry.Model.Api;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Api.Watch;

/// <summary>Streams one list to one client: first the whole list, then changes, until the client or the server ends it.</summary>
internal sealed class ListWatchStream<T>(WatchableList<T> feed, StateStore store, TimeProvider time)
    where T : class
{
    /// <summary>Proxies close a connection that is idle for a minute.</summary>
    private static readonly TimeSpan KeepAlive = TimeSpan.FromSeconds(15);

    // Items that were sent to the client and not reported as removed since.
    private readonly HashSet<string> _known = [];
    private bool _knowsAll;

    /// <exception cref="RevisionCompactedException">The client was disconnected for too long: nothing was sent.</exception>
    public async Task RunAsync(HttpContext http, ClusterRevision? after, CancellationToken ct)
    {
        var events = new ServerSentEventWriter(http.Response);
        var at = after ?? store.Current.Revision;
        if (after is { } resumed)
            store.ChangesAfter(resumed);

        events.Begin();
        if (after is null)
            at = await SendListAsync(events, ct);
        await events.FlushAsync(ct);

        // A client that is too slow is disconnected; when it reconnects, it is told that its revision is gone.
        while (true)
            at = await StepAsync(events, at, ct);
    }

    private async Task<ClusterRevision> SendListAsync(ServerSentEventWriter events, CancellationToken ct)
    {
        var state = store.Current;
        var items = feed.List(state).ToList();
        _known.UnionWith(items.Select(feed.IdOf));
        _knowsAll = true;
        await events.SendListAsync(state.Revision, new ListResponse<T>(items, state.Revision.ToString()), feed.ListType, ct);
        return state.Revision;
    }

    private async Task<ClusterRevision> StepAsync(ServerSentEventWriter events, ClusterRevision at, CancellationToken ct)
    {
        if (!await store.ChangedWithinAsync(at, KeepAlive, time, ct))
        {
            await events.KeepAliveAsync(at, ct);
            return at;
        }

        // Several commits since the last check are merged into one event per item: only the newest state counts.
        var sets = store.ChangesAfter(at);
        var state = store.Current;
        if (sets.Count == 0)
            return at;
        at = sets[^1].Revision;
        var touched = sets.SelectMany(s => s.Changes).SelectMany(c => feed.Touched(state, c)).Distinct();
        var changes = touched.Select(id => ChangeOf(state, id, at)).OfType<WatchEvent<T>>().ToList();
        await events.SendChangesAsync(at, changes, feed.ChangeType, ct);
        await events.FlushAsync(ct);
        return at;
    }

    private WatchEvent<T>? ChangeOf(Snapshot state, string id, ClusterRevision at)
    {
        if (feed.Find(state, id) is { } item)
        {
            _known.Add(id);
            return new WatchEvent<T>("put", id, at.ToString(), item);
        }

        // A client that resumed may know the item from before.
        return _known.Remove(id) || !_knowsAll ? new WatchEvent<T>("removed", id, at.ToString(), null) : null;
    }
}

/// <summary>A list that can be watched.</summary>
/// <param name="Find">Returns the item as the list shows it; null when the list does not contain it.</param>
/// <param name="Touched">Ids of items that a change may have altered; extra ids do no harm.</param>
internal sealed record WatchableList<T>(
    Func<Snapshot, IEnumerable<T>> List,
    Func<T, string> IdOf,
    Func<Snapshot, string, T?> Find,
    Func<Snapshot, ObjectChange, IEnumerable<string>> Touched,
    JsonTypeInfo<ListResponse<T>> ListType,
    JsonTypeInfo<WatchEvent<T>> ChangeType)
    where T : class
{
    /// <summary>
    /// Returns what a caller who has roles in single stacks may see of an item; null: nothing. Null: they may not use the list.
    /// </summary>
    public Func<Snapshot, T, Caller, T?>? PartFor { get; init; }

    /// <exception cref="ApiProblemException">The caller may see nothing of it.</exception>
    public WatchableList<T> For(Caller caller)
    {
        if (caller.Access >= AccessLevel.Read && (caller.Stack is null || PartFor is null))
            return this;
        var partFor = PartFor ?? throw ApiProblemFactory.Forbidden($"{caller.Name} only has access to the stacks {string.Join(", ", caller.Stacks.Keys.Order(StringComparer.Ordinal))}, but this list covers the whole cluster.");
        return this with
        {
            List = state => List(state).Select(item => partFor(state, item, caller)).OfType<T>(),
            Find = (state, id) => Find(state, id) is { } item ? partFor(state, item, caller) : null,
        };
    }
}

/// <summary>Writes server-sent events.</summary>
internal sealed class ServerSentEventWriter(HttpResponse response)
{
    public void Begin()
    {
        response.ContentType = "text/event-stream";
        response.Headers.CacheControl = "no-store";

        // Buffering proxies would delay the stream.
        response.Headers["X-Accel-Buffering"] = "no";
    }

    public Task SendListAsync<T>(ClusterRevision at, T list, JsonTypeInfo<T> type, CancellationToken ct) => SendAsync("list", at, list, type, ct);

    /// <summary>
    /// Sends several changes. Only the last one carries the revision, so that a client disconnected earlier receives
    /// all of them again.
    /// </summary>
    public async Task SendChangesAsync<T>(ClusterRevision at, IReadOnlyList<T> changes, JsonTypeInfo<T> type, CancellationToken ct)
    {
        for (var i = 0; i < changes.Count; i++)
            await SendAsync("change", i == changes.Count - 1 ? at : null, changes[i], type, ct);
    }

    /// <summary>Keeps the connection alive, and tells the client the current revision even if nothing relevant changed.</summary>
    public async Task KeepAliveAsync(ClusterRevision at, CancellationToken ct)
    {
        await response.WriteAsync($": alive\nid: {at}\n\n", ct);
        await FlushAsync(ct);
    }

    public Task FlushAsync(CancellationToken ct) => response.Body.FlushAsync(ct);

    private async Task SendAsync<T>(string name, ClusterRevision? upTo, T data, JsonTypeInfo<T> type, CancellationToken ct)
    {
        await response.WriteAsync(upTo is { } id ? $"event: {name}\nid: {id}\ndata: " : $"event: {name}\ndata: ", ct);
        await response.Body.WriteAsync(JsonSerializer.SerializeToUtf8Bytes(data, type), ct);
        await response.WriteAsync("\n\n", ct);
    }
}
