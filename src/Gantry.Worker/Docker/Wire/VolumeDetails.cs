using System.Diagnostics.CodeAnalysis;

namespace Gantry.Worker.Docker.Wire;

/// <summary>The result of inspecting a volume.</summary>
internal sealed record VolumeDetails
{
    public required string Name { get; init; }

    public required string Driver { get; init; }

    public string? Mountpoint { get; init; }

    public DateTimeOffset? CreatedAt { get; init; }

    public string? Scope { get; init; }

    [AllowNull]
    public IReadOnlyDictionary<string, string> Options
    {
        get;
        init => field = value ?? new Dictionary<string, string>();
    } = new Dictionary<string, string>();

    [AllowNull]
    public IReadOnlyDictionary<string, string> Labels
    {
        get;
        init => field = value ?? new Dictionary<string, string>();
    } = new Dictionary<string, string>();
}

/// <summary>The engine's list of volumes.</summary>
internal sealed record VolumeList(IReadOnlyList<VolumeDetails>? Volumes);

/// <summary>The volume section of the engine's disk usage report.</summary>
internal sealed record EngineDiskUsage(IReadOnlyList<MeasuredVolume>? Volumes);

/// <summary>A volume in the engine's disk usage report.</summary>
internal sealed record MeasuredVolume(string Name, VolumeUsageData? UsageData);

/// <summary>The size and reference count of a volume.</summary>
/// <param name="Size">The size in bytes; -1 if unknown.</param>
/// <param name="RefCount">The number of containers that mount the volume, including stopped ones.</param>
internal sealed record VolumeUsageData(long Size, int RefCount);
