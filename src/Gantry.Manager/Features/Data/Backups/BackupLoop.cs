using Gantry.Manager.Changes;
using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.Leadership;
using Gantry.Model.Backups;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.NodeOperations;
using Gantry.Orchestration.Volumes;
using Gantry.Store;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Data.Backups;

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
        state = await FollowUpgradesAsync(state, ct);
        var (now, wait) = (Time.GetUtcNow(), MaxInterval);
        var plans = handlers
            .SelectMany(handler => handler.FindPlans(state), (handler, plan) => (handler, plan))
            .OrderBy(pair => pair.plan.Status.LastAttemptAt ?? default)
            .ToList();
        var together = await EnqueueStacksAsync(state, plans, now, ct);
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
            else if (plan.GetDueTime(now) is not null && !together.Contains(plan.Id))
                await Store.UpdateAsync(tx => TryEnqueue(tx, handler, plan, now), ct);
        }

        await ForgetObsoleteAsync(state, plans.Select(pair => pair.plan.Id).Concat(ListFailedChecks(state)), ct);
        return wait > MinInterval ? wait - MinInterval : TimeSpan.Zero;
    }

    /// <returns>The state with the backups that releases have requested.</returns>
    private async Task<Snapshot> FollowUpgradesAsync(Snapshot state, CancellationToken ct)
    {
        if (!state.Stacks.Any(stack => stack.UpgradeBackup is { EndedAt: null }))
            return state;
        await Store.UpdateAsync(tx => UpgradeBackupRequests.Advance(tx, clock.GetUtcNow()), ct);
        return Store.Current;
    }

    // A repository on another manager has no plan now, and is still damaged.
    private static IEnumerable<BackupPlanId> ListFailedChecks(Snapshot state) =>
        state
            .GetAll<BackupRepository>()
            .Where(repository => !state.IsOnRemovedNode(repository.Name))
            .Select(repository => BackupPlanId.ForMaintenance(repository.Name))
            .Where(check => state.GetBackupStatus(check).Problem is not null);

    // Their backups are kept.
    private async Task ForgetObsoleteAsync(Snapshot state, IEnumerable<BackupPlanId> plans, CancellationToken ct)
    {
        if (state.GetAll<BackupStatus>().ExceptBy(plans, status => status.GetPlanId()).FirstOrDefault() is { } obsolete)
            await Store.UpdateAsync(tx => tx.Remove(obsolete), ct);
    }

    // Maintenance locks its repository. The two backups of a service would end each other's pause.
    private static bool MustWait(Snapshot state, BackupPlanHandler handler, BackupPlan plan) =>
        state.GetAll<NodeOperation>().Where(o => o.IsActive && o.Type == handler.Type).DistinctBy(o => o.Batch).Count()
            >= handler.MaxConcurrency
        || state
            .FindRepositoryUsers(plan.Stack)
            .Any(other =>
                handler.Type == NodeOperationType.MaintainRepository
                || other.Type is NodeOperationType.MaintainRepository or NodeOperationType.RestoreVolumes
                || (other.Type, handler.Type) is (NodeOperationType.SnapshotStack, NodeOperationType.BackUpVolumes)
                || other.Subject == plan.Id.ToOtherPolicy().ToSubject()
            );

    /// <returns>The plans that start only together with others.</returns>
    private async Task<HashSet<BackupPlanId>> EnqueueStacksAsync(
        Snapshot state,
        List<(BackupPlanHandler Handler, BackupPlan Plan)> plans,
        DateTimeOffset now,
        CancellationToken ct
    )
    {
        var backups = plans.FindAll(pair => pair.Handler.Type == NodeOperationType.BackUpVolumes);
        var stacks = StackBackupRules.FindDue(state, backups.Select(pair => pair.Plan), now).ToList();
        foreach (
            var stack in stacks.Where(stack =>
                stack.TrueForAll(plan =>
                    !plan.Status.IsRunning && !((now - plan.Status.LastAttemptAt)?.Duration() < MinInterval)
                )
            )
        )
            await Store.UpdateAsync(tx => TryEnqueueStack(tx, backups[0].Handler, stack, now), ct);
        return [.. stacks.SelectMany(stack => stack).Select(plan => plan.Id)];
    }

    private void TryEnqueueStack(Transaction tx, BackupPlanHandler handler, List<BackupPlan> plans, DateTimeOffset now)
    {
        var stack = plans[0].Stack;
        if (
            MustWait(tx.State, handler, plans[0])
            || tx.State.FindRepositoryUsers(stack).Any(o => o.Type == handler.Type)
        )
            return;
        var (batch, subject, timeout) = (CreateBatch(tx), $"snapshot/{stack}", StackSnapshotHandler.GetTimeout(plans));
        tx.State.GetLatestBatch(subject).ForEach(tx.Remove);
        batch.Add(
            NodeOperationType.SnapshotStack,
            subject,
            node: null,
            plans.Aggregate(timeout, (sum, plan) => sum + plan.Timeout),
            operation => operation with { RepositoryStack = stack }
        );

        // Each waits for those before it. What does not fit in one commit gets the next snapshot.
        foreach (var plan in plans.TakeWhile(_ => !tx.IsFull))
        {
            timeout += plan.Timeout;
            Enqueue(tx, batch, handler, plan with { Timeout = timeout }, now);
        }
    }

    private NodeOperationBatch CreateBatch(Transaction tx) =>
        new(new ChangeContext(tx, Actor.Manager, clock.GetUtcNow(), ids));

    private void TryEnqueue(Transaction tx, BackupPlanHandler handler, BackupPlan plan, DateTimeOffset now)
    {
        if (!MustWait(tx.State, handler, plan))
            Enqueue(tx, CreateBatch(tx), handler, plan, now);
    }

    private static void Enqueue(
        Transaction tx,
        NodeOperationBatch batch,
        BackupPlanHandler handler,
        BackupPlan plan,
        DateTimeOffset now
    )
    {
        tx.Put(
            tx.State.GetBackupStatus(plan.Id) with
            {
                IsRunning = true,
                LastAttemptAt = now,
                BackupTime = plan.GetBackupTime(now),
                StartedRequests = plan.Status.Requests,
                WasRequested = plan.Status.Requests > plan.Status.StartedRequests,
                PinsBackups = plan.Status.PinnedRequest > plan.Status.StartedRequests,
                PrecedesUpgrade = plan.Status.UpgradeRequest > plan.Status.StartedRequests,
                KeyState = plan.KeyState,
                SeenRestoreAt = plan.RestoredAt ?? plan.Status.SeenRestoreAt,
            }
        );
        var previous = tx.State.GetLatestBatch(plan.Subject);
        batch.Add(handler.Type, plan.Subject, node: null, plan.Timeout, operation =>
            operation with
            {
                RepositoryStack = plan.Stack,
            }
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
