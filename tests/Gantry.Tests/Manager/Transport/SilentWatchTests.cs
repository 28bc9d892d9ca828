using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Tests.Testing;

namespace Gantry.Tests.Manager.Transport;

public sealed class SilentWatchTests
{
    [Fact]
    public async Task A_watch_fails_when_not_even_a_comment_arrives()
    {
        await using var rig = await ApiRig.StartAsync();
        var time = new ManualTime();
        await using var updates = new GantryClient(rig.Http, time)
            .WatchAsync(StackApi.List, TestContext.Current.CancellationToken)
            .GetAsyncEnumerator(TestContext.Current.CancellationToken);
        Assert.True(await updates.MoveNextAsync());

        var next = updates.MoveNextAsync().AsTask();
        while (!next.IsCompleted)
        {
            time.Advance(TimeSpan.FromMinutes(1));
            await Task.Yield();
        }

        await Assert.ThrowsAsync<IOException>(() => next);
    }
}
