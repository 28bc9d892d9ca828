using Gantry.Store;

namespace Gantry.UnitTests.Store;

public sealed class WatchCacheTests
{
    private static readonly ClusterRevision Start = new(1, 10);

    [Fact]
    public void A_watcher_that_falls_behind_the_window_must_relist()
    {
        var window = new WatchCache(Start);
        Assert.Empty(window.GetChangesAfter(Start, Start));

        var last = Start;
        for (; last.Number < 20_000; last = last.Next)
            window.Add(new ChangeSet(last.Next, [], []));

        Assert.Throws<RevisionCompactedException>(() => window.GetChangesAfter(Start, last));
        Assert.Equal(
            last,
            Assert.Single(window.GetChangesAfter(last with { Number = last.Number - 1 }, last)).Revision
        );
    }

    [Fact]
    public void Large_commits_leave_the_window_sooner()
    {
        var window = new WatchCache(Start);
        var changes = Enumerable.Repeat<(object?, object?)>((null, SampleObjects.Stack("shop")), 4_000).ToList();

        var last = Start;
        for (; last.Number < 100; last = last.Next)
            window.Add(new ChangeSet(last.Next, changes, []));

        Assert.Throws<RevisionCompactedException>(() => window.GetChangesAfter(Start, last));
        Assert.Equal(20, window.GetChangesAfter(last with { Number = last.Number - 20 }, last).Count);
    }

    [Fact]
    public void Changes_newer_than_the_current_revision_are_not_returned()
    {
        var window = new WatchCache(Start);
        window.Add(new ChangeSet(Start.Next, [], []));

        Assert.Empty(window.GetChangesAfter(Start, Start));
    }
}
