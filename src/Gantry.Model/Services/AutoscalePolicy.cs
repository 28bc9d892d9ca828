namespace Gantry.Model.Services;

/// <summary>
/// Lets the load decide the number of replicas (<c>x-gantry.autoscale</c>). With several targets, the one that needs the
/// most replicas decides.
/// </summary>
/// <param name="Min">The lowest number of replicas; at least 1.</param>
/// <param name="Max">The highest number of replicas.</param>
public sealed record AutoscalePolicy(int Min, int Max)
{
    /// <summary>A step up needs this multiple of the target. The margin keeps it from following a step down at once.</summary>
    public const double Tolerance = 1.1;

    public static readonly TimeSpan DefaultScaleDownDelay = TimeSpan.FromMinutes(5);

    public static readonly TimeSpan DefaultWarmUp = TimeSpan.FromSeconds(20);

    /// <summary>The target for each replica, in billionths of a core. Zero: none.</summary>
    public long CpuNanos { get; init; }

    /// <summary>The target for the working set of each replica. Zero: none.</summary>
    public long MemoryBytes { get; init; }

    /// <summary>The target for the requests that the ingress sends to each replica. Zero: none.</summary>
    public int RequestsPerSecond { get; init; }

    /// <summary>How long the load must stay low before each step down. Null: five minutes.</summary>
    public TimeSpan? ScaleDownDelay { get; init; }

    /// <summary>For how long after a replica became ready its CPU and memory are ignored. Null: 20 seconds.</summary>
    public TimeSpan? WarmUp { get; init; }

    /// <summary>Returns the nearest number of replicas that the policy allows.</summary>
    public int Clamp(int replicas) => Math.Max(Min, Math.Min(Max, replicas));
}
