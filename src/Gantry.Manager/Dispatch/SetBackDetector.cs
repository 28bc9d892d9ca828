using System.Collections.Concurrent;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Settings;
using Gantry.Orchestration.Queries;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Dispatch;

/// <summary>Holds the cluster if a worker has followed changes that the store lacks. For one term. See decision 0057.</summary>
internal sealed class SetBackDetector(StateStore store, TimeProvider time)
{
    private readonly ClusterRevision _first = store.Current.Revision;
    private readonly ConcurrentDictionary<NodeId, bool> _served = [];

    // A user who has confirmed with --force is not asked again for each node that returns.
    private volatile bool _hasHeld = store.Current.Settings.IsRestoring;

    /// <summary>Call it before a node gets assignments.</summary>
    public void RecordSession(NodeId node) => _served[node] = true;

    public async Task CheckAsync(WorkerHello hello, CancellationToken ct)
    {
        // The commits of this term may have used the numbers again that a worker knows from an earlier one.
        var known = _served.ContainsKey(hello.NodeId) ? store.Current.Revision : _first;
        if (
            _hasHeld
            || hello.Followed is not { } followed
            || followed.Node != hello.NodeId
            || followed.Epoch != known.Epoch
            || followed.Number <= known.Number
        )
            return;
        await store.UpdateAsync(tx => Hold(tx, hello, time.GetUtcNow()), ct);
        _hasHeld = true;
    }

    private static void Hold(Transaction tx, WorkerHello hello, DateTimeOffset now)
    {
        var state = tx.State;
        if (state.Settings.IsRestoring)
            return;

        // A --restore that was left in a unit file must stay without effect.
        var checksum = state.Settings.Restore?.BackupChecksum ?? "";
        var changedAt = state.Stacks.Select(stack => stack.UpdatedAt).Append(state.Settings.CreatedAt).Max();
        RestoreHold.Begin(tx, new ClusterRestore(checksum, changedAt) { IsSetBack = true }, now);
        tx.AddEvent(
            new ClusterEvent(
                now,
                EventType.ClusterSetBack,
                $"Node {state.GetNodeName(hello.NodeId)} knows changes that the manager lacks, so the manager's data is from an earlier time. No task is started or stopped. See 'gantry cluster status'."
            )
            {
                NodeId = hello.NodeId,
            }
        );
    }
}
