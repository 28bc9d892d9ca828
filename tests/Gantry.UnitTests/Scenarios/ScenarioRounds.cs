using Gantry.Model.Ids;
using Gantry.Model.Settings;
using Gantry.Orchestration.Planning;
using Gantry.Orchestration.Reconcile;
using Gantry.Store;

namespace Gantry.UnitTests.Scenarios;

/// <summary>
/// Reconciles like the leader: changed and due objects in each round, and everything every thirty seconds.
/// </summary>
internal sealed class ScenarioRounds(StateStore store, IdGenerator ids, MonotonicClock time)
{
    private static readonly TimeSpan FullPass = TimeSpan.FromSeconds(30);

    private readonly ReconcileSchedule _schedule = new();
    private ReconcileScope _rest = ReconcileScope.Everything;
    private ClusterRevision _seenRevision = store.Current.Revision;
    private DateTimeOffset _fullPassAt = time.GetUtcNow() + FullPass;

    public async Task DecideAsync(CancellationToken ct)
    {
        var now = time.GetUtcNow();
        var changedScope = ReconcileScope.FromChanges(store.GetChangesAfter(_seenRevision).SelectMany(s => s.Changes));
        var scope = changedScope.With(_rest).With(ReconcileScope.TakeDue(_schedule, now));
        if (now >= _fullPassAt || _fullPassAt - now > FullPass)
        {
            scope = ReconcileScope.Everything;
            _fullPassAt = now + FullPass;
        }

        _seenRevision = store.Current.Revision;
        var isFull = false;
        _schedule.Add(
            await store.UpdateAsync(
                tx =>
                {
                    var schedule = ReconcileRound.Advance(tx, scope, now, ids, time.RunsSince);
                    isFull = tx.IsFull;
                    return schedule;
                },
                ct
            )
        );
        _rest = isFull ? scope : ReconcileScope.FromChanges([]);
    }

    /// <summary>
    /// Asserts that a full reconciliation finds nothing that the incremental rounds missed. Skipped with automatic
    /// rebalancing.
    /// </summary>
    public async Task AssertNothingWasMissedAsync(CancellationToken ct)
    {
        if (store.Current.Settings.Rebalance == RebalanceMode.Auto)
            return;
        var missed = await store.UpdateAsync(
            tx =>
            {
                ReconcileRound.Advance(tx, ReconcileScope.Everything, time.GetUtcNow(), ids, time.RunsSince);
                return ChangeSet.FromTransaction(tx.State.Revision, tx).Changes.Select(c => $"{c.Key}").ToList();
            },
            ct
        );
        Assert.Empty(missed);
    }
}
