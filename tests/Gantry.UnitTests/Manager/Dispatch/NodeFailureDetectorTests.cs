using Gantry.Manager.Dispatch;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Store;
using Gantry.Store.Memory;
using Gantry.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using SampleObjects = Gantry.UnitTests.Store.SampleObjects;

namespace Gantry.UnitTests.Manager.Dispatch;

/// <summary>
/// The loop around <see cref="NodeLivenessDecision"/>: whether the manager itself was running and able to receive
/// heartbeats.
/// </summary>
public sealed class NodeFailureDetectorTests
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);

    private readonly ManualTime _time = new();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true, NodeState.Ready)]
    [InlineData(false, NodeState.Down)]
    internal async Task A_manager_that_was_stopped_itself_holds_nobodys_silence_against_them(
        bool isPaused,
        NodeState expected
    )
    {
        await using var store = await StateStore.OpenAsync(
            new MemoryBackend(),
            IdGenerator.CreateSeeded(1),
            _time,
            NullLogger<StateStore>.Instance,
            Ct
        );
        var node = new SampleObjects().Node("n1") with { State = NodeState.Ready };
        await store.UpdateAsync(tx => tx.Put(node), Ct);
        using var leadership = CancellationTokenSource.CreateLinkedTokenSource(Ct);
        var heartbeats = new NodeHeartbeatTracker(_time);
        heartbeats.RecordHeartbeat(node.Id);
        var watching = new NodeFailureDetector(
            store,
            heartbeats,
            _time,
            NullLogger<NodeFailureDetector>.Instance
        ).RunAsync(leadership.Token);
        await AsleepAsync();

        if (isPaused)
            _time.Pause(TimeSpan.FromSeconds(30));
        for (var second = 0; second < 10; second++)
        {
            await AsleepAsync();
            _time.Advance(TimeSpan.FromSeconds(1));
        }

        await AsleepAsync();
        Assert.Equal(expected, store.Current.Find(node.Id)?.State);
        await leadership.CancelAsync();
        await watching.WaitAsync(WaitTimeout, TimeProvider.System, Ct);
    }

    // Waits until the detector, which writes on its own threads, is idle and waiting on a timer.
    private async Task AsleepAsync()
    {
        for (var since = TimeProvider.System.GetTimestamp(); _time.Waiting == 0; await Task.Yield())
            Assert.True(TimeProvider.System.GetElapsedTime(since) < WaitTimeout, "The watch does not come to rest.");
    }
}
