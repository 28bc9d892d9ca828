using Gantry.Model.Api;
using Gantry.Model.Backups;
using Gantry.Model.Conditions;
using Gantry.Model.Jobs;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Planning.Conditions;

/// <summary>Derives what is wrong with backups, drills and standby copies. Pure.</summary>
/// <remarks>
/// <list type="number">
/// <item>A backup, a drill or a check of a repository that has failed is reported until its problem is gone.</item>
/// <item>A drill or a sync that does not happen is reported too, although nothing has failed.</item>
/// <item>A standby copy is judged by the age of its data, and counts only while its node reports it.</item>
/// </list>
/// </remarks>
internal static class BackupConditions
{
    public const string DamageFix =
        "Move its files away, and make a new backup with 'gantry backup run'. Or repair it with restic: it is checked again each hour.";

    /// <summary>Drills run one at a time.</summary>
    private static readonly TimeSpan MaxDrillDelay = TimeSpan.FromHours(6);

    private static readonly TimeSpan MaxSyncDuration = TimeSpan.FromMinutes(2);

    public static IEnumerable<Condition> Derive(Snapshot state, DateTimeOffset now)
    {
        List<Condition?> conditions =
        [
            FindFailedBackup(state, service: null),
            FindFailedDrill(state, service: null),
            FindUnreadStorage(state),
            FindUnsavedVolumes(state),
            .. state.Stacks.Select(stack => FindPendingRestore(state, stack)),
            .. state.GetAll<BackupRepository>().Select(repository => FindDamage(state, repository)),
        ];
        var held = state
            .GetAll<VolumeBackup>()
            .Where(backup => backup.PrecedesShrink)
            .ToLookup(backup => backup.GetPlanId());
        foreach (var service in state.Services.Where(service => !service.IsRemoved))
        {
            conditions.Add(FindFailedBackup(state, service));
            conditions.Add(FindFailedDrill(state, service) ?? FindOverdueDrill(state, service, now));
            var id = GetPlanId(service);
            conditions.Add(FindShrink(state, service, held[id].Concat(held[id.ToOtherPolicy()])));
            conditions.Add(FindOldStandby(state, service, now) ?? FindEmptyStandby(state, service, now));
        }

        return conditions.OfType<Condition>();
    }

    private static Condition? FindFailedBackup(Snapshot state, Service? service)
    {
        if (FindFailureOfEitherPolicy(state, GetPlanId(service)) is not { } backup)
            return null;
        return Create(
            service,
            ConditionType.BackupFailed,
            ConditionReason.Failed,
            backup.LastSuccessAt is { } at
                ? $"The last backup failed. The last good one was made at {at:u}."
                : "The last backup failed, and there is no good one.",
            "See why: gantry events --filter type=backup.failed",
            backup.BackupTime
        );
    }

    // A restore begins another lineage, and so ends the condition.
    private static Condition? FindShrink(Snapshot state, Service service, IEnumerable<VolumeBackup> held) =>
        held.Where(backup => !backup.Snapshots.Any(snapshot => state.IsOtherLineage(backup, snapshot)))
            .MinBy(backup => backup.CreatedAt)
            is { } last
            ? Create(
                service,
                ConditionType.BackupShrunk,
                ConditionReason.SizeFell,
                $"Its data has lost more than half of its size after backup {last.Id}, from {last.CreatedAt:u}. That backup is kept.",
                $"If data is missing, run 'gantry backup restore {last.Id}'. Otherwise: gantry backup accept-shrink {last.Id}",
                last.CreatedAt
            )
            : null;

    private static Condition? FindFailedDrill(Snapshot state, Service? service)
    {
        if (FindFailureOfEitherPolicy(state, GetPlanId(service).ToDrill()) is not { } drill)
            return null;
        return Create(
            service,
            ConditionType.DrillFailed,
            ConditionReason.Failed,
            "The last test restore of its backup failed.",
            $"See why with 'gantry events --filter type=backup.drill_failed'. Correct that, make a new backup, and run: gantry backup verify {drill.GetPlanId().ToBackup()}",
            drill.BackupTime
        );
    }

    private static Condition? FindUnreadStorage(Snapshot state) =>
        state.Settings.Restore is { StorageProblem: { } problem } restore
            ? new Condition(
                Condition.OfCluster,
                "restore",
                ConditionType.BackupFailed,
                ConditionReason.Unreachable,
                $"Not all images and backups could be read since the restore. {problem}",
                "If the storage or its access key has changed, run: gantry backup configure --s3 URL"
            )
            {
                Since = restore.StartedAt,
            }
            : null;

    // A cluster from before the nightly default keeps its behaviour until someone chooses.
    private static Condition? FindUnsavedVolumes(Snapshot state)
    {
        if (
            state.FindByName<BackupSettings>(BackupSettings.Name)
            is { IsNightlyByDefault: true }
                or { VolumeSchedule: not null }
        )
            return null;
        var unsaved = state
            .Services.Where(service =>
                service is { IsRemoved: false, OneOffOf: null, FileSpec.Backup: null }
                && !state.IsPreview(service.Stack)
            )
            .SelectMany(MountCoverage.GetWritten)
            .Except(MountCoverage.GetScheduled(state.Services))
            .Where(name => state.FindVolume(name)?.Spec.IsPersistent != false)
            .Order(StringComparer.Ordinal)
            .ToList();
        if (unsaved is [])
            return null;
        return Create(
            service: null,
            ConditionType.BackupsOff,
            ConditionReason.NotDeclared,
            $"No schedule backs up {ProjectPath.FormatList(unsaved)}.",
            "Run 'gantry backup configure --volumes @daily', or '--volumes off' to keep it so.",
            since: null
        );
    }

    private static Condition? FindPendingRestore(Snapshot state, Stack stack)
    {
        if (stack.PendingRestore is not { } pending)
            return null;
        return new Condition(
            Condition.OfStack,
            stack.Name,
            ConditionType.DataNotRestored,
            pending.Problem is null ? ConditionReason.Restored : ConditionReason.Failed,
            pending.Problem ?? "Its data is being restored.",
            pending.Fix ?? "See the progress: gantry operation ls"
        )
        {
            Stack = stack.Name,
            Since = state.Settings.Restore?.ConfirmedAt,
        };
    }

    private static Condition? FindDamage(Snapshot state, BackupRepository repository)
    {
        if (FindFailure(state, BackupPlanId.ForMaintenance(repository.Name)) is not { } check)
            return null;
        return new Condition(
            Condition.OfCluster,
            repository.Stack,
            ConditionType.BackupFailed,
            ConditionReason.StoreProblem,
            $"The check of the repository {repository.Location} failed, so its backups may be damaged.",
            $"{(repository.IsDamaged ? DamageFix : "")} See why: gantry events --filter type=backup.check_failed".TrimStart()
        )
        {
            Since = check.BackupTime,
        };
    }

    private static Condition? FindOverdueDrill(Snapshot state, Service service, DateTimeOffset now)
    {
        if (service.FileSpec.Backup is not { Verify: { } drill } policy || service.WantedReplicas == 0)
            return null;
        var status = state.FindBackupStatus(GetPlanId(service).ToDrill());
        if (status is { IsRunning: true })
            return null;
        var schedule = CronSchedule.TryParse(drill.Schedule, policy.TimeZone);
        var deadline = schedule?.GetNextOccurrence(status?.LastSuccessAt ?? service.UpdatedAt) + MaxDrillDelay;
        var isOverdue = deadline < now;
        if (!isOverdue)
            return null;
        return Create(
            service,
            ConditionType.DrillFailed,
            ConditionReason.Overdue,
            "The test restore of its backup is overdue.",
            $"Check with 'gantry backup ls' that it has a backup, and run: gantry backup verify {service.FullName}",
            deadline
        );
    }

    private static Condition? FindOldStandby(Snapshot state, Service service, DateTimeOffset now)
    {
        if (service.FileSpec.Standby is not { } policy)
            return null;
        var maxAge = 2 * policy.Interval + MaxSyncDuration;
        var hasFailed = FindFailure(state, BackupPlanId.ForStandby(service.FullName)) is not null;
        var isFirstSyncLate = hasFailed || service.UpdatedAt + MaxSyncDuration < now;
        foreach (var volume in state.GetUses(service).Select(use => use.Volume).Where(volume => volume.Homes.Count > 0))
        {
            var syncedAt = DataInventory.Read(state).FindStandbyTime(volume.Name);
            var isBehind = syncedAt is null ? isFirstSyncLate : syncedAt + maxAge < now;
            if (!isBehind)
                continue;
            return Create(
                service,
                ConditionType.StandbyBehind,
                hasFailed ? ConditionReason.Failed : ConditionReason.Overdue,
                syncedAt is null
                    ? $"Volume {volume.Name} has no standby copy."
                    : $"The standby copy of volume {volume.Name} is from {syncedAt:u}. A failover would lose all later writes.",
                hasFailed
                    ? "See why: gantry events --filter type=volume.standby_failed"
                    : "See whether a sync is running: gantry operation ls",
                syncedAt + maxAge
            );
        }

        return null;
    }

    // A deploy refuses this, but earlier versions did not, and only nodes know whether an external volume is local.
    private static Condition? FindEmptyStandby(Snapshot state, Service service, DateTimeOffset now) =>
        service is { FileSpec.Standby: not null, OneOffOf: null, WantedReplicas: > 0 }
        && service.UpdatedAt + MaxSyncDuration < now
        && !state.GetUses(service).Any()
            ? Create(
                service,
                ConditionType.StandbyBehind,
                ConditionReason.Failed,
                "It has no standby copy, because it has no local volume.",
                "Keep its data in a volume, or remove x-gantry.standby.",
                service.UpdatedAt
            )
            : null;

    private static BackupStatus? FindFailureOfEitherPolicy(Snapshot state, BackupPlanId id) =>
        FindFailure(state, id) ?? FindFailure(state, id.ToOtherPolicy());

    private static BackupStatus? FindFailure(Snapshot state, BackupPlanId id)
    {
        var status = state.FindBackupStatus(id);
        return status?.Problem is null ? null : status;
    }

    private static BackupPlanId GetPlanId(Service? service) =>
        service is null ? BackupPlanId.Cluster : BackupPlanId.ForService(service.FullName);

    private static Condition Create(
        Service? service,
        string type,
        string reason,
        string message,
        string fix,
        DateTimeOffset? since
    ) =>
        new(
            service is null ? Condition.OfCluster : Condition.OfService,
            GetPlanId(service).Target,
            type,
            reason,
            message,
            fix
        )
        {
            Stack = service?.Stack,
            Since = since,
        };
}
