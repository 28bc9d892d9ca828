using Gantry.Manager.Dispatch;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Store;
using Gantry.Testing;
using Gantry.UnitTests.Store;
using Microsoft.Extensions.Logging.Abstractions;
using SampleObjects = Gantry.UnitTests.Store.SampleObjects;

namespace Gantry.UnitTests.Manager.Dispatch;

/// <summary>The loss of most nodes is stored, whatever else is written at the same time.</summary>
public sealed class HeartbeatMonitorTests
{
    private readonly ManualTime _time = new();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_start_and_end_of_a_mass_node_loss_are_recorded_once_even_if_transactions_are_retried()
    {
        var backend = new PausedBackend();
        await using var store = await StateStore.OpenAsync(
            backend,
            IdGenerator.CreateSeeded(1),
            _time,
            NullLogger<StateStore>.Instance,
            Ct
        );
        var samples = new SampleObjects();
        var nodes = Enumerable.Range(1, 3).Select(n => samples.Node($"n{n}") with { Index = n }).ToList();
        await store.UpdateAsync(tx => nodes.ForEach(tx.Put), Ct);
        var heartbeats = new NodeHeartbeatTracker(_time);
        nodes.ForEach(n => heartbeats.RecordHeartbeat(n.Id));
        var monitor = new HeartbeatMonitor(heartbeats);

        _time.Advance(TimeSpan.FromSeconds(5));
        await ForceRetryAsync(monitor, store, backend, "one");
        nodes.ForEach(n => heartbeats.RecordHeartbeat(n.Id));
        await ForceRetryAsync(monitor, store, backend, "two");

        var events = (await store.ReadEventsAsync(new(default, 100), Ct)).Select(e => e.Event.Type);
        Assert.Equal(
            [EventType.ClusterMassSilence, EventType.ClusterSilenceOver],
            events.Where(e => e is EventType.ClusterMassSilence or EventType.ClusterSilenceOver)
        );
        Assert.All(store.Current.Nodes, n =>
            Assert.Equal((NodeState.Ready, null, "two"), (n.State, n.Problem, n.Labels["written"]))
        );
    }

    [Theory]
    [InlineData(0, NodeState.Suspected)]
    [InlineData(19, NodeState.Suspected)]
    [InlineData(20, NodeState.Down)]
    internal async Task A_node_whose_worker_stops_in_order_is_suspected_at_once_and_down_after_the_restart_grace(
        int seconds,
        NodeState expected
    )
    {
        await using var store = await StateStore.OpenAsync(
            new PausedBackend(),
            IdGenerator.CreateSeeded(1),
            _time,
            NullLogger<StateStore>.Instance,
            Ct
        );
        var node = new SampleObjects().Node("n1");
        await store.UpdateAsync(tx => tx.Put(node), Ct);
        var heartbeats = new NodeHeartbeatTracker(_time);
        var monitor = new HeartbeatMonitor(heartbeats);

        heartbeats.RecordStop(node.Id);
        heartbeats.RecordHeartbeat(node.Id);
        await monitor.ApplyAsync(store, _time, Ct);
        _time.Advance(TimeSpan.FromSeconds(seconds));
        await monitor.ApplyAsync(store, _time, Ct);
        var whileStopped = store.Current.Find(node.Id)?.State;
        heartbeats.RecordStart(node.Id);
        await monitor.ApplyAsync(store, _time, Ct);

        Assert.Equal((expected, NodeState.Ready), (whileStopped, store.Current.Find(node.Id)?.State));
        Assert.Contains(await store.ReadEventsAsync(new(default, 100), Ct), e =>
            e.Event.Type == EventType.NodeWorkerStopped
        );
    }

    /// <summary>Starts the transaction while another change to the nodes is accepted but not yet stored.</summary>
    private async Task ForceRetryAsync(HeartbeatMonitor monitor, StateStore store, PausedBackend backend, string label)
    {
        backend.Pause();
        var other = store.UpdateAsync(
            tx =>
            {
                foreach (var node in tx.State.Nodes.ToList())
                    tx.Put(node with { Labels = new Dictionary<string, string> { ["written"] = label } });
            },
            Ct
        );
        var applying = monitor.ApplyAsync(store, _time, Ct);
        backend.Resume();
        await other;
        await applying;
    }
}
