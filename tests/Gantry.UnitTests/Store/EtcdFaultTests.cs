using Gantry.Model.Events;
using Gantry.Store;
using Gantry.Store.Etcd;
using Gantry.Store.Memory;
using Gantry.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.UnitTests.Store;

/// <summary>The store on a real etcd whose members, links and limits fail.</summary>
[Trait(Tier.Name, Tier.System)]
public sealed class EtcdFaultTests(EtcdCluster etcd) : IClassFixture<EtcdCluster>
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_manager_that_was_replaced_can_save_nothing()
    {
        var settings = etcd.CreateSettings();
        await using var replaced = await OpenAsync(settings);
        await using var successor = await OpenAsync(settings);
        await PutAsync(successor, "new");

        Assert.Equal(StoreFailureReason.Lost, await FailAsync(replaced, "old"));
        Assert.True(replaced.Lost.IsCompleted);
        Assert.Equal(["new"], await ReadStacksAsync(settings));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_commit_without_an_answer_is_unknown_and_is_resolved_when_the_link_returns(bool arrives)
    {
        var settings = etcd.CreateSettings();
        await ReadStacksAsync(settings);
        await using var link = new LossyLink(settings.Endpoints[0]);
        await using var store = await OpenAsync(
            settings with
            {
                Endpoints = [link.Address],
                Timeout = TimeSpan.FromSeconds(25),
            }
        );

        (link.LosesRequests, link.LosesResponses) = (!arrives, arrives);
        Assert.Equal(StoreFailureReason.Unknown, await FailAsync(store, "doubtful"));
        Assert.Equal(StoreFailureReason.Io, await FailAsync(store, "refused"));
        (link.LosesRequests, link.LosesResponses) = (false, false);
        using var poll = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        while (store.Outage is not null && !store.Lost.IsCompleted)
            await poll.WaitForNextTickAsync(Ct);
        await PutAsync(store, "next");

        string[] expected = arrives ? ["doubtful", "next"] : ["next"];
        Assert.Equal(expected, store.Current.Stacks.Select(stack => stack.Name));
        Assert.Equal(expected, await ReadStacksAsync(settings));
    }

    [Fact]
    public async Task No_commit_fails_or_is_repeated_while_each_of_three_members_is_killed_in_turn()
    {
        using var cluster = new EtcdCluster { Members = 3 };
        var settings = cluster.CreateSettings();
        await using var store = await OpenAsync(settings);

        for (var member = 0; member < 3; member++)
        {
            var writing = PutManyAsync(store, $"during-{member}", 20);
            cluster.Kill(member);
            await writing;
            await PutAsync(store, $"after-{member}");
            cluster.Start(member);
        }

        Assert.Equal(63, (await ReadStacksAsync(settings)).Count);
        Assert.Equal(63, (await store.ReadEventsAsync(new EventQuery(ClusterRevision.None, 1_000), Ct)).Count);
    }

    [Fact]
    public async Task At_its_quota_etcd_has_exactly_the_acknowledged_commits()
    {
        using var small = new EtcdCluster { Arguments = ["--quota-backend-bytes=200000"] };
        var settings = small.CreateSettings();
        await using var store = await OpenAsync(settings);

        var failure = await Assert.ThrowsAsync<StoreUnavailableException>(() => PutManyAsync(store, "stack", 10_000));

        Assert.Equal(StoreFailureReason.Full, failure.Reason);
        Assert.Equal(store.Current.Stacks.Select(stack => stack.Name), await ReadStacksAsync(settings));
    }

    [Fact]
    public async Task Raised_limits_are_found_and_used()
    {
        using var withDefaults = new EtcdCluster { Arguments = [] };
        await using var store = await OpenAsync(etcd.CreateSettings());
        await using var standard = await OpenAsync(withDefaults.CreateSettings());

        await store.UpdateAsync(Fill, Ct);
        await Assert.ThrowsAsync<TransactionTooLargeException>(() => standard.UpdateAsync(Fill, Ct).AsTask());

        static void Fill(Transaction tx)
        {
            for (var i = 0; i < 4_096; i++)
                tx.Put(SampleObjects.Stack($"s{i}") with { UpdatedBy = new string('x', 1_000) });
        }
    }

    [Fact]
    public async Task An_import_copies_all_objects_and_events_and_does_not_replace_a_store_in_use()
    {
        var settings = etcd.CreateSettings();
        await using var source = await OpenAsync(new MemoryBackend());
        await PutManyAsync(source, "stack", 2_500);
        var rows = await source.ReadEventRowsAsync(after: 0, long.MaxValue, int.MaxValue, Ct);
        await using var target = new EtcdBackend(settings, TimeProvider.System);

        await target.ImportAsync(source.Current, rows, Ct);

        await using var store = await OpenAsync(settings);
        var newest = new EventQuery(ClusterRevision.None, 2_400) { Newest = true };
        Assert.Equal(2_500, store.Current.Stacks.Count());
        Assert.Equal(await source.ReadEventsAsync(newest, Ct), await store.ReadEventsAsync(newest, Ct));
        await PutAsync(store, "later");
        await Assert.ThrowsAsync<StoreOpenException>(() => target.ImportAsync(source.Current, rows, Ct));
    }

    private static Task<StateStore> OpenAsync(EtcdSettings settings) =>
        OpenAsync(new EtcdBackend(settings, TimeProvider.System));

    private static Task<StateStore> OpenAsync(IStateBackend backend) =>
        StateStore.OpenAsync(backend, TimeProvider.System, NullLogger<StateStore>.Instance, Ct);

    private static async Task<List<string>> ReadStacksAsync(EtcdSettings settings)
    {
        await using var store = await OpenAsync(settings);
        return [.. store.Current.Stacks.Select(stack => stack.Name)];
    }

    private static async Task PutAsync(StateStore store, string stack) =>
        await store.UpdateAsync(
            tx =>
            {
                tx.Put(SampleObjects.Stack(stack));
                tx.AddEvent(new ClusterEvent(SampleObjects.Time, "test", stack));
            },
            Ct
        );

    private static async Task PutManyAsync(StateStore store, string name, int count)
    {
        for (var i = 0; i < count; i++)
            await PutAsync(store, $"{name}-{i}");
    }

    private static async Task<StoreFailureReason> FailAsync(StateStore store, string stack) =>
        (await Assert.ThrowsAsync<StoreUnavailableException>(() => PutAsync(store, stack))).Reason;
}
