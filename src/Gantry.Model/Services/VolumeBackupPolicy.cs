namespace Gantry.Model.Services;

/// <summary>When and how the volumes of a service are backed up: <c>x-gantry.backup</c>.</summary>
/// <param name="Schedule">Five fields as in crontab, or a macro such as <c>@daily</c>.</param>
/// <param name="TimeZone">IANA name; null for UTC.</param>
/// <param name="Keep">How many backups of each volume are kept.</param>
public sealed record VolumeBackupPolicy(
    string Schedule,
    string? TimeZone = null,
    int Keep = VolumeBackupPolicy.DefaultKeep
)
{
    public const int DefaultKeep = 7;

    public static readonly TimeSpan DefaultTimeout = TimeSpan.FromHours(4);
    public static readonly TimeSpan DefaultMaxPause = TimeSpan.FromMinutes(5);
    public static readonly TimeSpan LongestMaxPause = TimeSpan.FromDays(1);

    /// <summary>Runs in the container before its volumes are read, and must succeed. Null: nothing runs.</summary>
    public IReadOnlyList<string>? Command { get; init; }

    /// <summary>The full names or name templates of the volumes. Null: all volumes of the service.</summary>
    public IReadOnlyList<string>? Volumes { get; init; }

    /// <summary>Pauses the containers that use the volumes, so that the backup shows one moment.</summary>
    public bool Pause { get; init; }

    /// <summary>A longer pause is ended, and fails the backup. Null: <see cref="DefaultMaxPause"/>.</summary>
    public TimeSpan? MaxPause { get; init; }

    /// <summary>The limit for one backup, including the command. Null: <see cref="DefaultTimeout"/>.</summary>
    public TimeSpan? Timeout { get; init; }
}
