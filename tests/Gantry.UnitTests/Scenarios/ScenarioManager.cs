using Gantry.Manager.Crypto;
using Gantry.Manager.Dispatch;
using Gantry.Model.Ids;
using Gantry.Store;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.UnitTests.Scenarios;

/// <summary>The in-memory state of a manager, which is lost on restart.</summary>
internal sealed class ScenarioManager : IDisposable
{
    private readonly StateStore _store;
    private readonly NodeHeartbeatTracker _heartbeats;
    private readonly HeartbeatMonitor _monitor;

    public ScenarioManager(StateStore store, IdGenerator ids, TimeProvider systemClock)
    {
        _store = store;
        Clock = MonotonicClock.FromSnapshot(store.Current, systemClock);
        Inbox = new TaskStatusInbox(store, Clock, NullLogger<TaskStatusInbox>.Instance, DataKeyCipher.CreateLocked());
        Rounds = new ScenarioRounds(store, ids, Clock);
        _heartbeats = new NodeHeartbeatTracker(Clock);
        _monitor = new HeartbeatMonitor(_heartbeats);
    }

    public MonotonicClock Clock { get; }

    public TaskStatusInbox Inbox { get; }

    public ScenarioRounds Rounds { get; }

    /// <param name="silent">The names of nodes that send no heartbeats.</param>
    public async Task ListenAsync(IReadOnlySet<string> silent, CancellationToken ct)
    {
        foreach (var node in _store.Current.Nodes.Where(n => !silent.Contains(n.Name)))
            _heartbeats.RecordHeartbeat(node.Id);
        await _monitor.ApplyAsync(_store, Clock, ct);
    }

    public void Dispose() => Inbox.Dispose();
}
