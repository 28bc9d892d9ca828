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

/// <summary>Kernel CPU settings of a container, beyond a plain limit. 0 and null use the engine's default.</summary>
public sealed record CpuTuning
{
    /// <summary>Weight relative to other containers; the engine's default is 1024.</summary>
    public long Shares { get; init; }

    public long PeriodMicros { get; init; }

    /// <summary>CPU time per period; -1 means unlimited.</summary>
    public long QuotaMicros { get; init; }

    public long RealtimePeriodMicros { get; init; }

    public long RealtimeRuntimeMicros { get; init; }

    /// <summary>The CPUs that it may run on: <c>0-2,4</c>.</summary>
    public string? Set { get; init; }
}

/// <param name="Soft">-1 means unlimited, also for <paramref name="Hard"/>.</param>
public sealed record Ulimit(string Name, long Soft, long Hard);

/// <summary>How the kernel shares the node's block devices between containers.</summary>
public sealed record BlockIoTuning
{
    /// <summary>10 to 1000; 0 is the engine's default.</summary>
    public int Weight { get; init; }

    public IReadOnlyList<BlockIoWeight> WeightDevices { get; init => field = value ?? []; } = [];

    /// <summary>Bytes per second.</summary>
    public IReadOnlyList<BlockIoRateLimit> ReadBytes { get; init => field = value ?? []; } = [];

    /// <summary>Operations per second.</summary>
    public IReadOnlyList<BlockIoRateLimit> ReadOperations { get; init => field = value ?? []; } = [];

    /// <summary>Bytes per second.</summary>
    public IReadOnlyList<BlockIoRateLimit> WriteBytes { get; init => field = value ?? []; } = [];

    /// <summary>Operations per second.</summary>
    public IReadOnlyList<BlockIoRateLimit> WriteOperations { get; init => field = value ?? []; } = [];
}

/// <param name="Path">Path of the device on the node.</param>
/// <param name="PerSecond">Bytes or operations.</param>
public sealed record BlockIoRateLimit(string Path, long PerSecond);

/// <param name="Path">Path of the device on the node.</param>
public sealed record BlockIoWeight(string Path, int Weight);
