namespace Gantry.Orchestration.Schedule.Scoring;

/// <summary>
/// The cost of one more task on a node: E-PVM (Amir et al., An opportunity cost approach for job assignment). Each
/// resource costs an exponential of its use, so the last free share is the most expensive; the smallest increase wins.
/// </summary>
/// <param name="Memory">Increase by memory and task count.</param>
/// <param name="Cpu">Increase by cpu and task count.</param>
internal readonly record struct MarginalPlacementCost(double Memory, double Cpu)
{
    // The base with the best bound for the marginal cost of a task (Lieb's square ice constant).
    private const double Base = 1.53960071783900203869;

    // How many tasks a node runs comfortably. A base raised to tasks / 4 grows by 11 % per task.
    private const double EasyTasks = 4.0;

    // Beyond this many tasks the power exceeds the range of a double.
    private const int MaxTasks = 4_000;

    // 2 to the power of 0.8.
    private const double CpuScale = 1.7411011265922482;

    public double Total => Memory + Cpu;

    /// <summary>
    /// Computes the cost from measured usage as of the snapshot, and from reservations; both in bytes and shares of the
    /// node.
    /// </summary>
    public static MarginalPlacementCost Compute(
        NodeAllocationState load,
        ResourceAmount required,
        ResourceAmount released,
        int tasks
    )
    {
        var usage = load.Node.Usage;
        var memory = Math.Max(1, load.Capacity.MemoryBytes);
        var usedMemory = usage.MemoryUsedBytes + load.Held.MemoryBytes - released.MemoryBytes;
        var cpu = Math.Max(1, load.Capacity.CpuNanos);
        var cpuUsage = usage.CpuShare + ((double)load.CpuNanosPlaced / cpu);
        var jobs = ComputeIncrease(Math.Min(tasks, MaxTasks) / EasyTasks, 1 / EasyTasks);

        return new MarginalPlacementCost(
            ComputeIncrease((double)usedMemory / memory, (double)required.MemoryBytes / memory) + jobs,
            ComputeIncrease(cpuUsage / CpuScale, (double)required.CpuNanos / cpu / CpuScale) + jobs
        );
    }

    /// <summary>A key that sorts like <see cref="Total"/>. Lower is better.</summary>
    public ulong ToKey(int failures, bool lacksImage)
    {
        // The bits of positive doubles sort like the doubles. The last twelve are rounding errors: without them, equal
        // nodes tie, and fewest failures decides, then the image.
        const ulong Rounding = 0xFFF;
        return (BitConverter.DoubleToUInt64Bits(Math.Max(0, Total)) & ~Rounding)
            | ((ulong)Math.Min(failures, 15) << 1)
            | (lacksImage ? 1UL : 0);
    }

    private static double ComputeIncrease(double used, double more) =>
        more == 0 ? 0 : Math.Pow(Base, used + more) - Math.Pow(Base, used);
}
