namespace Gantry.Model.Services;

/// <summary>Kernel memory settings of a container, beyond a plain limit. 0 and null use the engine's default.</summary>
public sealed record MemoryTuning
{
    /// <summary>Limit on memory plus swap; -1 means unlimited swap.</summary>
    public long WithSwapBytes { get; init; }

    /// <summary>0 to 100, where 0 disables swapping.</summary>
    public int? Swappiness { get; init; }

    public bool OomKillDisable { get; init; }

    /// <summary>-1000 to 1000: the highest is killed first when the node runs out of memory.</summary>
    public int OomScoreAdj { get; init; }
}
