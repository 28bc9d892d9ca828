namespace Gantry.Model.Backups;

/// <summary>The keys of the <c>KEY=VALUE</c> tags of snapshots. A <see cref="VolumeBackup"/> is read from them.</summary>
public static class SnapshotTag
{
    public const string Backup = "backup";
    public const string Service = "service";
    public const string Node = "node";
    public const string Image = "image";
    public const string Revision = "revision";
    public const string PerNode = "per-node";

    /// <summary>Read from a volume that seemed idle. If its backup has a volume without this tag, it is a draft.</summary>
    public const string Idle = "idle";

    /// <summary><see cref="Volume"/>, <see cref="Dump"/> or <see cref="Draft"/>.</summary>
    public const string Kind = "kind";

    public const string Volume = "volume";
    public const string Dump = "dump";

    /// <summary>Made ahead of a pause, to keep that short. It is part of no backup.</summary>
    public const string Draft = "draft";
}
