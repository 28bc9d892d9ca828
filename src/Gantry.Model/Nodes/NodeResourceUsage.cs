using System.Text.Json.Serialization;

namespace Gantry.Model.Nodes;

/// <summary>
/// The resource usage of a node. Managers keep the latest values in memory; the store only has the last significant
/// change.
/// </summary>
/// <param name="CpuShare">Share of all cores in use, 0 to 1, over the last sample window.</param>
public sealed record NodeResourceUsage(double CpuShare, long MemoryUsedBytes)
{
    public static readonly NodeResourceUsage None = new(0, 0);

    /// <summary>Usage of the disk that holds the engine's images and volumes. 0 when unknown.</summary>
    public long DiskUsedBytes { get; init; }

    /// <summary>The used share of that disk's inodes, from 0 to 1. Null while less than half are used.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public double? DiskInodeShare { get; init; }

    /// <summary>The kernel's load average over the last minute.</summary>
    public double LoadOneMinute { get; init; }

    /// <summary>Traffic of its network interfaces and disks. Null: its worker does not measure it.</summary>
    public IoRates? Io { get; init; }
}
