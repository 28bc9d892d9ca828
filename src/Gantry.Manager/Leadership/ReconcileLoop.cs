using Gantry.Host.Processes;
using Gantry.Model.Events;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Planning;
using Gantry.Orchestration.Reconcile;
using Gantry.Store;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Leadership;

/// <summary>
/// The leader's reconcile loop: runs a round and commits the result whenever the store changes or something is due.
/// </summary>
/// <param name="decide">
/// One reconcile round, pure: receives its scope and the time, and returns what to check again later even if nothing
/// changes.
/// </param>
internal sealed partial class ReconcileLoop(
    StateStore store,
    Func<Transaction, ReconcileScope, DateTimeOffset, ReconcileSchedule> decide,
    TimeProvider time,
    ILogger<ReconcileLoop> log
) : LeaderLoop(time, log)
{
    /// <summary>
    /// Maximum consecutive rounds that were triggered only by the previous round. A change settles in a few, the
    /// largest in as many as it needs transactions of some thousand writes; anything beyond this would never end.
    /// </summary>
    private const int MaxUnpromptedRounds = 2_000;

    private const int MaxChangesShown = 5;

    /// <summary>
    /// Changes are only hints: everything is reconciled at this interval, whatever changes were seen.
    /// </summary>
    private static readonly TimeSpan FullPassInterval = TimeSpan.FromSeconds(30);

    private readonly HashSet<ReconcileFailure?> _logged = [];

    protected override async Task WatchAsync(CancellationToken leadership)
    {
        var seenRevision = store.Current.Revision;
        var scope = ReconcileScope.Everything;
        var fullPassAt = Time.GetUtcNow() + FullPassInterval;
        var schedule = new ReconcileSchedule();
        var alone = 0;
        IReadOnlyList<ChangeSet> sets = [];
        while (!leadership.IsCancellationRequested)
        {
            // A round only schedules what it checked itself: entries of earlier rounds stay valid.
            var round = await RunRoundAsync(scope, sets, leadership);
            schedule.Add(round.Schedule);
            var until = schedule.Next < fullPassAt ? schedule.Next.Value : fullPassAt;
            var hasRested = !round.IsFull && await WaitAsync(seenRevision, until, leadership);

            (var changedScope, seenRevision, sets) = GetScopeSince(seenRevision);
            scope = round.IsFull ? changedScope.With(scope) : changedScope;
            alone = !hasRested && IsOwn(sets, round.HasWritten) ? alone + 1 : 0;
            if (alone >= MaxUnpromptedRounds)
            {
                seenRevision = await PutOffAsync(seenRevision, sets, leadership);
                (scope, alone, sets) = (ReconcileScope.Everything, 0, []);
                continue;
            }

            var now = Time.GetUtcNow();
            scope = scope.With(ReconcileScope.TakeDue(schedule, now));

            // The time is further ahead than possible: the clock was set back, and entries scheduled before that would
            // be due too late.
            if (now < fullPassAt && fullPassAt - now <= FullPassInterval)
                continue;
            scope = ReconcileScope.Everything;
            fullPassAt = now + FullPassInterval;
        }
    }

    /// <summary>Whether the only changes seen are those that the round itself wrote.</summary>
    private static bool IsOwn(IReadOnlyList<ChangeSet> changeSets, bool hasWritten) =>
        changeSets.Count == (hasWritten ? 1 : 0);

    private async Task<(ReconcileSchedule Schedule, bool HasWritten, bool IsFull)> RunRoundAsync(
        ReconcileScope scope,
        IReadOnlyList<ChangeSet> causes,
        CancellationToken ct
    )
    {
        var start = Time.GetTimestamp();
        var (round, failures) = await store.UpdateAsync(
            tx =>
            {
                var now = Time.GetUtcNow();
                var isolated = new IsolatedRound(tx, scope, attempted =>
                {
                    var decided = decide(tx, attempted, now);
                    tx.ThrowIfTooLarge();
                    return decided;
                });

                // The end of a restore changes the settings, which starts a full round.
                var schedule = tx.State.Settings.IsRestoring ? new ReconcileSchedule() : isolated.Run(now);
                Failpoint.Hit("manager.after-decide");
                return ((schedule, tx.Writes.Count > 0, tx.IsFull), isolated.Failures);
            },
            ct
        );
        foreach (var (name, failure) in failures)
            Report(name, failure);
        ManagerMetrics.ReconcileDuration.Record(Time.GetElapsedTime(start).TotalSeconds);
        if (causes is [var oldest, ..])
            ManagerMetrics.ReconcileLag.Record(Time.GetElapsedTime(oldest.PublishedAt).TotalSeconds);
        return round;
    }

    // The failure of a stack is its condition, and does not make the manager unhealthy.
    private void Report(string name, Exception failure)
    {
        if (store.Current.FindStack(name) is not { } stack)
            ReportFailure(name, failure);
        else if (_logged.Add(stack.Failure))
            LogStackFailed(name, failure);
    }

    // A reconcile loop that never converges makes the server unresponsive. Report its last changes, and pause until the
    // next unrelated change.
    private async Task<ClusterRevision> PutOffAsync(
        ClusterRevision seenRevision,
        IReadOnlyList<ChangeSet> last,
        CancellationToken ct
    )
    {
        var changes = last.SelectMany(s => s.Changes).ToList();
        var named = string.Join(", ", changes.Take(MaxChangesShown).Select(c => $"{c.Key}"));
        var description =
            changes.Count == 0
                ? "changed nothing and requested another round immediately"
                : $"changed {changes.Count} objects ({named})";
        LogUnsettled(MaxUnpromptedRounds, description, FullPassInterval.TotalSeconds);
        await store.UpdateAsync(
            tx =>
                tx.AddEvent(
                    new ClusterEvent(
                        Time.GetUtcNow(),
                        EventType.ClusterUnsettled,
                        $"Reconciling did not converge in {MaxUnpromptedRounds} rounds and was paused; the last round {description}. This is a bug in Gantry: please report it with the server's log."
                    )
                ),
            ct
        );

        // The event is a change too. Any other changes at the same time count as something else.
        (_, seenRevision, var sets) = GetScopeSince(seenRevision);
        if (sets.Count == 1)
            await WaitAsync(seenRevision, Time.GetUtcNow() + FullPassInterval, ct);
        return seenRevision;
    }

    /// <returns>False when there was already something to do.</returns>
    private async Task<bool> WaitAsync(ClusterRevision seenRevision, DateTimeOffset until, CancellationToken ct)
    {
        var delay = until - Time.GetUtcNow();
        if (delay <= TimeSpan.Zero || store.Current.Revision != seenRevision)
            return false;
        using var timeoutCts = new CancellationTokenSource(delay, Time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(ct, timeoutCts.Token);
        try
        {
            await store.WaitForChangeAsync(seenRevision, linkedCts.Token);
        }
        catch (OperationCanceledException) when (timeoutCts.IsCancellationRequested && !ct.IsCancellationRequested)
        {
            // Something is due.
        }

        return true;
    }

    private (ReconcileScope Scope, ClusterRevision Seen, IReadOnlyList<ChangeSet> Sets) GetScopeSince(
        ClusterRevision after
    )
    {
        try
        {
            var sets = store.GetChangesAfter(after);
            return (
                ReconcileScope.FromChanges(sets.SelectMany(s => s.Changes)),
                sets.Count == 0 ? after : sets[^1].Revision,
                sets
            );
        }
        catch (RevisionCompactedException)
        {
            // Too many changes to process individually.
            return (ReconcileScope.Everything, store.Current.Revision, []);
        }
    }

    [LoggerMessage(
        LogLevel.Error,
        "Reconciling did not converge in {Rounds} rounds and is paused until something else changes, or for {Seconds} s; the last round {What}. This is a bug in Gantry: please report it"
    )]
    private partial void LogUnsettled(int rounds, string what, double seconds);

    [LoggerMessage(LogLevel.Error, "Stack {Stack} cannot be reconciled. This is a bug in Gantry: please report it")]
    private partial void LogStackFailed(string stack, Exception failure);
}
