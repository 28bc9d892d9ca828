namespace Gantry.Model.Services;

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
