using System.Text.Json.Serialization;

namespace Gantry.Model.Services;

/// <summary>Resources reserved, or a limit on them. Zero means no reservation, or no limit.</summary>
/// <param name="CpuNanos">Billionths of a core.</param>
public sealed record ComputeResources(long CpuNanos = 0, long MemoryBytes = 0, long Pids = 0)
{
    public static readonly ComputeResources None = new();

    /// <summary>Only reserved, never a limit.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long DiskBytes { get; init; }

    public ComputeResources Add(ComputeResources other) =>
        new(CpuNanos + other.CpuNanos, MemoryBytes + other.MemoryBytes, Pids + other.Pids)
        {
            DiskBytes = DiskBytes + other.DiskBytes,
        };
}
