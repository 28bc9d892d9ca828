using System.Text.Json.Serialization;
using Gantry.Model.Ids;

namespace Gantry.Model.Settings;

/// <summary>The last restore of the cluster from a backup. See decision 0040.</summary>
/// <param name="BackupChecksum">Identifies the backup.</param>
/// <param name="BackupCreatedAt">Changes after this time are not in the store.</param>
public sealed record ClusterRestore(string BackupChecksum, DateTimeOffset BackupCreatedAt)
{
    /// <summary>When the hold began; null if an earlier version began it.</summary>
    public DateTimeOffset? StartedAt { get; init; }

    /// <summary>Until this is set, workers get no assignments: they keep running what they have.</summary>
    public DateTimeOffset? ConfirmedAt { get; init; }

    /// <summary>Until this is set, the manager does not reconcile: no task is created, placed or stopped.</summary>
    public DateTimeOffset? CompletedAt { get; init; }

    /// <summary>The other managers at the time of the backup; null if there were none.</summary>
    public IReadOnlyList<NodeId>? FormerManagers { get; init; }

    /// <summary>
    /// The data directory was replaced by an earlier copy, without <c>--restore</c>. The checksum is then that of the previous
    /// restore, if any, and the time is that of the last change of a stack.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsSetBack { get; init; }

    /// <summary>Lost volumes are restored too, and their stacks wait for that. See decision 0096.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool RecoversData { get; init; }

    /// <summary>The manager has yet to get the images, the project files and the list of backups from S3.</summary>
    public bool IsReadingStorage { get; init; }

    /// <summary>Why the last attempt at that failed; null if it did not.</summary>
    public string? StorageProblem { get; init; }

    /// <summary>Whether the time is after the backup, and before the restore was confirmed.</summary>
    public bool HasUndone(DateTimeOffset time) => time > BackupCreatedAt && time < ConfirmedAt;
}
