using System.Text.Json.Serialization;

namespace Gantry.Model.Backups;

/// <summary>The stored results of some recurring work on backups.</summary>
/// <param name="Name">A <see cref="BackupPlanId"/> as text.</param>
public sealed record BackupStatus(string Name)
{
    /// <summary>No service has this full name, because it has no underscore.</summary>
    public const string Cluster = "cluster";

    /// <summary>A user has requested it while no policy covered its volumes.</summary>
    public bool IsOnDemand { get; init; }

    /// <summary>How many backups users have requested outside the schedule.</summary>
    public int Requests { get; init; }

    /// <summary>The value of <see cref="Requests"/> when the last attempt began.</summary>
    public int StartedRequests { get; init; }

    /// <summary>Whether the last attempt was requested, and not scheduled.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool WasRequested { get; init; }

    /// <summary>The value of <see cref="Requests"/> after the last request for a pinned backup.</summary>
    public int PinnedRequest { get; init; }

    /// <summary>Whether the backups of the last attempt are pinned.</summary>
    public bool PinsBackups { get; init; }

    /// <summary>The value of <see cref="Requests"/> after the last request from a release.</summary>
    public int UpgradeRequest { get; init; }

    /// <summary>Whether a release waits for the backups of the last attempt.</summary>
    public bool PrecedesUpgrade { get; init; }

    /// <summary>The value of <see cref="Requests"/> after the last request that was for its whole stack.</summary>
    public int StackRequest { get; init; }

    /// <summary>The time of the newest <see cref="Volumes.VolumeRestore"/> of its volumes when the last attempt began.</summary>
    public DateTimeOffset? SeenRestoreAt { get; init; }

    /// <summary>When a user last downloaded a backup of the cluster.</summary>
    public DateTimeOffset? LastDownloadAt { get; init; }

    /// <summary>When the last attempt ended, or began if it is running.</summary>
    public DateTimeOffset? LastAttemptAt { get; init; }

    /// <summary>When the last backup began; its files are not older. A retry keeps it.</summary>
    public DateTimeOffset? BackupTime { get; init; }

    public bool IsRunning { get; init; }

    /// <summary>Why the last finished attempt failed; null if it succeeded.</summary>
    public string? Problem { get; init; }

    /// <summary>The <see cref="BackupTime"/> of the last attempt that succeeded.</summary>
    public DateTimeOffset? LastSuccessAt { get; init; }

    /// <summary>What the backup of that attempt lacks; null if it lacks nothing.</summary>
    public string? Warning { get; init; }

    /// <summary>How long that attempt took.</summary>
    public TimeSpan? Duration { get; init; }

    /// <summary>The files, URLs or IDs of the backups that it made.</summary>
    public IReadOnlyList<string> Locations
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>
    /// The files in S3 that attempts to back up the cluster have written or begun, even if they then failed. Null before the first.
    /// </summary>
    public IReadOnlyList<string>? Uploads { get; init; }

    /// <summary>The CA and the protection of the keys at the last attempt. When they change, a backup is due.</summary>
    public string? KeyState { get; init; }

    public BackupPlanId GetPlanId() => BackupPlanId.Parse(Name);
}
