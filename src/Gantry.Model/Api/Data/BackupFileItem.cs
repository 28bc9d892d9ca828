using System.Text.Json.Serialization;
using Gantry.Model.Backups;

namespace Gantry.Model.Api;

/// <summary>A backup that is kept on a manager or in S3.</summary>
/// <param name="Name"><c>cluster</c>, or the full name of the service whose volumes it holds.</param>
/// <param name="Location">A file or a restic repository: a path on the manager, or an S3 URL.</param>
/// <param name="Bytes">The size of its content.</param>
public sealed record BackupFileItem(string Name, string Location, long Bytes, DateTimeOffset CreatedAt)
{
    /// <summary>Null if the backup is a file.</summary>
    public VolumeBackup? Backup { get; init; }

    /// <summary>Whether it is stored on the machine that had the data.</summary>
    public bool IsOnSameMachine { get; init; }

    /// <summary>Whether one of its volumes was restored, reset or created again since.</summary>
    public bool IsOtherLineage { get; init; }

    /// <summary>For a dump of PostgreSQL: a command that loads it into a new database. Otherwise null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? LoadCommand { get; init; }

    /// <summary>Returns why the retention does not apply to it, for display; empty if it does.</summary>
    public IEnumerable<string> DescribeHolds()
    {
        if (Backup is { IsPinned: true })
            yield return "pinned";
        if (Backup is { PrecedesShrink: true })
            yield return "last before shrinking";
        if (Backup?.GetUpgradeHold() is { } end)
            yield return $"before upgrade, until {end:yyyy-MM-dd}";
        if (Backup is { Lineages: null })
            yield return "unknown lineage";
        if (IsOtherLineage)
            yield return "other lineage";
    }
}
