using Gantry.Manager.Orchestration.Volumes;
using Gantry.Manager.State;
using Gantry.Model.Backups;
using Gantry.Model.Conditions;
using Gantry.Model.Jobs;
using Gantry.Model.Services;

namespace Gantry.Manager.Orchestration.Planning.Conditions;

/// <summary>Derives what is wrong with backups, drills and standby copies. Pure.</summary>
internal static class BackupConditions
{
    /// <summary>Drills run one at a time.</summary>
    private static readonly TimeSpan MaxDrillDelay = TimeSpan.FromHours(6);

    private static readonly TimeSpan MaxSyncDuration = TimeSpan.FromMinutes(2);

    public static IEnumerable<Condition> Derive(Snapshot state, DateTimeOffset now)
    {
        var services = state.Services.Where(service => !service.IsRemoved).ToList();
        return new[]
        {
            DeriveForPlan(state, BackupStatus.Cluster, service: null),
            state.GetAll<BackupRepository>().Select(repository => FindDamage(state, repository)),
            services.SelectMany(service =>
                DeriveForPlan(state, service.FullName, service)
                    .Append(FindOverdueDrill(state, service, now))
                    .Append(FindOldStandby(state, service, now))
            ),
        }
            .SelectMany(conditions => conditions)
            .OfType<Condition>();
    }

    private static IEnumerable<Condition?> DeriveForPlan(Snapshot state, string name, Service? service)
    {
        if (state.FindByName<BackupStatus>(name) is { Problem: not null } backup)
            yield return Create(
                service,
                ConditionType.BackupFailed,
                ConditionReason.Failed,
                backup.LastSuccessAt is { } at
                    ? $"The last backup failed. The last good one was made at {at:u}."
                    : "The last backup failed, and there is no good one.",
                "See why: gantry events --filter type=backup.failed",
                backup.BackupTime
            );
        if (state.FindByName<BackupStatus>(BackupStatus.DrillPrefix + name) is { Problem: not null } drill)
            yield return Create(
                service,
                ConditionType.DrillFailed,
                ConditionReason.Failed,
                "The last test restore of its backup failed.",
                $"See why with 'gantry events --filter type=backup.drill_failed'. Correct that, make a new backup, and run: gantry backup verify {name}",
                drill.BackupTime
            );
    }

    private static Condition? FindDamage(Snapshot state, BackupRepository repository) =>
        state.FindByName<BackupStatus>(BackupStatus.MaintenancePrefix + repository.Name) is { Problem: not null } status
            ? new Condition(
                Condition.OfCluster,
                repository.Stack,
                ConditionType.BackupFailed,
                ConditionReason.StoreProblem,
                $"The check of the repository {repository.Location} failed, so its backups may be damaged.",
                "See why: gantry events --filter type=backup.check_failed"
            )
            {
                Since = status.BackupTime,
            }
            : null;

    private static Condition? FindOverdueDrill(Snapshot state, Service service, DateTimeOffset now)
    {
        if (service.FileSpec.Backup is not { Verify: { } drill } policy)
            return null;
        var status = state.FindByName<BackupStatus>(BackupStatus.DrillPrefix + service.FullName);
        var since =
            CronSchedule
                .TryParse(drill.Schedule, policy.TimeZone)
                ?.GetNextOccurrence(status?.LastSuccessAt ?? service.UpdatedAt) + MaxDrillDelay;
        return since < now && status is not ({ Problem: not null } or { IsRunning: true }) && service.WantedReplicas > 0
            ? Create(
                service,
                ConditionType.DrillFailed,
                ConditionReason.Overdue,
                "The test restore of its backup is overdue.",
                $"Check with 'gantry backup ls' that it has a backup, and run: gantry backup verify {service.FullName}",
                since
            )
            : null;
    }

    private static Condition? FindOldStandby(Snapshot state, Service service, DateTimeOffset now)
    {
        if (service.FileSpec.Standby is not { } policy)
            return null;
        var limit = 2 * policy.Interval + MaxSyncDuration;
        var problem = state.FindByName<BackupStatus>(BackupStatus.StandbyPrefix + service.FullName)?.Problem;
        var behind = state
            .GetUses(service)
            .Select(use => (use.Volume, SyncedAt: state.FindStandbyTime(use.Volume)))
            .Where(copy => copy.Volume.Homes.Count > 0)
            .FirstOrDefault(copy =>
                copy.SyncedAt is { } at
                    ? at + limit < now
                    : problem is not null || service.UpdatedAt + MaxSyncDuration < now
            );
        return behind.Volume is null
            ? null
            : Create(
                service,
                ConditionType.StandbyBehind,
                problem is null ? ConditionReason.Overdue : ConditionReason.Failed,
                behind.SyncedAt is { } syncedAt
                    ? $"The standby copy of volume {behind.Volume.Name} is from {syncedAt:u}. A failover would lose all later writes."
                    : $"Volume {behind.Volume.Name} has no standby copy.",
                problem is null
                    ? "See whether a sync is running: gantry operation ls"
                    : "See why: gantry events --filter type=volume.standby_failed",
                behind.SyncedAt + limit
            );
    }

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
            service?.FullName ?? BackupStatus.Cluster,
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
