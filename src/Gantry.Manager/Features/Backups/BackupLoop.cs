using Gantry.Manager.Leadership;
using Gantry.Manager.Orchestration.Planning;
using Gantry.Manager.State;
using Gantry.Model.Backups;
using Gantry.Model.Events;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Backups;

/// <summary>Makes backups when they are due, one at a time, and records their results.</summary>
internal abstract partial class BackupLoop(StateStore store, TimeProvider time, ILogger log)
    : SnapshotLoop(store, time, log)
{
    /// <summary>How late a backup may start in an idle cluster.</summary>
    private static readonly TimeSpan MaxInterval = TimeSpan.FromSeconds(20);

    private readonly ILogger _log = log;

    /// <summary>Limits the work in a busy cluster, and gives each backup a name of its own.</summary>
    protected override TimeSpan MinInterval => TimeSpan.FromSeconds(1);

    protected sealed override async Task<TimeSpan?> ReconcileAsync(Snapshot state, CancellationToken ct)
    {
        var (plans, now) = (FindPlans(state).ToList(), Time.GetUtcNow());
        if (plans.Find(plan => plan.Status.IsRunning) is { } interrupted)
            await RecordFailureAsync(interrupted, "The manager was interrupted.", ct);
        else if (
            plans.Where(plan => plan.GetDueTime(now) <= now).MinBy(plan => plan.Status.LastAttemptAt ?? default) is
            { } due
        )
            await AttemptAsync(due, now, ct);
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

    private async Task AttemptAsync(BackupPlan plan, DateTimeOffset now, CancellationToken ct)
    {
        var backupTime = plan.GetBackupTime(now);

        // Recorded first: a manager that keeps failing must not replace all older backups with a burst of new ones.
        await Store.UpdateAsync(
            tx =>
                tx.Put(
                    tx.State.GetBackupStatus(plan.Name) with
                    {
                        IsRunning = true,
                        LastAttemptAt = now,
                        BackupTime = backupTime,
                        StartedRequests = plan.Status.Requests,
                        KeyState = plan.KeyState,
                    }
                ),
            ct
        );
        using var timeoutCts = new CancellationTokenSource(GetTimeout(plan), Time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(ct, timeoutCts.Token);
        try
        {
            var locations = await BackUpAsync(plan, backupTime, linkedCts.Token);
            await RecordAsync(
                plan,
                BackupEventType.Succeeded,
                $"Backed up {plan.Name} to {string.Join(", ", locations)}.",
                status => status with { Problem = null, LastSuccessAt = backupTime, Locations = locations },
                ct
            );
        }
        catch (Exception ex) when (!ct.IsCancellationRequested)
        {
            // Loop boundary: whatever went wrong, the user must see that there is no new backup.
            var problem = timeoutCts.IsCancellationRequested
                ? $"It did not finish within {SpecDiffBuilder.FormatDuration(GetTimeout(plan))}."
                : ex.Message;
            await RecordFailureAsync(plan, problem, ct);
        }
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
