using Gantry.Model.Backups;
using Gantry.Model.Nodes;
using Gantry.Model.Volumes;

namespace Gantry.Orchestration.Volumes;

/// <summary>One place that holds data of a service. See <see cref="DataInventory"/>.</summary>
/// <param name="Subject">The name of the volume whose data it is, or the path of a host folder.</param>
/// <param name="Name">Its name on its node, or the ID of its backup.</param>
internal sealed record DataCopy(DataCopyKind Kind, string Subject, string Name)
{
    /// <summary>Null for a backup or a dump.</summary>
    public Node? Node { get; init; }

    /// <summary>Null for a copy on a node.</summary>
    public VolumeBackup? Backup { get; init; }

    /// <summary>Null if it is unknown. See decision 0069.</summary>
    public string? Lineage { get; init; }

    /// <summary>Whether the current data is known not to come from it.</summary>
    public bool IsOtherLineage { get; init; }

    /// <summary>It has everything that was written before this time. Null if that is unknown, or it is the current data.</summary>
    public DateTimeOffset? At { get; init; }

    /// <summary>Null if it was not measured.</summary>
    public long? Bytes { get; init; }

    /// <summary>Whether it is known to have no files.</summary>
    public bool IsEmpty { get; init; }

    /// <summary>Why it cannot give the data back now, as a sentence; null if it can.</summary>
    public string? Problem { get; init; }

    /// <summary>It is in a repository whose check has failed. A restore may still succeed.</summary>
    public bool MayBeDamaged { get; init; }

    public bool IsUsable => Problem is null;

    /// <summary>Whether it is on a node under another name than its volume.</summary>
    public bool IsRenamed => Kind is DataCopyKind.Kept or DataCopyKind.Standby;

    /// <summary>Whether it would bring back the present data, up to its time.</summary>
    public bool ProtectsCurrentData => IsUsable && !MayBeDamaged && !IsOtherLineage;
}
