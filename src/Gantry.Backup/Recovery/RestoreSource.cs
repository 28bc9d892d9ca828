using Gantry.Backup.Archive;
using Gantry.Model.Backups;

namespace Gantry.Backup.Recovery;

/// <summary>A cluster backup to restore, and where it was found.</summary>
public sealed record RestoreSource(ClusterArchive Archive)
{
    /// <summary>Equal for repeats of one command, which restore only once.</summary>
    public string Identity { get; init; } = Archive.Checksum;

    /// <summary>The prefix with all backups of the cluster, and its access key. Null unless it is a scheduled backup in S3.</summary>
    public (S3Address Address, S3Credentials Credentials)? Storage { get; init; }

    /// <summary>Whether it becomes another cluster, beside the one that made it.</summary>
    public bool IsCopy { get; private init; }

    /// <inheritdoc cref="Model.Settings.ClusterRestore.RecoversData"/>
    public bool RecoversData { get; init; }

    public RestoreSource AsCopy() => this with { IsCopy = true, Identity = $"copy-{Identity}" };
}
