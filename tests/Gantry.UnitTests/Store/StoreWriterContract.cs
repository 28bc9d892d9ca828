using Gantry.Model.Tasks;
using Gantry.Store;

namespace Gantry.UnitTests.Store;

/// <summary>Contract tests for concurrent writers, run against each backend.</summary>
public abstract class StoreWriterContract(TestedBackend backend) : OpenStore(backend)
{
    [Fact]
    public async Task The_second_writer_of_an_object_gets_a_conflict_that_names_the_object()
    {
        await WriteAsync(tx => tx.Put(SampleObjects.Stack("shop")));
        var (first, second) = (Store.Begin(), Store.Begin());
        first.Put(SampleObjects.Stack("shop", revision: 2));
        second.Put(SampleObjects.Stack("shop", revision: 3));

        await Store.CommitAsync(first, Ct);
        var rejected = await Assert.ThrowsAsync<StoreConflictException>(async () =>
            await Store.CommitAsync(second, Ct)
        );

        Assert.Equal(StoredObjectKey.FromStack("shop"), rejected.Key);
        Assert.Contains("stack 'shop'", rejected.Message);
        Assert.Equal(2, Store.Current.FindStack("shop")?.Revision);
    }

    [Fact]
    public async Task Writers_of_different_objects_do_not_conflict()
    {
        var (first, second) = (Store.Begin(), Store.Begin());
        first.Put(SampleObjects.Stack("blog"));
        second.Put(SampleObjects.Stack("shop"));

        await Store.CommitAsync(first, Ct);
        var after = await Store.CommitAsync(second, Ct);

        Assert.Equal(["blog", "shop"], after.Stacks.Select(s => s.Name));
        Assert.Equal(after.Revision, after.GetModifiedRevision(StoredObjectKey.FromStack("shop")));
        Assert.True(
            after.Revision.IsAfter(after.GetModifiedRevision(StoredObjectKey.FromStack("blog")) ?? after.Revision)
        );
    }

    [Fact]
    public async Task A_transaction_conflicts_if_an_object_it_relied_on_has_changed()
    {
        await WriteAsync(tx => tx.Put(SampleObjects.Stack("shop")));
        var tx = Store.Begin();
        tx.ExpectUnchanged(StoredObjectKey.FromStack("shop"));
        tx.Put(SampleObjects.Network("shop_default"));

        await WriteAsync(other => other.Remove(SampleObjects.Stack("shop")));

        await Assert.ThrowsAsync<StoreConflictException>(async () => await Store.CommitAsync(tx, Ct));
        Assert.Null(Store.Current.FindNetwork("shop_default"));
    }

    [Fact]
    public async Task A_transaction_conflicts_if_an_object_required_to_be_absent_appears()
    {
        var tx = Store.Begin();
        tx.ExpectAbsent(StoredObjectKey.FromStack("shop"));
        tx.Put(SampleObjects.Network("shop_default"));

        await WriteAsync(other => other.Put(SampleObjects.Stack("shop")));

        await Assert.ThrowsAsync<StoreConflictException>(async () => await Store.CommitAsync(tx, Ct));
        Assert.Throws<StoreConflictException>(() => Store.Begin().ExpectAbsent(StoredObjectKey.FromStack("shop")));
    }

    [Fact]
    public async Task Two_services_cannot_take_one_name_at_the_same_time()
    {
        var (first, second) = (Store.Begin(), Store.Begin());
        first.Put(Made.Service("web"));
        second.Put(Made.Service("web"));

        await Store.CommitAsync(first, Ct);

        await Assert.ThrowsAsync<StoreConflictException>(async () => await Store.CommitAsync(second, Ct));
        Assert.Throws<InvalidOperationException>(() => Store.Begin().Put(Made.Service("web")));
        Assert.Single(Store.Current.GetServices("shop"));
    }

    [Fact]
    public async Task A_conflicting_update_is_retried_on_the_newer_state()
    {
        await WriteAsync(tx => tx.Put(SampleObjects.Stack("shop", revision: 0)));

        var callers = Enumerable.Range(0, 40).Select(_ => Store.UpdateAsync(tx => Count(tx), Ct).AsTask());
        var results = await Task.WhenAll(callers);

        Assert.Equal(40, Store.Current.FindStack("shop")?.Revision);
        Assert.Equal(Enumerable.Range(1, 40), results.Order());

        static int Count(Transaction tx)
        {
            var stack = tx.State.FindStack("shop") ?? throw new InvalidOperationException("No stack.");
            tx.Put(stack with { Revision = stack.Revision + 1 });
            return stack.Revision + 1;
        }
    }

    [Fact]
    public async Task An_invalid_transition_is_counted_once_even_if_its_update_is_retried()
    {
        var ended = Made.Task(Made.Service("web"), slot: 1, Made.Ids.CreateNodeId(), TaskState.Failed);
        await WriteAsync(tx => tx.Put(SampleObjects.Stack("shop", revision: 0)));
        var attempts = 0;

        await Store.UpdateAsync(Refuse, Ct);

        Assert.Equal((2, 1), (attempts, Store.InvalidTransitions));

        void Refuse(Transaction tx)
        {
            Assert.False(tx.Allows(ended, TaskState.Running));
            tx.Put(SampleObjects.Stack("shop", revision: -1));
            if (++attempts > 1)
                return;
            var rival = Store.Begin();
            rival.Put(SampleObjects.Stack("shop", revision: 1));
            Store.CommitAsync(rival, Ct).AsTask().Wait(Ct);
        }
    }

    [Fact]
    public async Task An_update_that_always_conflicts_eventually_throws()
    {
        await WriteAsync(tx => tx.Put(SampleObjects.Stack("shop", revision: 0)));
        var attempts = 0;

        await Assert.ThrowsAsync<StoreConflictException>(async () => await Store.UpdateAsync(Lose, Ct));

        Assert.InRange(attempts, 2, 100);

        int Lose(Transaction tx)
        {
            tx.Put(SampleObjects.Stack("shop", revision: -1));
            var rival = Store.Begin();
            rival.Put(SampleObjects.Stack("shop", revision: ++attempts));
            return Store
                .CommitAsync(rival, Ct)
                .AsTask()
                .ContinueWith(_ => 0, TaskScheduler.Default)
                .GetAwaiter()
                .GetResult();
        }
    }

    [Fact]
    public async Task Cancelled_means_not_committed()
    {
        using var cancelled = new CancellationTokenSource();
        await cancelled.CancelAsync();
        var tx = Store.Begin();
        tx.Put(SampleObjects.Stack("shop"));

        await Assert.ThrowsAnyAsync<OperationCanceledException>(async () =>
            await Store.CommitAsync(tx, cancelled.Token)
        );

        await WriteAsync(other => other.Put(SampleObjects.Stack("blog")));
        Assert.Equal(["blog"], Store.Current.Stacks.Select(s => s.Name));
    }

    [Fact]
    public async Task Concurrent_writers_lose_nothing_and_get_distinct_revisions()
    {
        var start = Store.Current.Revision.Number;

        var commits = await Task.WhenAll(
            Enumerable.Range(0, 200).Select(n => WriteAsync(tx => tx.Put(SampleObjects.Stack($"s{n}"))))
        );

        Assert.Equal(200, Store.Current.Stacks.Count());
        Assert.Equal(Enumerable.Range(1, 200).Select(n => start + n), commits.Select(c => c.Revision.Number).Order());
        Assert.All(commits.Index(), c =>
            Assert.Equal(c.Item.Revision, c.Item.GetModifiedRevision(StoredObjectKey.FromStack($"s{c.Index}")))
        );
        await ReopenAsync();
        Assert.Equal(200, Store.Current.Stacks.Count());
    }

    [Fact]
    public async Task The_next_change_builds_on_commits_still_in_flight()
    {
        var service = Made.Service("web");
        var task = Made.Task(service, slot: 1, node: null, TaskState.Pending);
        var node = Made.Ids.CreateNodeId();
        await WriteAsync(tx => tx.Put(task));
        List<Task<Snapshot>> commits = [];

        // Submit enough updates that some are committed together, so that a task's row moves within one batch.
        HandIn(tx =>
            tx.Put(GetStored(tx) with { NodeId = node, Observed = task.Observed with { State = TaskState.Assigned } })
        );
        for (var restarts = 1; restarts <= 50; restarts++)
            HandIn(tx => tx.Put(GetStored(tx) with { RestartCount = GetStored(tx).RestartCount + 1 }));
        var written = await Task.WhenAll(commits);

        Assert.Equal(written.Select(w => w.Revision.Number).Order(), written.Select(w => w.Revision.Number));
        await ReopenAsync();
        Assert.Equal(50, Assert.Single(Store.Current.GetTasksOnNode(node)).RestartCount);

        ServiceTask GetStored(Transaction tx) => tx.Find(task.Id) ?? throw new InvalidOperationException("Not there.");

        void HandIn(Action<Transaction> change)
        {
            var tx = Store.BeginAhead();
            change(tx);
            commits.Add(Store.CommitAsync(tx, Ct).AsTask());
        }
    }

    [Fact]
    public async Task Pipelined_updates_survive_concurrent_writes_to_the_same_object()
    {
        await WriteAsync(tx => tx.Put(SampleObjects.Stack("shop", revision: 0)));

        await Task.WhenAll(CountAsync(), CountAsync(), CountAsync());

        Assert.Equal(150, Store.Current.FindStack("shop")?.Revision);

        async Task CountAsync()
        {
            var updates = new TransactionPipeline(Store);
            List<Task> stored = [];
            for (var i = 0; i < 50; i++)
                stored.Add(
                    await updates.AddAsync(
                        tx => tx.Put(SampleObjects.Stack("shop", tx.State.FindStack("shop")!.Revision + 1)),
                        Ct
                    )
                );
            await Task.WhenAll(stored);
        }
    }
}
