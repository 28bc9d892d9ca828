using Gantry.Backup;
using Gantry.Backup.Archive;
using Gantry.Backup.Storage;
using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.Features.Data.Backups.Repositories;
using Gantry.Manager.NodeCalls;
using Gantry.Model.Backups;
using Gantry.Model.Ids;
using Gantry.Model.NodeOperations;
using Gantry.Model.Services;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.Backups.Drills;

/// <summary>Restores the newest backup of a service or of the cluster, to prove that this works.</summary>
internal sealed class DrillHandler(
    MonotonicClock clock,
    NodeClient nodeClient,
    RepositoryGateway gateway,
    BackupStorageProvider storages,
    RecoveryKeyFile recoveryKey,
    IdGenerator ids
) : BackupPlanHandler(clock)
{
    public override NodeOperationType Type => NodeOperationType.DrillBackup;

    public static BackupPlan CreatePlan(Snapshot state, BackupPlan backup)
    {
        var plan = backup with
        {
            Status = state.GetBackupStatus(backup.Id.ToDrill()),
            Schedule = backup.Policy?.Verify?.Schedule ?? BackupSettings.Off,
            Timeout = backup.Policy?.Verify?.Timeout ?? DrillPolicy.DefaultTimeout,
            IsSuspended = IsSuspended(backup),
        };
        if (backup.Service is null)
            return plan with { Schedule = "", Interval = TimeSpan.FromDays(1) };

        // A drill that has failed is repeated until it passes, also one that a user has requested.
        return plan is { Schedule: BackupSettings.Off, Status.Problem: not null }
            ? plan with
            {
                Schedule = "@daily",
            }
            : plan;
    }

    public override IEnumerable<BackupPlan> FindPlans(Snapshot state) =>
        from backup in BackupPlan.FindAll(state)
        let plan = CreatePlan(state, backup)
        select IsOnFormerLeader(state, backup) ? plan with { IsSuspended = true } : plan;

    public override (string Type, string Message)? DescribeFailure(BackupPlan plan, string problem) =>
        (BackupEventType.DrillFailed, $"The drill of {plan.Id.ToBackup()} failed. {problem}");

    public override void RecordFailure(Transaction tx, BackupPlan plan, string problem)
    {
        base.RecordFailure(tx, plan, problem);
        if (tx.State.GetLatestBatch(plan.Subject).LastOrDefault()?.Drill?.Backup is not { } id)
            return;
        SetResult(tx, id, new(Wall.GetUtcNow(), TimeSpan.Zero, problem));

        // The cause may be damage that all backups share. The hourly retries of the drill need no further check.
        if (plan.Status.Problem is null && tx.State.FindBackup(id) is { } backup)
            tx.RequestCheck(backup.Repository);
    }

    protected override async Task<PlanResult> RunAsync(
        BackupPlan plan,
        DateTimeOffset backupTime,
        NodeOperationAttempt attempt,
        CancellationToken ct
    )
    {
        var tested = plan.Service is { } service
            ? await DrillVolumesAsync(service, plan, attempt, ct)
            : [await DrillClusterAsync(attempt.State, ct)];
        return new(
            tested,
            (
                BackupEventType.DrillPassed,
                $"The drill of {plan.Id.ToBackup()} has restored {string.Join(", ", tested)}."
            )
        );
    }

    private static void SetResult(Transaction tx, string id, DrillResult result)
    {
        if (tx.State.FindBackup(id) is { } backup)
            tx.Put(backup with { Drill = result });
    }

    private static bool IsSuspended(BackupPlan backup) =>
        backup.IsSuspended
        || backup.Status.LastSuccessAt is null
        || (backup.Service is { } service && VolumeBackupSource.IsIdle(service));

    // The backup of a stopped service lacks the dump that the check expects, so only its files are restored.
    private static DrillPolicy? FindPolicy(VolumeBackupPolicy policy, VolumeBackup backup) =>
        policy.Dump is null || backup.Snapshots.Any(snapshot => snapshot.IsDump) ? policy.Verify : null;

    private static BackupException CreateNoBackupError(BackupPlanId backup) =>
        new($"There is no backup to test. Make one with 'gantry backup run {backup}'.");

    // Without S3, a new leader has no backup of the cluster to test until it has made one.
    private bool IsOnFormerLeader(Snapshot state, BackupPlan backup) =>
        backup is { Service: null, Status.Locations: [var file] }
        && state.GetBackupSettings().S3 is null
        && state.GetMembers().Count > 1
        && !File.Exists(
            storages.Local.GetLocation($"{state.Settings.ClusterId}/{BackupStatus.Cluster}/{Path.GetFileName(file)}")
        );

    private async Task<List<string>> DrillVolumesAsync(
        Service service,
        BackupPlan plan,
        NodeOperationAttempt attempt,
        CancellationToken ct
    )
    {
        var backups = attempt
            .State.GetBackupStatus(plan.Id.ToBackup())
            .Locations.Select(attempt.State.FindBackup)
            .OfType<VolumeBackup>()
            .ToList();
        if (backups is [])
            throw CreateNoBackupError(plan.Id.ToBackup());
        foreach (var backup in backups)
        {
            var startedAt = Wall.GetTimestamp();
            await new DrillRun(
                attempt,
                service,
                backup,
                $"{DrillSpecBuilder.Mark}{ids.CreateServiceId().Value.Shown}",
                gateway,
                nodeClient
            ).RunAsync(FindPolicy(plan.Policy!, backup), ct);
            await attempt.UpdateAsync(
                change => SetResult(change.Tx, backup.Id, new(change.Now, Wall.GetElapsedTime(startedAt))),
                ct
            );
        }

        return backups.ConvertAll(backup => backup.Id);
    }

    /// <returns>The location of the backup.</returns>
    private async Task<string> DrillClusterAsync(Snapshot state, CancellationToken ct)
    {
        using var s3 = storages.OpenS3(state);
        var storage = (IBackupStorage?)s3 ?? storages.Local;
        var series = new BackupSeries(
            storage,
            $"{state.Settings.ClusterId}/{BackupStatus.Cluster}",
            ClusterArchive.Extension
        );
        var path = (await series.ListAsync(ct)).FirstOrDefault() ?? throw CreateNoBackupError(BackupPlanId.Cluster);
        await using var stored = await storage.OpenAsync(path, ct);
        var archive = await ClusterArchive.ReadAsync(stored, ct);
        _ = BackupContentMapper.ToSnapshot(archive.Decrypt(recoveryKey.GetOrCreate()), state.Revision);
        return storage.GetLocation(path);
    }
}
