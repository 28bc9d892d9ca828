using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Model.Api;
using Gantry.Model.Backups;
using Gantry.Model.Services;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.Backups;

/// <summary>Converts backups and their plans to their API representation. Pure.</summary>
internal static class BackupItemMapper
{
    public static BackupItem ToItem(Snapshot state, BackupPlan plan, DateTimeOffset now)
    {
        var status = plan.Status;
        return new BackupItem(
            plan.Name,
            plan.Schedule,
            plan.Policy?.Keep ?? state.GetBackupSettings().Keep,
            status.Locations
        )
        {
            Stack = plan.Service?.Stack,
            LastSuccessAt = status.LastSuccessAt,
            LastDownloadAt = status.LastDownloadAt,
            NextAt = plan.GetDueTime(now),
            IsInProgress = plan.IsInProgress,
            Problem = status.Problem,
            Warning = status.Warning,
            AlsoKeeps = plan.Policy is { } policy ? FormatRetention(policy) : null,
            Progress = status.IsRunning ? state.GetLatestBatch(plan.Subject).LastOrDefault()?.Progress : null,
            IsOnSameMachine = status.Locations.Any(id =>
                state.FindBackup(id) is { } backup && IsOnSameMachine(state, backup)
            ),
            Drill = FindDrill(state, plan),
        };
    }

    public static BackupFileItem ToItem(Snapshot state, VolumeBackup backup) =>
        new(backup.Service, state.GetRepository(backup).Location, backup.Snapshots.Sum(s => s.Bytes), backup.CreatedAt)
        {
            Backup = backup,
            LoadCommand = LoadCommands.Suggest(state, backup),
            IsOtherLineage = backup.Snapshots.Any(snapshot => state.IsOtherLineage(backup, snapshot)),
            IsOnSameMachine = IsOnSameMachine(state, backup),
        };

    private static DrillItem? FindDrill(Snapshot state, BackupPlan plan)
    {
        var drill = state.GetBackupStatus(plan.Id.ToDrill());
        var isDrilling = drill.IsRunning || drill.Requests > drill.StartedRequests;
        return isDrilling || drill.LastAttemptAt is not null || plan.Policy?.Verify is not null
            ? new DrillItem(isDrilling, drill.LastSuccessAt, drill.Duration, drill.Problem)
            : null;
    }

    private static bool IsOnSameMachine(Snapshot state, VolumeBackup backup)
    {
        var (repository, node) = (state.GetRepository(backup), state.FindNode(backup.Node));
        if (repository.S3 is not { } s3)
            return repository.Manager == node?.Id;
        var endpoint = new Uri(s3.Endpoint);
        return state.FindStorageService(s3) is { } storage
            ? state.GetUses(storage).Any(use => use.Volume.FindHome(node?.Id) is not null)
            : endpoint.IsLoopback || endpoint.IdnHost == node?.Address;
    }

    private static string? FormatRetention(VolumeBackupPolicy policy)
    {
        (int Count, string Name)[] periods =
        [
            (policy.KeepHourly, "hourly"),
            (policy.KeepDaily, "daily"),
            (policy.KeepWeekly, "weekly"),
            (policy.KeepMonthly, "monthly"),
        ];
        var kept = periods.Where(period => period.Count > 0).Select(period => $"{period.Count} {period.Name}").ToList();
        return kept is [] ? null : string.Join(", ", kept);
    }
}
