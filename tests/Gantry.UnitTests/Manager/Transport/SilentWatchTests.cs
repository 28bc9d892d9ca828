using System.IO.Pipelines;
using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Store;
using Gantry.Store.Memory;
using Gantry.Testing;
using Gantry.UnitTests.Store;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.UnitTests.Manager.Transport;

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

    [Fact]
    public async Task A_list_gets_comments_while_only_other_objects_change()
    {
        var (ct, time, pipe) = (TestContext.Current.CancellationToken, new ManualTime(), new Pipe());
        await using var store = await StateStore.OpenAsync(
            new MemoryBackend(),
            time,
            NullLogger<StateStore>.Instance,
            ct
        );
        using var stopCts = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var http = new DefaultHttpContext { Response = { Body = pipe.Writer.AsStream() } };
        var nothing = new WatchableList<StackItem>(_ => [], item => item.Name, (_, _) => null, (_, _) => []);
        var watching = new ListWatchStream<StackItem>(nothing, store, time).RunAsync(
            http,
            store.Current.Revision,
            stopCts.Token
        );
        using var reader = new StreamReader(pipe.Reader.AsStream());
        var (line, node) = (reader.ReadLineAsync(ct).AsTask(), new SampleObjects().Node("n1"));

        for (var index = 0; index < 10_000 && !line.IsCompleted; index++)
        {
            time.Advance(TimeSpan.FromMilliseconds(100));
            await store.UpdateAsync(tx => tx.Put(node with { Index = index }), ct);
        }

        Assert.True(line.IsCompleted);
        Assert.StartsWith(":", await line, StringComparison.Ordinal);
        await stopCts.CancelAsync();
        await watching.ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
        );
    }
}
