using Gantry.Model.Ids;

namespace Gantry.Manager.Schedule.Scoring;

/// <summary>A row of the table that explains a placement: the compared values, most important first.</summary>
/// <param name="IsPreferred">The slot asked for this node.</param>
/// <param name="IsTroubled">This revision recently failed too often here.</param>
/// <param name="Wished">
/// Sum of the weights of the preferences that the node meets: higher is better. Null when there are no preferences.
/// </param>
/// <param name="Branches">One per level of the properties to spread over.</param>
/// <param name="ReservedShare">Reserved share before placing, 0 to 1 and above.</param>
/// <param name="HeldShareAfter">Reserved share including this task.</param>
/// <param name="Tasks">Tasks of all services.</param>
/// <param name="Epvm">Null for other strategies.</param>
/// <param name="Turn">Round robin: how many nodes away its turn is; null for other strategies.</param>
/// <param name="HasImage">As far as is known: breaks ties.</param>
internal sealed record NodeScore(
    NodeId NodeId,
    string Node,
    bool IsPreferred,
    bool IsTroubled,
    IReadOnlyList<SpreadGroupTaskCount> Branches,
    int? Wished,
    int ServiceTasks,
    int RecentFailures,
    double ReservedShare,
    double HeldShareAfter,
    int Tasks,
    MarginalPlacementCost? Epvm,
    int? Turn,
    bool HasImage);

/// <summary>How full a node is by reservations: the greater of its cpu and memory shares, in millionths.</summary>
internal static class ReservedShare
{
    /// <summary>
    /// The maximum value, about twice the capacity: greater over-reservation, as after a machine was made smaller, is
    /// not distinguished.
    /// </summary>
    public const int Most = (1 << 21) - 1;

    public static int Of(ResourceAmount held, ResourceAmount capacity) =>
        Math.Max(Of(held.CpuNanos, capacity.CpuNanos), Of(held.MemoryBytes, capacity.MemoryBytes));

    private static int Of(long held, long capacity)
    {
        if (held <= 0)
            return 0;
        return capacity <= 0 ? Most : (int)Math.Min(Most, held * 1_000_000.0 / capacity);
    }
}

/// <summary>The number of the service's tasks in the node's branch.</summary>
/// <param name="Property">For example <c>node.labels.zone</c>.</param>
/// <param name="Value">Empty when the node does not have it.</param>
internal sealed record SpreadGroupTaskCount(string Property, string Value, int Tasks);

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
    private const int MostTasks = 4_000;

    // 2 to the power of 0.8.
    private const double CpuScale = 1.7411011265922482;

    public double Total => Memory + Cpu;

    /// <summary>
    /// Computes the cost from measured usage as of the snapshot, and from reservations; both in bytes and shares of the
    /// node.
    /// </summary>
    public static MarginalPlacementCost Of(NodeAllocationState load, ResourceAmount need, ResourceAmount credit, int tasks)
    {
        var usage = load.Node.Usage;
        var memory = Math.Max(1, load.Capacity.MemoryBytes);
        var usedMemory = usage.MemoryUsedBytes + load.Held.MemoryBytes - credit.MemoryBytes;
        var cpu = Math.Max(1, load.Capacity.CpuNanos);
        var cpuUsage = usage.CpuShare + ((double)load.CpuNanosPlaced / cpu);
        var jobs = Increase(Math.Min(tasks, MostTasks) / EasyTasks, 1 / EasyTasks);

        return new MarginalPlacementCost(
            Increase((double)usedMemory / memory, (double)need.MemoryBytes / memory) + jobs,
            Increase(cpuUsage / CpuScale, (double)need.CpuNanos / cpu / CpuScale) + jobs);
    }

    /// <summary>A key that sorts like <see cref="Total"/>. Lower is better.</summary>
    public ulong ToKey(int failures, bool lacksImage)
    {
        // The bits of positive doubles sort like the doubles. The last twelve are rounding errors: without them, equal
        // nodes tie, and fewest failures decides, then the image.
        const ulong Rounding = 0xFFF;
        return (BitConverter.DoubleToUInt64Bits(Math.Max(0, Total)) & ~Rounding) | ((ulong)Math.Min(failures, 15) << 1) | (lacksImage ? 1UL : 0);
    }

    private static double Increase(double used, double more) =>
        more == 0 ? 0 : Math.Pow(Base, used + more) - Math.Pow(Base, used);
}
