using System.Text.Json.Serialization;

namespace Gantry.Model.Volumes;

/// <summary>
/// The metadata of a node's copy of a local volume. The node stores it with the volume, and reports it.
/// </summary>
/// <param name="Generation">See <see cref="VolumeHome.Generation"/>; 0 if the copy never was a home.</param>
public sealed record VolumeCopy(string Name, long Generation, VolumeCopyState State)
{
    /// <inheritdoc cref="VolumeHome.Slots"/>
    public IReadOnlyList<string> Slots
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>
    /// Which data it is; null if that is unknown. Unlike a generation, it is never used again for other data. See
    /// decision 0069.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Lineage { get; init; }

    /// <summary>Null unless it is stale or was set aside, and has been measured.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public KeptCopy? Kept { get; init; }

    /// <summary>Its data came from a backup, an archive or a kept copy.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsRestored { get; init; }

    /// <summary>The copy was restored from a backup, and no task has used it since.</summary>
    public bool IsUnusedRestore { get; init; }

    /// <summary>It is a kept copy with only the file or folder that a restore or a deploy has replaced.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsPartial { get; init; }

    /// <summary>For an <see cref="Services.AnonymousVolume"/>: the full name of its service. Otherwise null.</summary>
    public string? Service { get; init; }

    /// <summary>For an <see cref="Services.AnonymousVolume"/>: its path in the container. Otherwise null.</summary>
    public string? Path { get; init; }
}
