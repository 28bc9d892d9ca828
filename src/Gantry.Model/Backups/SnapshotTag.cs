namespace Gantry.Model.Backups;

/// <summary>The keys of the <c>KEY=VALUE</c> tags of snapshots. A <see cref="VolumeBackup"/> is read from them.</summary>
public static class SnapshotTag
{
    public const string Backup = "backup";
    public const string Service = "service";
    public const string Node = "node";
    public const string Image = "image";
    public const string Hostname = "hostname";
    public const string Revision = "revision";
    public const string PerNode = "per-node";

    /// <summary>See <see cref="FormatLineages"/>.</summary>
    public const string Lineages = "lineages";

    /// <summary>See <see cref="VolumeBackup.IsOfStackMoment"/>.</summary>
    public const string StackMoment = "stack-moment";

    /// <summary>See <see cref="VolumeBackup.PrecedesUpgrade"/>.</summary>
    public const string BeforeUpgrade = "before-upgrade";

    /// <summary>Read from a volume that seemed idle. If its backup has a volume without this tag, it is a draft.</summary>
    public const string Idle = "idle";

    /// <summary><see cref="Volume"/>, <see cref="Dump"/> or <see cref="Draft"/>.</summary>
    public const string Kind = "kind";

    public const string Volume = "volume";
    public const string Dump = "dump";

    /// <summary>Made ahead of a pause, to keep that short. It is part of no backup.</summary>
    public const string Draft = "draft";

    /// <summary>Returns, for example, <c>shop_data:9f2c+shop_log:41d0</c>. restic would split a tag at commas.</summary>
    public static string FormatLineages(IReadOnlyDictionary<string, string> lineages) =>
        string.Join('+', lineages.Select(pair => $"{pair.Key}:{pair.Value}").Order(StringComparer.Ordinal));

    /// <returns>Null for null.</returns>
    public static Dictionary<string, string>? ParseLineages(string? tag) =>
        tag
            ?.Split('+')
            .Select(pair => pair.Split(':'))
            .Where(pair => pair.Length == 2)
            .DistinctBy(pair => pair[0])
            .ToDictionary(pair => pair[0], pair => pair[1]);
}
