using System.Collections.Concurrent;
using Gantry.Model.Ids;
using Gantry.Model.Settings;

namespace Gantry.Manager.Dispatch;

/// <summary>
/// Records when each node's last heartbeat arrived, on this machine's monotonic clock. Kept in memory only: a manager
/// that has just started has received none, and allows nodes a grace period.
/// </summary>
internal sealed class NodeHeartbeatTracker(TimeProvider time)
{
    private readonly ConcurrentDictionary<NodeId, long> _lastHeartbeats = new();
    private readonly ConcurrentDictionary<NodeId, TimeSpan> _intervals = new();
    private readonly ConcurrentDictionary<NodeId, bool> _missed = new();
    private readonly ConcurrentDictionary<NodeId, bool> _stopped = new();
    private long? _massSilenceAt;
    private long _startedAt = time.GetTimestamp();
    private TaskCompletionSource _returned = CreateSignal();

    public void RecordHeartbeat(NodeId node)
    {
        _lastHeartbeats[node] = time.GetTimestamp();
        if (_missed.TryRemove(node, out _))
            Volatile.Read(ref _returned).TrySetResult();
    }

    /// <summary>Records a heartbeat and returns the interval for the next ones.</summary>
    /// <returns>The heartbeat interval to send to the node.</returns>
    public TimeSpan RecordHeartbeat(NodeId node, HeartbeatSettings liveness)
    {
        // Written in this order and read in reverse, so that a shorter interval is never combined with the previous
        // heartbeat.
        RecordHeartbeat(node);
        return _intervals[node] = liveness.HeartbeatEvery;
    }

    /// <summary>
    /// Records that the node's worker is shutting down gracefully. The node counts as suspected at once, and its tasks
    /// are replaced only after the grace period for restarts.
    /// </summary>
    public void RecordStop(NodeId node)
    {
        _stopped[node] = true;
        Volatile.Read(ref _returned).TrySetResult();
    }

    /// <summary>
    /// Records a new session. Only a new session clears the stopped flag, because a report from the old process may
    /// arrive after its last heartbeat.
    /// </summary>
    public void RecordStart(NodeId node)
    {
        _stopped.TryRemove(node, out _);
        RecordHeartbeat(node);
    }

    public bool IsStopped(NodeId node) => _stopped.ContainsKey(node);

    /// <summary>
    /// How long the node has been silent, measured against the current heartbeat interval. If the interval was
    /// shortened, the node only learns of it with its next heartbeat: the difference to its old interval is subtracted,
    /// so the result may be negative.
    /// </summary>
    /// <returns>Null when no heartbeat was received since the start.</returns>
    public TimeSpan? GetHeartbeatAge(NodeId node, HeartbeatSettings liveness)
    {
        if (
            IsStopped(node) && GetHeartbeatAge(node) - (liveness.RestartGrace - liveness.SuspectAfter) is { } afterGrace
        )
            return afterGrace > liveness.SuspectAfter ? afterGrace : liveness.SuspectAfter;
        var more = _intervals.GetValueOrDefault(node) - liveness.HeartbeatEvery;
        return GetHeartbeatAge(node) - (more > TimeSpan.Zero ? more : TimeSpan.Zero);
    }

    public TimeSpan SinceStart => time.GetElapsedTime(_startedAt);

    /// <summary>The time since most nodes were last silent; the maximum if they never were.</summary>
    public TimeSpan SinceMassSilence => _massSilenceAt is { } at ? time.GetElapsedTime(at) : TimeSpan.MaxValue;

    public void RecordMassSilence() => _massSilenceAt = time.GetTimestamp();

    /// <summary>
    /// Resets everything as if the manager had just started: a manager that was suspended cannot tell which nodes were
    /// silent.
    /// </summary>
    public void Reset()
    {
        _lastHeartbeats.Clear();
        _startedAt = time.GetTimestamp();
    }

    /// <summary>Waits until the time is over, or until one of the missed nodes sends a heartbeat again.</summary>
    public async Task WaitAsync(IEnumerable<NodeId> missed, TimeSpan max, CancellationToken ct)
    {
        var returned = CreateSignal();
        Volatile.Write(ref _returned, returned);
        var since = time.GetTimestamp();
        foreach (var node in missed)
        {
            _missed[node] = true;

            // The heartbeat may have arrived just before the node was added to the missed ones.
            if (_lastHeartbeats.TryGetValue(node, out var at) && at > since)
                returned.TrySetResult();
        }

        await Task.WhenAny(returned.Task, Task.Delay(max, time, ct));
        ct.ThrowIfCancellationRequested();
    }

    private TimeSpan? GetHeartbeatAge(NodeId node) =>
        _lastHeartbeats.TryGetValue(node, out var at) ? time.GetElapsedTime(at) : null;

    private static TaskCompletionSource CreateSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
