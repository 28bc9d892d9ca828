using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Backups;
using Gantry.Model.Jobs;
using Gantry.Model.Services;

namespace Gantry.Manager.Features.Backups;

/// <summary>Decides when the cluster, or the volumes of one service, are backed up next. Pure.</summary>
/// <param name="Schedule">A cron expression, or <see cref="BackupSettings.Off"/>.</param>
/// <param name="Since">The first backup is due at the first scheduled time after this.</param>
internal sealed record BackupPlan(BackupStatus Status, string Schedule, int Keep, DateTimeOffset Since)
{
    /// <summary>A nightly backup must not wait a day after a failure, nor pause its database every few minutes.</summary>
    private static readonly TimeSpan RetryDelay = TimeSpan.FromHours(1);

    /// <summary>Null for the cluster.</summary>
    public Service? Service { get; init; }

    /// <summary>The current <see cref="BackupStatus.KeyState"/>; null if it does not matter.</summary>
    public string? KeyState { get; init; }

    /// <summary>Whether the earlier backups lack the current CA or passphrase, so that a new one is due.</summary>
    public bool HaveKeysChanged { get; init; }

    public string Name => Status.Name;

    private bool IsRequested => Status.Requests > Status.StartedRequests;

    private bool IsSuspended =>
        Schedule == BackupSettings.Off || Service is { IsStopped: true } or { Spec.Replicas: 0 };

    public static IEnumerable<BackupPlan> FindAll(Snapshot state) =>
        FindForServices(state).Prepend(CreateForCluster(state));

    public static BackupPlan CreateForCluster(Snapshot state)
    {
        var (settings, createdAt) = (state.GetBackupSettings(), state.Settings.CreatedAt);

        // Not at the full hour, when scheduled jobs keep the machines busy.
        var hourly = $"{createdAt.UtcDateTime.Minute} * * * *";
        return new BackupPlan(
            state.GetBackupStatus(BackupStatus.Cluster),
            settings.Schedule ?? hourly,
            settings.Keep,
            createdAt
        );
    }

    public static IEnumerable<BackupPlan> FindForServices(Snapshot state) =>
        from service in state
            .Services.Where(s => s is { IsRemoved: false, FileSpec.Backup: not null })
            .OrderBy(s => s.FullName, StringComparer.Ordinal)
        let policy = service.FileSpec.Backup!
        select new BackupPlan(state.GetBackupStatus(service.FullName), policy.Schedule, policy.Keep, service.UpdatedAt)
        {
            Service = service,
        };

    /// <returns>A time in the past if a backup was missed; null if none is planned.</returns>
    public DateTimeOffset? GetDueTime(DateTimeOffset now)
    {
        if (IsRequested)
            return now;
        if (IsSuspended)
            return null;

        // An attempt in the future was made while the clock was wrong.
        var last = Status.LastAttemptAt ?? Since;
        if (HaveKeysChanged || last > now + RetryDelay)
            return now;
        var next = GetNextOccurrence(last);
        return Status.Problem is not null && last + RetryDelay < next ? last + RetryDelay : next;
    }

    /// <summary>
    /// Returns when the backup that an attempt works on has begun. A retry completes the backup that failed: if it began
    /// a new one each hour, the parts that succeed would displace all their older backups.
    /// </summary>
    public DateTimeOffset GetBackupTime(DateTimeOffset now) =>
        Status is { Problem: not null, BackupTime: { } failed }
        && !IsRequested
        && !HaveKeysChanged
        && failed <= now
        && now < GetNextOccurrence(failed)
            ? failed
            : now;

    public BackupItem ToItem(DateTimeOffset now) =>
        new(Name, Schedule, Keep, Status.Locations)
        {
            LastSuccessAt = Status.LastSuccessAt,
            LastDownloadAt = Status.LastDownloadAt,
            NextAt = GetDueTime(now),
            IsInProgress = Status.IsRunning || IsRequested,
            Problem = Status.Problem,
        };

    private DateTimeOffset? GetNextOccurrence(DateTimeOffset after) =>
        CronSchedule.TryParse(Schedule, Service?.FileSpec.Backup?.TimeZone)?.GetNextOccurrence(after);
}
