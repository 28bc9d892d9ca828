using Gantry.Model.Json;

namespace Gantry.Model.Services;

/// <summary>When and how the volumes of a service are backed up: <c>x-gantry.backup</c>.</summary>
/// <param name="Schedule">Five fields as in crontab, a macro such as <c>@daily</c>, or <c>off</c>. Null: that of the default policy, or else daily.</param>
/// <param name="TimeZone">IANA name; null for UTC.</param>
/// <param name="Keep">How many of the newest backups of each volume are kept.</param>
public sealed record VolumeBackupPolicy(
    string? Schedule = null,
    string? TimeZone = null,
    int Keep = VolumeBackupPolicy.DefaultKeep
)
{
    public const int DefaultKeep = 7;
    public const string DefaultSchedule = "@daily";

    public static readonly TimeSpan DefaultTimeout = TimeSpan.FromHours(4);
    public static readonly TimeSpan DefaultMaxPause = TimeSpan.FromMinutes(5);

    /// <summary>The limit for a backup that nobody has asked for.</summary>
    public static readonly TimeSpan ShortMaxPause = TimeSpan.FromSeconds(10);

    public static readonly TimeSpan LongestMaxPause = TimeSpan.FromDays(1);

    /// <summary>The policy of a service that has none. A service's own policy changes only what it names.</summary>
    public static readonly VolumeBackupPolicy Default = new() { KeepDaily = 7, KeepWeekly = 4 };

    /// <summary>Also keeps the last backup of each of this many hours that have one.</summary>
    public int KeepHourly { get; init; }

    public int KeepDaily { get; init; }

    public int KeepWeekly { get; init; }

    public int KeepMonthly { get; init; }

    /// <summary>Runs in the container, and its standard output is saved. Null: nothing runs.</summary>
    [Masked(MaskRule.UnlessLiteral)]
    public IReadOnlyList<string>? Dump { get; init; }

    /// <summary>Null: its backups are drilled only on request.</summary>
    public DrillPolicy? Verify { get; init; }

    /// <summary>Runs in the container before its volumes are read, and must succeed. Null: nothing runs.</summary>
    [Masked(MaskRule.UnlessLiteral)]
    public IReadOnlyList<string>? Command { get; init; }

    /// <summary>The full names or name templates of the volumes. Null: all of the service, or none if it has a dump.</summary>
    public IReadOnlyList<string>? Volumes { get; init; }

    /// <summary>Pauses the containers that use the volumes, so that the backup shows one moment. Null: true, unless only a dump is saved.</summary>
    public bool? Pause { get; init; }

    /// <summary>A longer pause is ended, and fails the backup. Null: <see cref="DefaultMaxPause"/>.</summary>
    public TimeSpan? MaxPause { get; init; }

    /// <summary>The limit for one backup, including the command. Null: <see cref="DefaultTimeout"/>.</summary>
    public TimeSpan? Timeout { get; init; }

    public bool NeedsPause() => Pause ?? (Dump is null || Volumes is not null);
}
