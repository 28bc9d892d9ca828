using Gantry.Model.Ids;
using Gantry.Store;
using Gantry.Store.Memory;
using Gantry.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.UnitTests.Store;

public sealed class MemoryStateStoreTests() : StateStoreContract(TestedBackend.Memory())
{
    [Fact]
    public async Task Changes_that_depend_on_a_lost_change_are_discarded_too()
    {
        var ct = TestContext.Current.CancellationToken;
        var shared = new MemoryBackend();
        await using var store = await OpenAsync();
        await using var rival = await OpenAsync();
        await rival.UpdateAsync(tx => tx.Put(SampleObjects.Stack("rival")), ct);
        var before = store.Current;

        var commits = Enumerable.Range(0, 20).Select(n => HandIn($"s{n}")).ToList();

        foreach (var commit in commits)
            Assert.Equal(
                StoreFailureReason.Lost,
                (await Assert.ThrowsAsync<StoreUnavailableException>(() => commit)).Reason
            );
        Assert.Same(before, store.Current);
        Assert.Same(before, store.BeginAhead().Base);

        Task<StateStore> OpenAsync() =>
            StateStore.OpenAsync(
                shared,
                IdGenerator.CreateSeeded(1),
                new ManualTime(),
                NullLogger<StateStore>.Instance,
                ct
            );

        Task<Snapshot> HandIn(string stack)
        {
            var tx = store.BeginAhead();
            tx.Put(SampleObjects.Stack(stack));
            return store.CommitAsync(tx, ct).AsTask();
        }
    }
}
