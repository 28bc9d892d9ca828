using Gantry.Backup;
using Gantry.Host.Restic;
using Gantry.Manager.Changes;
using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Model.Backups;
using Gantry.Model.NodeOperations;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.Backups.Repositories;

/// <summary>Once a day, and after a change of the recovery key: checks a repository, and frees the space of expired backups.</summary>
internal sealed class RepositoryMaintenanceHandler(
    MonotonicClock clock,
    RepositoryProvider repositories,
    BackupCatalog catalog
) : BackupPlanHandler(clock)
{
    private const long MinSubsetBytes = 1L << 30;
    private const int MaxSubsets = 30;

    public override NodeOperationType Type => NodeOperationType.MaintainRepository;

    /// <summary>Stops a run, and requests the next one.</summary>
    public static void Postpone(ChangeContext change, NodeOperation operation)
    {
        NodeOperationTransitions.Cancel(change, operation);
        var id = BackupPlanId.FromSubject(operation.Subject);
        change.Tx.Put(change.Tx.State.GetBackupStatus(id) with { IsRunning = false });
        change.Tx.RequestRun(id);
    }

    // One on another manager waits until that leads again.
    public override IEnumerable<BackupPlan> FindPlans(Snapshot state) =>
        from repository in state.GetAll<BackupRepository>()
        where repositories.CanOpen(repository) && repository.Original is null
        select new BackupPlan(
            state.GetBackupStatus(BackupPlanId.ForMaintenance(repository.Name)),
            Schedule: "",
            repository.CreatedAt
        )
        {
            Stack = repository.Stack,
            Interval = TimeSpan.FromDays(1),
            Timeout = TimeSpan.FromHours(12),
        };

    public override (string Type, string Message)? DescribeFailure(BackupPlan plan, string problem) =>
        (BackupEventType.CheckFailed, $"The check of the backups of {plan.Stack} failed. {problem}");

    protected override async Task<PlanResult> RunAsync(
        BackupPlan plan,
        DateTimeOffset backupTime,
        NodeOperationAttempt attempt,
        CancellationToken ct
    )
    {
        var record = attempt.State.FindByName<BackupRepository>(plan.Id.Target)!;
        try
        {
            await MaintainAsync(record, SelectSubset(attempt.State, record, plan.Status), attempt, ct);
        }
        catch (Exception ex) when (ex is BackupException or ResticException && IsObsolete(attempt.State, record))
        {
            // Its storage may be gone.
        }

        await attempt.UpdateAsync(
            change =>
            {
                if (IsObsolete(change.Tx.State, record))
                    change.Tx.Remove(record);
            },
            ct
        );
        return new([]);
    }

    // Later backups reuse the stored data of unchanged files, so only reading it finds damage. A part that has failed is read
    // again, until it passes.
    private static string SelectSubset(Snapshot state, BackupRepository record, BackupStatus status)
    {
        var bytes = state
            .GetAll<VolumeBackup>()
            .Where(backup => backup.Repository == record.Name)
            .SelectMany(backup => backup.Snapshots)
            .GroupBy(snapshot => snapshot.Volume)
            .Sum(snapshots => snapshots.Max(snapshot => snapshot.Bytes));
        var subsets = Math.Clamp(bytes / MinSubsetBytes, 1, MaxSubsets);
        var day = (status.LastSuccessAt ?? record.CreatedAt).UtcTicks / TimeSpan.TicksPerDay;
        return $"{(day % subsets) + 1}/{subsets}";
    }

    private async Task MaintainAsync(
        BackupRepository record,
        string subset,
        NodeOperationAttempt attempt,
        CancellationToken ct
    )
    {
        using var repository = await repositories.OpenAsync(record, ct);
        await catalog.SyncAsync(repository, BackupCatalog.AllServices, ct);
        await repository.RemoveStaleLocksAsync(Wall.GetUtcNow(), ct);
        await repositories.UpdateRecoveryKeyAsync(repository, ct);
        await repositories.CheckRecoveryKeyAsync(repository, ct);
        var restic = repository.Restic with { IsLowPriority = true };
        try
        {
            await restic.RunAsync(["check", $"--read-data-subset={subset}"], ct);
            await SetDamagedAsync(false);
            await restic.RunAsync(["prune"], ct);
        }
        catch (ResticException ex) when (ex.IsDamaged)
        {
            await SetDamagedAsync(true);
            throw;
        }
        catch (ResticException ex) when (ex.IsLocked)
        {
            throw new BackupException(
                $"{record.Location} is locked by a run of restic. If that has died, Gantry removes its lock after 30 minutes.",
                ex
            );
        }

        Task SetDamagedAsync(bool isDamaged) =>
            attempt.UpdateAsync(
                change =>
                {
                    if (change.Tx.State.FindByName<BackupRepository>(record.Name) is { } stored)
                        change.Tx.Put(stored with { IsDamaged = isDamaged });
                },
                ct
            );
    }

    // An earlier storage, or a removed stack, needs no care once its last backup is gone.
    private bool IsObsolete(Snapshot state, BackupRepository repository) =>
        state.GetAll<VolumeBackup>().All(backup => backup.Repository != repository.Name)
        && (
            repository.Name != repositories.GetCurrentName(state, repository.Stack)
            || state.FindStack(repository.Stack) is null
        );
}
