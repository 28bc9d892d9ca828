namespace Gantry.Model.Api;

/// <summary>How the nodes differ from the backup that the cluster is being restored from.</summary>
/// <param name="IsConfirmed">If true, the restore only waits for the unknown containers to stop.</param>
/// <param name="SilentNodes">The nodes that have not reported what they run.</param>
/// <param name="Differences">One sentence for each difference, with what a confirmation does about it.</param>
public sealed record RestoreItem(
    DateTimeOffset BackupCreatedAt,
    bool IsConfirmed,
    IReadOnlyList<string> SilentNodes,
    IReadOnlyList<string> Differences
)
{
    /// <summary>The data directory was replaced by an earlier copy, such as a snapshot of its disk.</summary>
    public bool IsSetBack { get; init; }

    /// <summary>Whether the manager has yet to get the images and the list of backups from S3.</summary>
    public bool IsReadingStorage { get; init; }

    /// <summary>Whether a confirmation removes containers, because they are not in the backup.</summary>
    public bool RemovesContainers { get; init; }
}
