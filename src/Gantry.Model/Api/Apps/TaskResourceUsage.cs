using Gantry.Model.Nodes;

namespace Gantry.Model.Api;

/// <summary>The current resource usage of a task.</summary>
/// <param name="CpuShare">Cores in use, for example 0.25.</param>
/// <param name="MemoryLimitBytes">0 means no limit.</param>
public sealed record TaskResourceUsage(
    string Task,
    string Node,
    double CpuShare,
    long MemoryBytes,
    long MemoryLimitBytes,
    long Pids
)
{
    /// <summary>Null: its worker does not measure it.</summary>
    public IoRates? Io { get; init; }
}
