using Gantry.Manager.Changes;
using Gantry.Manager.Features.NodeOperations;
using Gantry.Manager.Leadership;
using Gantry.Manager.State;
using Gantry.Model.Backups;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.NodeOperations;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Backups;

/// <summary>Queues an operation for each <see cref="BackupPlan"/> that is due, and records those that have failed.</summary>
internal sealed partial class BackupLoop(
    StateStore store,
    IEnumerable<BackupPlanHandler> handlers,
    MonotonicClock clock,
    IdGenerator ids,
    ILogger<BackupLoop> log
) : SnapshotLoop(store, clock.Wall, log)
{
    /// <summary>How late a plan may start if a clock is set.</summary>
    private static readonly TimeSpan MaxInterval = TimeSpan.FromSeconds(20);

    private readonly ILogger _log = log;

    /// <summary>Limits the work in a busy cluster.</summary>
    protected override TimeSpan MinInterval => TimeSpan.FromSeconds(1);

    protected override async Task<TimeSpan?> ReconcileAsync(Snapshot state, CancellationToken ct)
    {
        var (now, wait) = (Time.GetUtcNow(), MaxInterval);
        var plans = handlers
            .SelectMany(handler => handler.FindPlans(state), (handler, plan) => (handler, plan))
            .OrderBy(pair => pair.plan.Status.LastAttemptAt ?? default)
            .ToList();
        var active = state.GetAll<NodeOperation>().Where(operation => operation.IsActive).ToList();
        foreach (var (handler, plan) in plans.ExceptBy(active.Select(o => o.Subject), pair => pair.plan.Subject))
        {
            if (plan.Status.IsRunning)
                await RecordFailureAsync(handler, plan, state, ct);
            else if (plan.GetDueTime(now) - now is { } left && left > TimeSpan.Zero)
                wait = left < wait ? left : wait;
            // Files are named by the second, and one of the previous backup must not pass for this one.
            else if ((now - plan.Status.LastAttemptAt)?.Duration() < MinInterval)
                wait = TimeSpan.Zero;
            else if (plan.GetDueTime(now) is not null)
                await Store.UpdateAsync(tx => TryEnqueue(tx, handler, plan, now), ct);
        }

        // Their backups are kept.
        if (
            state.GetAll<BackupStatus>().ExceptBy(plans.Select(pair => pair.plan.Name), s => s.Name).FirstOrDefault() is
            { } obsolete
        )
            await Store.UpdateAsync(tx => tx.Remove(obsolete), ct);
        return wait > MinInterval ? wait - MinInterval : TimeSpan.Zero;
    }

    // Maintenance locks its repository. The two backups of a service would end each other's pause.
    private static bool MustWait(Snapshot state, BackupPlanHandler handler, BackupPlan plan) =>
        state.GetAll<NodeOperation>().Count(o => o.IsActive && o.Type == handler.Type) >= handler.MaxConcurrency
        || state
            .FindRepositoryUsers(plan.Stack)
            .Any(other =>
                handler.Type == NodeOperationType.MaintainRepository
                || other.Type is NodeOperationType.MaintainRepository or NodeOperationType.RestoreVolumes
                || other.Subject == plan.Subject + BackupStatus.FilesSuffix
                || plan.Subject == other.Subject + BackupStatus.FilesSuffix
            );

    private void TryEnqueue(Transaction tx, BackupPlanHandler handler, BackupPlan plan, DateTimeOffset now)
    {
        if (MustWait(tx.State, handler, plan))
            return;
        tx.Put(
            tx.State.GetBackupStatus(plan.Name) with
            {
                IsRunning = true,
                LastAttemptAt = now,
                BackupTime = plan.GetBackupTime(now),
                StartedRequests = plan.Status.Requests,
                PinsBackups = plan.Status.PinnedRequest > plan.Status.StartedRequests,
                KeyState = plan.KeyState,
            }
        );
        var previous = tx.State.GetLatestBatch(plan.Subject);
        new NodeOperationBatch(new ChangeContext(tx, Actor.Manager, clock.GetUtcNow(), ids)).Add(
            handler.Type,
            plan.Subject,
            node: null,
            plan.Timeout,
            operation => operation with { RepositoryStack = plan.Stack }
        );
        // Hourly backups would push all other operations out of the history.
        foreach (var operation in previous)
            tx.Remove(operation);
    }

    private ValueTask RecordFailureAsync(
        BackupPlanHandler handler,
        BackupPlan plan,
        Snapshot state,
        CancellationToken ct
    )
    {
        var problem = state.GetLatestBatch(plan.Subject).LastOrDefault()?.Problem ?? "The manager was replaced.";
        if (handler.DescribeFailure(plan, problem) is { Message: var message })
            LogFailed(_log, message);
        return Store.UpdateAsync(tx => handler.RecordFailure(tx, plan, problem), ct);
    }

    [LoggerMessage(LogLevel.Error, "{Failure}")]
    private static partial void LogFailed(ILogger log, string failure);
}
