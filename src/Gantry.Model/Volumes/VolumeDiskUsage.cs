using System.Text.Json.Serialization;

namespace Gantry.Model.Volumes;

/// <summary>The disk usage of a volume on a node, and whether it is in use there.</summary>
/// <param name="Bytes">Size of its files; -1 if it was not measured, or cannot be, as for some drivers.</param>
/// <param name="Containers">How many containers mount it, including stopped ones.</param>
public sealed record VolumeDiskUsage(string Name, long Bytes, int Containers)
{
    /// <summary>The node's name; set by the manager.</summary>
    public string? Node { get; init; }

    /// <summary>When one of its files was last modified; null if that was not measured.</summary>
    public DateTimeOffset? ModifiedAt { get; init; }

    /// <summary>For the volume of a relative bind mount, if it was compared with the project's files; otherwise null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ProjectVolumeStatus? Project { get; init; }

    /// <summary>Whether it has any entry besides <c>lost+found</c>; null if that is unknown.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? HasFiles { get; init; }

    /// <summary>The folders with the files of a database server, such as <c>/pgdata/</c>; null if they were not looked for.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? DatabaseFolders { get; init; }

    /// <summary>For a host path: it is a single file, with a SQLite database that keeps a write-ahead log.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasWriteAheadLog { get; init; }
}
