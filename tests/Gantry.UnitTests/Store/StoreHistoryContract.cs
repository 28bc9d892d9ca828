using Gantry.Model.Events;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.UnitTests.Store;

/// <summary>Contract tests for watches and events, run against each backend.</summary>
public abstract class StoreHistoryContract(TestedBackend backend) : OpenStore(backend)
{
    [Fact]
    public async Task A_watch_delivers_every_commit_in_order_with_old_and_new_values()
    {
        var start = Store.Current.Revision;
        await WriteAsync(tx =>
        {
            tx.Put(SampleObjects.Stack("shop"));
            tx.AddEvent(SampleObjects.Event("made"));
        });
        await WriteAsync(tx => tx.Put(SampleObjects.Stack("shop", revision: 2)));
        await WriteAsync(tx => tx.Remove(SampleObjects.Stack("shop")));

        var sets = await Store.WatchAsync(start, Ct).Take(3).ToListAsync(Ct);

        Assert.Equal([start.Number + 1, start.Number + 2, start.Number + 3], sets.Select(s => s.Revision.Number));
        Assert.Equal("made", Assert.Single(sets[0].Events).Message);
        var changes = sets.Select(s =>
                Assert.IsType<ObjectChange.Of<Gantry.Model.Stacks.Stack>>(Assert.Single(s.Changes))
            )
            .ToList();
        Assert.Equal([(null, 1), (1, 2), (2, null)], changes.Select(c => (c.Old?.Revision, c.New?.Revision)));
    }

    [Fact]
    public async Task A_watch_waits_for_new_commits()
    {
        await using var watch = Store.WatchAsync(Store.Current.Revision, Ct).GetAsyncEnumerator(Ct);
        var next = watch.MoveNextAsync();
        var changed = Store.WaitForChangeAsync(Store.Current.Revision, Ct);

        Assert.False(next.IsCompleted);
        Assert.False(changed.IsCompleted);
        await WriteAsync(tx => tx.Put(SampleObjects.Stack("shop")));

        Assert.True(await next);
        Assert.Equal(StoredObjectKey.FromStack("shop"), Assert.Single(watch.Current.Changes).Key);
        await changed;
    }

    [Fact]
    public async Task A_watch_from_a_foreign_or_future_revision_must_relist()
    {
        var current = Store.Current.Revision;

        await GoneAsync(current with { Epoch = 2 });
        await GoneAsync(current.Next);

        async Task GoneAsync(ClusterRevision revision) =>
            await Assert.ThrowsAsync<RevisionCompactedException>(async () =>
                await Store.WatchAsync(revision, Ct).FirstAsync(Ct)
            );
    }

    [Fact]
    public async Task Events_are_read_by_revision_time_and_number()
    {
        var first = await WriteEventsAsync("a", "b");
        var second = await WriteEventsAsync("c");
        await WriteEventsAsync("d", "e");

        Assert.Equal("abcde", await ReadAsync(new EventQuery(ClusterRevision.None, 100)));
        Assert.Equal("cde", await ReadAsync(new EventQuery(first.Revision, 100)));
        Assert.Equal("cd", await ReadAsync(new EventQuery(first.Revision, 2)));
        Assert.Equal("de", await ReadAsync(new EventQuery(ClusterRevision.None, 2) { Newest = true }));
        Assert.Equal(
            "cde",
            await ReadAsync(
                new EventQuery(ClusterRevision.None, 100)
                {
                    Since = SampleObjects.Time.AddMinutes(second.Revision.Number),
                }
            )
        );
        Assert.Equal(
            "ab",
            await ReadAsync(
                new EventQuery(ClusterRevision.None, 100)
                {
                    Until = SampleObjects.Time.AddMinutes(second.Revision.Number),
                }
            )
        );
        Assert.Equal(
            "b",
            await ReadAsync(
                new EventQuery(ClusterRevision.None, 1) { Newest = true, Wanted = e => e.Message is "a" or "b" }
            )
        );
        Assert.Equal(
            "a",
            await ReadAsync(new EventQuery(ClusterRevision.None, 1) { Wanted = e => e.Message is "a" or "b" })
        );

        await ReopenAsync();
        Assert.Equal("abcde", await ReadAsync(new EventQuery(ClusterRevision.None, 100)));
    }

    [Fact]
    public async Task Events_are_removed_up_to_a_revision()
    {
        await WriteEventsAsync("a", "b");
        var second = await WriteEventsAsync("c");
        await WriteEventsAsync("d");

        await Store.RemoveEventsAsync(second.Revision.Number - 1, Ct);
        Assert.Equal("cd", await ReadAsync(new EventQuery(ClusterRevision.None, 100)));

        await Store.RemoveEventsAsync(second.Revision.Number, Ct);
        Assert.Equal("d", await ReadAsync(new EventQuery(ClusterRevision.None, 100)));
    }

    [Fact]
    public async Task Events_are_read_as_they_are_stored()
    {
        var first = await WriteEventsAsync("a", "b");
        var second = await WriteEventsAsync("c");
        var third = await WriteEventsAsync("d");

        Assert.Equal(
            [(second.Revision.Number, 1), (third.Revision.Number, 1)],
            await RowsAsync(first.Revision.Number, third.Revision.Number, 100)
        );
        Assert.Equal(
            [(first.Revision.Number, 2), (second.Revision.Number, 1)],
            await RowsAsync(0, second.Revision.Number, 100)
        );
        Assert.Equal([(first.Revision.Number, 2)], await RowsAsync(0, third.Revision.Number, 1));
        var row = Assert.Single(await Store.ReadEventRowsAsync(0, first.Revision.Number, 100, Ct));
        Assert.Equal(SampleObjects.Time.AddMinutes(first.Revision.Number), row.At);
        Assert.Equal(["a", "b"], JsonWithoutDefaults.Read<EventBatch>(row.Value).Events.Select(e => e.Message));
    }

    [Fact]
    public async Task A_watcher_misses_nothing_when_events_are_removed_and_must_relist_after_a_restart()
    {
        var seenRevision = Store.Current.Revision;
        await WriteEventsAsync("a");
        var last = await WriteEventsAsync("b");

        await Store.RemoveEventsAsync(last.Revision.Number, Ct);
        Assert.Equal("", await ReadAsync(new EventQuery(ClusterRevision.None, 100)));
        Assert.Equal(["a", "b"], Store.GetChangesAfter(seenRevision).SelectMany(s => s.Events).Select(e => e.Message));

        await ReopenAsync();
        Assert.Throws<RevisionCompactedException>(() => Store.GetChangesAfter(seenRevision));
        Assert.Empty(Store.GetChangesAfter(last.Revision));
    }

    private Task<Snapshot> WriteEventsAsync(params string[] messages) =>
        WriteAsync(tx =>
        {
            foreach (var message in messages)
                tx.AddEvent(SampleObjects.Event(message, TimeSpan.FromMinutes(Store.Current.Revision.Number + 1)));
        });

    private async Task<IEnumerable<(long Revision, int Count)>> RowsAsync(long after, long until, int limit) =>
        (await Store.ReadEventRowsAsync(after, until, limit, Ct)).Select(r => (r.Revision, r.Count));

    private async Task<string> ReadAsync(EventQuery query) =>
        string.Concat((await Store.ReadEventsAsync(query, Ct)).Select(e => e.Event.Message));
}
