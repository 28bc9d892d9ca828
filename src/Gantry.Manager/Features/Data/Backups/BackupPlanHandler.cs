using Gantry.Backup;
using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Model.Backups;
using Gantry.Model.Events;
using Gantry.Model.NodeOperations;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.Backups;

/// <summary>One kind of recurring work. <see cref="BackupLoop"/> queues its operations, and records those that fail.</summary>
internal abstract class BackupPlanHandler(MonotonicClock clock) : INodeOperationHandler
{
    public abstract NodeOperationType Type { get; }

    /// <summary>How many of its plans run at the same time.</summary>
    public virtual int MaxConcurrency => 1;

    /// <summary>Schedules and the names of backups follow this clock.</summary>
    protected TimeProvider Wall => clock.Wall;

    /// <summary>Turns the errors of a storage into that of an operation.</summary>
    public static async Task<T> TranslateErrorsAsync<T>(Task<T> work)
    {
        try
        {
            return await work;
        }
        catch (Exception ex)
            when (ex is BackupException or IOException or InvalidDataException or UnauthorizedAccessException)
        {
            throw new NodeOperationException(ex.Message, ex);
        }
    }

    public bool CanRun(NodeOperationType type) => type == Type;

    public abstract IEnumerable<BackupPlan> FindPlans(Snapshot state);

    /// <returns>The type and message of the event; null for none.</returns>
    public virtual (string Type, string Message)? DescribeFailure(BackupPlan plan, string problem) =>
        (BackupEventType.Failed, $"The backup of {plan.Name} failed. {problem}");

    /// <summary>Stores that a run has failed, however it has ended.</summary>
    public virtual void RecordFailure(Transaction tx, BackupPlan plan, string problem) =>
        Record(tx, plan, DescribeFailure(plan, problem), status => status with { Problem = problem });

    // All attempts count as one backup: a manager that keeps failing must not replace all older backups with new ones.
    public async Task RunAsync(NodeOperationAttempt attempt, CancellationToken ct)
    {
        var plan = FindPlans(attempt.State).FirstOrDefault(candidate => candidate.Subject == attempt.Operation.Subject);
        if (plan?.Status.BackupTime is not { } backupTime)
            throw new NodeOperationException("Its policy was removed.");
        // A user has retried the operation.
        if (!plan.Status.IsRunning)
            await attempt.UpdateAsync(
                change => change.Tx.Put(change.Tx.State.GetBackupStatus(plan.Id) with { IsRunning = true }),
                ct
            );
        var startedAt = clock.GetTimestamp();
        var result = await TranslateErrorsAsync(RunAsync(plan, backupTime, attempt, ct));
        if (result.Event is { Message: var message })
            await attempt.LogAsync(message, ct);
        await attempt.UpdateAsync(
            change =>
                Record(change.Tx, plan, result.Event, status =>
                    status with
                    {
                        Problem = null,
                        Warning = result.Warning,
                        LastSuccessAt = backupTime,
                        Locations = result.Locations,
                        Duration = clock.GetElapsedTime(startedAt),
                    }
                ),
            ct
        );
    }

    /// <param name="backupTime">When the first attempt began.</param>
    protected abstract Task<PlanResult> RunAsync(
        BackupPlan plan,
        DateTimeOffset backupTime,
        NodeOperationAttempt attempt,
        CancellationToken ct
    );

    private void Record(
        Transaction tx,
        BackupPlan plan,
        (string Type, string Message)? recorded,
        Func<BackupStatus, BackupStatus> change
    )
    {
        var now = Wall.GetUtcNow();
        tx.Put(change(tx.State.GetBackupStatus(plan.Id)) with { IsRunning = false, LastAttemptAt = now });
        if (recorded is var (type, message))
            tx.AddEvent(
                new ClusterEvent(now, type, message) { Stack = plan.Service?.Stack, Service = plan.Service?.Name }
            );
    }

    /// <param name="Locations">See <see cref="BackupStatus.Locations"/>.</param>
    protected sealed record PlanResult(
        IReadOnlyList<string> Locations,
        (string Type, string Message)? Event = null,
        string? Warning = null
    );
}
