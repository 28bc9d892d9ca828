namespace Gantry.Orchestration.Schedule.Scoring;

/// <summary>How full a node is by reservations: the greater of its cpu and memory shares, in millionths.</summary>
internal static class ReservedShare
{
    /// <summary>
    /// The maximum value, about twice the capacity: greater over-reservation, as after a machine was made smaller, is
    /// not distinguished.
    /// </summary>
    public const int MaxValue = (1 << 21) - 1;

    public static int Compute(ResourceAmount reserved, ResourceAmount capacity) =>
        Math.Max(Compute(reserved.CpuNanos, capacity.CpuNanos), Compute(reserved.MemoryBytes, capacity.MemoryBytes));

    private static int Compute(long held, long capacity)
    {
        if (held <= 0)
            return 0;
        return capacity <= 0 ? MaxValue : (int)Math.Min(MaxValue, held * 1_000_000.0 / capacity);
    }
}
