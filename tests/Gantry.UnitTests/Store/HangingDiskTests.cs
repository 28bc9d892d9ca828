using Gantry.Store;
using Gantry.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.UnitTests.Store;

public sealed class HangingDiskTests
{
    [Fact]
    public async Task A_commit_that_does_not_end_is_a_problem_of_the_store_until_it_does()
    {
        var (ct, backend) = (TestContext.Current.CancellationToken, new PausedBackend());
        var time = new ManualTime();
        await using var store = await StateStore.OpenAsync(backend, time, NullLogger<StateStore>.Instance, ct);
        backend.Pause();

        var update = store.UpdateAsync(tx => tx.Put(new SampleObjects().Node("n1")), ct).AsTask();
        await backend.Blocked.WaitAsync(ct);
        Assert.Null(store.WriteProblem);
        time.Advance(TimeSpan.FromSeconds(20));
        Assert.NotNull(store.WriteProblem);

        backend.Resume();
        await update;
        Assert.Null(store.WriteProblem);
    }
}
