using Gantry.Backup;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.NodeOperations;
using Gantry.Manager.Leadership;
using Gantry.Manager.State;
using Gantry.Model.Backups;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.NodeOperations;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Backups;

/// <summary>Queues an operation for each backup that is due, one at a time. It also runs them, and records their results.</summary>
internal abstract partial class BackupLoop(StateStore store, MonotonicClock clock, IdGenerator ids, ILogger log)
    : SnapshotLoop(store, clock.Wall, log),
        INodeOperationHandler
{
    /// <summary>How late a backup may start in an idle cluster.</summary>
    private static readonly TimeSpan MaxInterval = TimeSpan.FromSeconds(20);

    private readonly ILogger _log = log;

    /// <summary>Limits the work in a busy cluster.</summary>
    protected override TimeSpan MinInterval => TimeSpan.FromSeconds(1);

    protected abstract NodeOperationType OperationType { get; }

    public bool CanRun(NodeOperationType type) => type == OperationType;

    // All attempts count as one backup: a manager that keeps failing must not replace all older backups with new ones.
    public async Task RunAsync(NodeOperationAttempt attempt, CancellationToken ct)
    {
        var plan = FindPlans(attempt.State)
            .FirstOrDefault(candidate => GetSubject(candidate) == attempt.Operation.Subject);
        if (plan?.Status.BackupTime is not { } backupTime)
            throw new NodeOperationException("The service no longer has x-gantry.backup.");
        // A user has retried the operation.
        if (!plan.Status.IsRunning)
            await attempt.UpdateAsync(
                change => change.Tx.Put(change.Tx.State.GetBackupStatus(plan.Name) with { IsRunning = true }),
                ct
            );
        try
        {
            var locations = await BackUpAsync(plan, backupTime, ct);
            var message = $"Backed up {plan.Name} to {string.Join(", ", locations)}.";
            await attempt.LogAsync(message, ct);
            await RecordAsync(
                plan,
                BackupEventType.Succeeded,
                message,
                status => status with { Problem = null, LastSuccessAt = backupTime, Locations = locations },
                ct
            );
        }
        catch (Exception ex)
            when (ex
                    is BackupException
                        or SecretsLockedException
                        or IOException
                        or InvalidDataException
                        or UnauthorizedAccessException
            )
        {
            throw new NodeOperationException(ex.Message, ex);
        }
    }

    protected sealed override async Task<TimeSpan?> ReconcileAsync(Snapshot state, CancellationToken ct)
    {
        if (state.GetAll<NodeOperation>().Any(operation => operation.IsActive && CanRun(operation.Type)))
            return MaxInterval;
        var (plans, now) = (FindPlans(state).ToList(), Time.GetUtcNow());
        if (plans.Find(plan => plan.Status.IsRunning) is { } failed)
            await RecordFailureAsync(
                failed,
                state.GetLatestBatch(GetSubject(failed)).LastOrDefault()?.Problem ?? "The manager was replaced.",
                ct
            );
        else if (
            plans.Where(plan => plan.GetDueTime(now) <= now).MinBy(plan => plan.Status.LastAttemptAt ?? default) is
            { } due
        )
        {
            // Files are named by the second, and one of the previous backup must not pass for this one.
            if ((now - due.Status.LastAttemptAt)?.Duration() < MinInterval)
                return MinInterval;
            await Store.UpdateAsync(tx => Enqueue(tx, due, now), ct);
        }
        else if (FindObsolete(state).FirstOrDefault() is { } obsolete)
            await Store.UpdateAsync(tx => tx.Remove(obsolete), ct);
        return MaxInterval;
    }

    protected abstract IEnumerable<BackupPlan> FindPlans(Snapshot state);

    /// <summary>Returns the records whose plan no longer exists. Their backups are kept.</summary>
    protected virtual IEnumerable<BackupStatus> FindObsolete(Snapshot state) => [];

    protected abstract TimeSpan GetTimeout(BackupPlan plan);

    /// <returns>The locations that were written.</returns>
    protected abstract Task<IReadOnlyList<string>> BackUpAsync(
        BackupPlan plan,
        DateTimeOffset backupTime,
        CancellationToken ct
    );

    private static string GetSubject(BackupPlan plan) => $"backup/{plan.Name}";

    private void Enqueue(Transaction tx, BackupPlan plan, DateTimeOffset now)
    {
        tx.Put(
            tx.State.GetBackupStatus(plan.Name) with
            {
                IsRunning = true,
                LastAttemptAt = now,
                BackupTime = plan.GetBackupTime(now),
                StartedRequests = plan.Status.Requests,
                KeyState = plan.KeyState,
            }
        );
        var previous = tx.State.GetLatestBatch(GetSubject(plan));
        new NodeOperationBatch(new ChangeContext(tx, new Actor("gantry"), clock.GetUtcNow(), ids)).Add(
            OperationType,
            GetSubject(plan),
            node: null,
            GetTimeout(plan)
        );
        // Hourly backups would push all other operations out of the history.
        foreach (var operation in previous)
            tx.Remove(operation);
    }

    private ValueTask RecordFailureAsync(BackupPlan plan, string problem, CancellationToken ct)
    {
        LogBackupFailed(_log, plan.Name, problem);
        return RecordAsync(
            plan,
            BackupEventType.Failed,
            $"The backup of {plan.Name} failed. {problem}",
            status => status with { Problem = problem },
            ct
        );
    }

    private ValueTask RecordAsync(
        BackupPlan plan,
        string type,
        string message,
        Func<BackupStatus, BackupStatus> change,
        CancellationToken ct
    ) =>
        Store.UpdateAsync(
            tx =>
            {
                tx.Put(
                    change(tx.State.GetBackupStatus(plan.Name)) with
                    {
                        IsRunning = false,
                        LastAttemptAt = Time.GetUtcNow(),
                    }
                );
                tx.AddEvent(
                    new ClusterEvent(Time.GetUtcNow(), type, message)
                    {
                        Stack = plan.Service?.Stack,
                        Service = plan.Service?.Name,
                    }
                );
            },
            ct
        );

    [LoggerMessage(LogLevel.Error, "The backup of {Name} failed. {Problem}")]
    private static partial void LogBackupFailed(ILogger log, string name, string problem);
}
