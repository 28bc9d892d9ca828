using Gantry.Model.Volumes;

namespace Gantry.Model.Backups;

/// <summary>A complete backup of the volumes of one task. The store has a copy of what its repository says about it.</summary>
/// <param name="Repository">The <see cref="BackupRepository.Name"/>.</param>
/// <param name="Service">The <see cref="BackupStatus.Name"/>: usually the full name of a service.</param>
/// <param name="CreatedAt">When it began. It has everything that was written before.</param>
/// <param name="Node">The name of the node that had the data.</param>
public sealed record VolumeBackup(
    string Id,
    string Repository,
    string Stack,
    string Service,
    DateTimeOffset CreatedAt,
    string Node,
    IReadOnlyList<BackupSnapshot> Snapshots
)
{
    /// <summary>The image that wrote the data.</summary>
    public string? Image { get; init; }

    /// <summary>The hostname that Gantry gave the replica that wrote the data. Null if it gave none.</summary>
    public string? Hostname { get; init; }

    /// <summary>The revision of the service.</summary>
    public int Revision { get; init; }

    /// <summary>Other nodes had data of their own in volumes of the same names.</summary>
    public bool IsPerNode { get; init; }

    /// <summary>Its volumes show the same moment as those of the stack's other backups with this time. False: it was saved separately.</summary>
    public bool IsOfStackMoment { get; init; }

    /// <summary>Null if it was never drilled.</summary>
    public DrillResult? Drill { get; init; }

    /// <summary>
    /// The lineage of each volume that it was made from, by name. Shared volumes have none. Null if an earlier version of
    /// Gantry made it. See decision 0069.
    /// </summary>
    public IReadOnlyDictionary<string, string>? Lineages { get; init; }

    /// <summary>It never expires, and does not count towards the retention.</summary>
    public bool IsPinned { get; init; }

    /// <summary>The next backup was much smaller. This one stays until an operator accepts that.</summary>
    public bool PrecedesShrink { get; init; }

    /// <summary>A release made it before it gave the service another image.</summary>
    public bool PrecedesUpgrade { get; init; }

    /// <summary>The retention under which it was made; null if that is unknown.</summary>
    public RetentionTerm? Term { get; init; }

    /// <summary>Tells apart the backups of equally named volumes; empty if there is only one of each.</summary>
    public string CopyName => IsPerNode ? Node : "";

    /// <summary>Whether a volume is known to have had other data in the other backup.</summary>
    public bool HasOtherLineage(VolumeBackup other) =>
        Lineages?.Any(own => other.Lineages?.GetValueOrDefault(own.Key) is { } lineage && lineage != own.Value) is true;

    /// <summary>Returns until when it is kept, whatever its retention says; null unless it precedes an upgrade.</summary>
    public DateTimeOffset? GetUpgradeHold() => PrecedesUpgrade ? CreatedAt.AddDays(7) : null;

    public BackupPlanId GetPlanId() => BackupPlanId.Parse(Service);

    public DataVersion GetVersion() =>
        new(
            Lineages is null ? null : SnapshotTag.FormatLineages(Lineages),
            CreatedAt,
            IsHeld: IsPinned || PrecedesShrink
        );

    /// <summary>Whether the own or the default policy of the service with this full name has made it.</summary>
    public bool BelongsTo(string service) => GetPlanId().Target == service;

    /// <summary>Whether the other one is an earlier or later backup of the same volumes, of whichever lineage.</summary>
    public bool HasSameVolumes(VolumeBackup other) =>
        (Service, CopyName) == (other.Service, other.CopyName)
        && Snapshots.Select(s => s.Volume).ToHashSet().SetEquals(other.Snapshots.Select(s => s.Volume));
}

/// <summary>One volume of a <see cref="VolumeBackup"/>, or the output of its dump command.</summary>
/// <param name="Id">restic's ID of the snapshot.</param>
/// <param name="AddedBytes">What the storage did not have before, after compression.</param>
public sealed record BackupSnapshot(string Volume, string Id, long Files, long Bytes, long AddedBytes)
{
    /// <summary>The only file in the snapshot of a dump.</summary>
    public const string DumpFile = "dump";

    /// <summary>The volume is then the name of the task, followed by <c>.dump</c>.</summary>
    public bool IsDump { get; init; }
}

/// <summary>How a test restore of a backup has ended.</summary>
/// <param name="Duration">From the start of the restore to the end of the check.</param>
/// <param name="Problem">Null if it has passed.</param>
public sealed record DrillResult(DateTimeOffset At, TimeSpan Duration, string? Problem = null);
