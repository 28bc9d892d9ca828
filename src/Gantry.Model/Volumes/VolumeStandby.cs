using Gantry.Model.Ids;

namespace Gantry.Model.Volumes;

/// <summary>The standby copy of a volume. See decision 0062.</summary>
/// <param name="SyncedAt">It has everything that was written before this time.</param>
public sealed record VolumeStandby(NodeId Node, DateTimeOffset SyncedAt)
{
    /// <summary>Tells a standby copy from a user's volume of the same name. Its value is the name of the original.</summary>
    public const string Label = "dev.gantry.standby";

    /// <summary>Returns the name of the volume in which a node keeps it.</summary>
    public static string GetName(string volume) => $"{volume}.standby";
}

/// <summary>What a node stores with a standby copy. A sync is identified by its time.</summary>
/// <param name="SyncedAt">The sync that the files are from; null if they are no whole copy.</param>
/// <param name="Received">A later sync that is on the disk, and has not been applied; null if there is none.</param>
/// <param name="IsCommitted">That sync must be applied before the files are used.</param>
/// <param name="InstalledInode">The folder of the files, once they are being moved into the real volume.</param>
/// <param name="Digest">A checksum of the names, sizes and metadata of the files, as the sync has left them.</param>
/// <param name="Lineage">The <see cref="VolumeCopy.Lineage"/> of the data that it copies; null if that is unknown.</param>
/// <param name="Damaged">The blocks that differ from their checksums; null if there are none.</param>
public sealed record StandbyState(
    DateTimeOffset? SyncedAt = null,
    DateTimeOffset? Received = null,
    bool IsCommitted = false,
    ulong? InstalledInode = null,
    string? Digest = null,
    string? Lineage = null,
    IReadOnlyList<DamagedBlock>? Damaged = null
);
