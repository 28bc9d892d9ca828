using Gantry.Model.Backups;
using Gantry.Model.Jobs;
using Gantry.Model.NodeOperations;
using Gantry.Model.Services;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.Backups;

/// <summary>Decides when a backup runs next, or some other recurring work: a drill, a check, a sync. Pure.</summary>
/// <param name="Schedule">A cron expression, or <see cref="BackupSettings.Off"/>.</param>
/// <param name="Since">The first run is due at the first scheduled time after this.</param>
internal sealed record BackupPlan(BackupStatus Status, string Schedule, DateTimeOffset Since)
{
    /// <summary>A nightly backup must not wait a day after a failure, nor pause its database every few minutes.</summary>
    private static readonly TimeSpan RetryDelay = TimeSpan.FromHours(1);

    /// <summary>A new stack has settled by then, and has its first data.</summary>
    private static readonly TimeSpan FirstBackupDelay = TimeSpan.FromHours(1);

    private static readonly TimeSpan MaxTimeout = TimeSpan.FromDays(30);

    /// <summary>Null unless it is about a service.</summary>
    public Service? Service { get; init; }

    /// <summary>The service's own policy, or the default one.</summary>
    public VolumeBackupPolicy? Policy { get; init; }

    /// <summary>The stack whose repository it uses; null if it uses none.</summary>
    public string? Stack { get; init; }

    /// <summary>If set, it replaces the schedule: the time from the end of one run to the next.</summary>
    public TimeSpan? Interval { get; init; }

    /// <summary>The limit for one run.</summary>
    public TimeSpan Timeout
    {
        get;
        init => field = value < MaxTimeout ? value : MaxTimeout;
    } = VolumeBackupPolicy.DefaultTimeout;

    /// <summary>When it runs once ahead of its schedule; null if it does not.</summary>
    public DateTimeOffset? EarlyRunAt { get; init; }

    /// <summary>It fails rather than pause the containers for an upload.</summary>
    public bool AvoidsLongPause { get; init; }

    /// <summary>It runs only on request for now.</summary>
    public bool IsSuspended { get; init; }

    /// <summary>The current <see cref="BackupStatus.KeyState"/>; null if it does not matter.</summary>
    public string? KeyState { get; init; }

    /// <summary>Whether the earlier backups lack the current CA or passphrase, so that a new one is due.</summary>
    public bool HaveKeysChanged { get; init; }

    /// <summary>When its volumes were last restored, once they can be copied again. A run follows each restore at once.</summary>
    public DateTimeOffset? RestoredAt { get; init; }

    public BackupPlanId Id => Status.GetPlanId();

    /// <summary>What users call it.</summary>
    public string Name => Status.Name;

    /// <summary>The <see cref="NodeOperation.Subject"/> of its runs.</summary>
    public string Subject => Id.ToSubject();

    /// <summary>Whether it is running, or has been requested.</summary>
    public bool IsInProgress => Status.IsRunning || IsRequested;

    private bool FollowsRestore => RestoredAt is not null && RestoredAt != Status.SeenRestoreAt;

    private bool IsRequested => Status.Requests > Status.StartedRequests;

    /// <summary>Returns the plans that make backups.</summary>
    public static IEnumerable<BackupPlan> FindAll(Snapshot state) =>
        FindForServices(state).Prepend(CreateForCluster(state));

    public static BackupPlan CreateForCluster(Snapshot state)
    {
        var createdAt = state.Settings.CreatedAt;

        // Not at the full hour, when scheduled jobs keep the machines busy.
        var schedule = state.GetBackupSettings().Schedule ?? $"{createdAt.UtcDateTime.Minute} * * * *";
        return new BackupPlan(state.GetBackupStatus(BackupPlanId.Cluster), schedule, createdAt)
        {
            Stack = BackupRepository.Registry,
            IsSuspended = state.Settings.IsPausedCopy,
        };
    }

    /// <param name="includesUnused">Also returns those of the default policy while it is off, which a user can request.</param>
    public static IEnumerable<BackupPlan> FindForServices(Snapshot state, bool includesUnused = false)
    {
        var schedule = state.GetBackupSettings().GetVolumeSchedule();
        var services = state
            .Services.Where(s => s is { IsRemoved: false, OneOffOf: null } && !state.IsPreview(s.Stack))
            .Where(s =>
                s.FileSpec.Backup is not null
                || s.GetVolumes(s.FileSpec.Container).Any()
                || MountCoverage.GetSavedFolders(s).Any()
            )
            .OrderBy(s => s.FullName, StringComparer.Ordinal)
            .ToList();
        var plans = new List<BackupPlan>();
        foreach (var service in services)
        {
            if (service.FileSpec.Backup is not { } policy)
                continue;
            var id = BackupPlanId.ForService(service.FullName);
            plans.Add(Create(state, id, service, policy, schedule ?? VolumeBackupPolicy.DefaultSchedule));
        }

        foreach (var (service, policy) in DefaultBackupPolicy.Assign(state, services))
        {
            var hasOwnPolicy = service.FileSpec.Backup is not null;
            var id = BackupPlanId.ForService(service.FullName) with { IsRemainder = hasOwnPolicy };
            var plan = CreateDefault(state, id, service, policy);
            if (includesUnused || plan.Schedule != BackupSettings.Off || plan.Status.IsOnDemand)
                plans.Add(plan);
        }

        return plans.OrderBy(plan => plan.Name, StringComparer.Ordinal);
    }

    /// <returns>A time in the past if a run was missed; null if none is planned.</returns>
    public DateTimeOffset? GetDueTime(DateTimeOffset now)
    {
        if (IsRequested)
            return now;
        if (IsSuspended || Schedule == BackupSettings.Off)
            return null;

        // An attempt in the future was made while the clock was wrong.
        var last = Status.LastAttemptAt ?? Since;
        if (HaveKeysChanged || FollowsRestore || last > now + (Interval < RetryDelay ? Interval : RetryDelay))
            return now;
        var next = ((DateTimeOffset?[])[GetNextOccurrence(last), EarlyRunAt]).Min();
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
        && !FollowsRestore
        && failed <= now
        && now < GetNextOccurrence(failed)
            ? failed
            : now;

    private static BackupPlan CreateDefault(Snapshot state, BackupPlanId id, Service service, VolumeBackupPolicy policy)
    {
        var (settings, status) = (state.GetBackupSettings(), state.GetBackupStatus(id));
        if (!settings.UsesDefault())
            return Create(state, id, service, policy, settings.GetVolumeSchedule() ?? BackupSettings.Off);

        var nightly = DefaultBackupPolicy.SelectNightly(state, service, policy.Volumes!);
        var isRequested = status is { IsRunning: true, WasRequested: true };
        if (nightly.Count > 0 && !isRequested && status.Requests == status.StartedRequests)
            policy = policy with { Volumes = nightly };
        var isUnasked = !isRequested || status.PrecedesUpgrade;
        if (isUnasked)
            policy = policy with { MaxPause = policy.MaxPause ?? VolumeBackupPolicy.ShortMaxPause };
        var schedule = nightly.Count > 0 ? BackupSettings.Nightly : BackupSettings.Off;
        return Create(state, id, service, policy, schedule) with
        {
            AvoidsLongPause = isUnasked,
            EarlyRunAt = FindEarlyRun(state, status, service),
        };
    }

    private static BackupPlan Create(
        Snapshot state,
        BackupPlanId id,
        Service service,
        VolumeBackupPolicy policy,
        string defaultSchedule
    ) =>
        new(state.GetBackupStatus(id), policy.Schedule ?? defaultSchedule, service.UpdatedAt)
        {
            Service = service,
            Policy = policy,
            Stack = service.Stack,
            RestoredAt = FindRestoreTime(state, service, policy),
            Timeout = policy.Timeout ?? VolumeBackupPolicy.DefaultTimeout,
            IsSuspended =
                state.Settings.IsPausedCopy
                || IsInTransition(state, service)
                || (
                    VolumeBackupSource.IsIdle(service)
                        ? !NeedsBackupWhileIdle(state, state.GetBackupStatus(id), service, policy)
                        : service.FileSpec.Mode.IsJob && !state.GetUses(service).Any(use => use.Volume.Homes.Count > 0)
                ),
        };

    // A service follows the start of its stack a moment later, and is then neither stopped nor ready.
    private static bool IsInTransition(Snapshot state, Service service) =>
        state.FindStack(service.Stack) is { } stack
        && (stack.PendingRestore is not null || (service.IsStopped && !stack.Stops(service.Name)));

    // The first night may be a day away, and a new bucket would be empty until then.
    private static DateTimeOffset? FindEarlyRun(Snapshot state, BackupStatus status, Service service)
    {
        if (status.LastAttemptAt is not { } last)
            return state.FindStack(service.Stack)?.UpdatedAt + FirstBackupDelay;
        var isElsewhere = status
            .Locations.Select(state.FindBackup)
            .Any(backup => backup is not null && !IsInCurrentStorage(state, backup));
        return isElsewhere && status.Problem is null ? last : null;
    }

    private static DateTimeOffset? FindRestoreTime(Snapshot state, Service service, VolumeBackupPolicy policy)
    {
        var volumes = state.GetUses(service).Select(use => use.Volume).ToList();
        if (volumes.Max(volume => volume.Restore?.At) is not { } restoredAt)
            return null;

        // A user who goes on to restore another file or volume from the newest backup must not get its present state.
        var copies = volumes.SelectMany(volume => DataInventory.Read(state).ListCopies(volume.Name));
        if (copies.Any(copy => copy is { Backup: not null, ProtectsCurrentData: true }))
            return null;

        // The task on the replaced data may not have stopped yet.
        var sources = VolumeBackupSource.FindAll(state, service, policy);
        var homes = volumes.SelectMany(volume => volume.Homes).ToList();
        var isReady =
            homes.TrueForAll(home => home.State == VolumeHomeState.Confirmed)
            && sources.TrueForAll(source => homes.Exists(home => home.Node == source.Node));
        return isReady ? restoredAt : null;
    }

    // Once for each storage is enough unless others write to its volumes: equal backups would only displace those from before the stop.
    private static bool NeedsBackupWhileIdle(
        Snapshot state,
        BackupStatus status,
        Service service,
        VolumeBackupPolicy policy
    )
    {
        var sources = VolumeBackupSource.FindAll(state, service, policy).FindAll(source => source.Node is not null);
        if (sources is [] || state.GetTasks(service.Id).Any(task => task.HoldsResources))
            return false;
        var isSaved =
            status.LastSuccessAt >= service.UpdatedAt
            && status
                .Locations.Select(state.FindBackup)
                .All(backup => backup is null || IsInCurrentStorage(state, backup));
        return !isSaved
            || sources
                .SelectMany(source => state.FindUses(source.Volume))
                .Any(use => !VolumeBackupSource.IsIdle(use.Service));
    }

    private static bool IsInCurrentStorage(Snapshot state, VolumeBackup backup)
    {
        var (used, current) = (state.GetRepository(backup).S3, state.GetBackupSettings().S3);
        return (used?.Endpoint, used?.Url) == (current?.Endpoint, current?.Url)
            && !state.IsOnRemovedNode(backup.Repository);
    }

    private DateTimeOffset? GetNextOccurrence(DateTimeOffset after) =>
        after + Interval ?? CronSchedule.TryParse(Schedule, Policy?.TimeZone)?.GetNextOccurrence(after);
}
