using System.IO.Pipelines;
using System.Net.ServerSentEvents;
using Gantry.Manager.Changes;
using Gantry.Manager.Features.Observe.Events;
using Gantry.Model.Events;
using Gantry.Store;
using Gantry.Store.Memory;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.UnitTests.Manager.Features.Observe.Events;

/// <summary>Tests a stream of events that began on an earlier leader.</summary>
public sealed class EventFeedStreamTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_stream_continues_with_the_events_that_it_missed_before_the_store_was_opened()
    {
        var (backend, time, pipe) = (new MemoryBackend(), TimeProvider.System, new Pipe());
        var http = new DefaultHttpContext { Response = { Body = pipe.Writer.AsStream() } };
        await using (var first = await StateStore.OpenAsync(backend, time, NullLogger<StateStore>.Instance, Ct))
        {
            await AddEventAsync(first, "seen");
            http.Request.Headers["Last-Event-ID"] = $"{first.Current.Revision}";
            await AddEventAsync(first, "missed");
        }

        await using var store = await StateStore.OpenAsync(backend, time, NullLogger<StateStore>.Instance, Ct);
        using var stopCts = CancellationTokenSource.CreateLinkedTokenSource(Ct);
        var feed = new EventFeedStream(
            store,
            time,
            new EventFilter(null, null, null, new Caller("ann", AccessLevel.Read))
        );
        var streaming = feed.RunAsync(http, new EventQuery(ClusterRevision.First, 100), stopCts.Token);
        await AddEventAsync(store, "later");
        var reading = SseParser.Create(pipe.Reader.AsStream()).EnumerateAsync(Ct).Take(2).ToListAsync(Ct).AsTask();
        await await Task.WhenAny(streaming, reading);
        await stopCts.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => streaming);

        Assert.Collection(
            await reading,
            item => Assert.Contains("missed", item.Data, StringComparison.Ordinal),
            item => Assert.Contains("later", item.Data, StringComparison.Ordinal)
        );
    }

    private static ValueTask AddEventAsync(StateStore store, string message) =>
        store.UpdateAsync(tx => tx.AddEvent(new ClusterEvent(DateTimeOffset.UnixEpoch, "test", message)), Ct);
}
