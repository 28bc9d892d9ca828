namespace Gantry.Model.Services;

/// <summary>How the kernel shares the node's block devices between containers.</summary>
public sealed record BlockIoTuning
{
    /// <summary>10 to 1000; 0 is the engine's default.</summary>
    public int Weight { get; init; }

    public IReadOnlyList<BlockIoWeight> WeightDevices
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Bytes per second.</summary>
    public IReadOnlyList<BlockIoRateLimit> ReadBytes
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Operations per second.</summary>
    public IReadOnlyList<BlockIoRateLimit> ReadOperations
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Bytes per second.</summary>
    public IReadOnlyList<BlockIoRateLimit> WriteBytes
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Operations per second.</summary>
    public IReadOnlyList<BlockIoRateLimit> WriteOperations
    {
        get;
        init => field = value ?? [];
    } = [];
}

/// <summary>A block I/O rate limit for one device.</summary>
/// <param name="Path">Path of the device on the node.</param>
/// <param name="PerSecond">Bytes or operations.</param>
public sealed record BlockIoRateLimit(string Path, long PerSecond);

/// <summary>The relative block I/O weight for one device.</summary>
/// <param name="Path">Path of the device on the node.</param>
public sealed record BlockIoWeight(string Path, int Weight);
