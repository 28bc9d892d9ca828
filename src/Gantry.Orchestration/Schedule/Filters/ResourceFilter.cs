namespace Gantry.Orchestration.Schedule.Filters;

/// <summary>
/// Requires the resources that a task reserves to be free. A task that reserves none of a resource fits even if that
/// resource is overcommitted.
/// </summary>
internal static class ResourceFilter
{
    public static int GetFailedFilters(in CandidateNode candidate)
    {
        var (required, free) = (candidate.Query.Need, candidate.Free);
        var failedFilters = 0;
        if (required.CpuNanos > 0 && required.CpuNanos > free.CpuNanos)
            failedFilters |= 1 << (int)NodeFilterKind.Cpu;
        if (required.MemoryBytes > 0 && required.MemoryBytes > free.MemoryBytes)
            failedFilters |= 1 << (int)NodeFilterKind.Memory;

        // Nodes that do not report their disk size are not checked for it.
        if (required.DiskBytes > 0 && candidate.Load.Capacity.DiskBytes > 0 && required.DiskBytes > free.DiskBytes)
            failedFilters |= 1 << (int)NodeFilterKind.Disk;
        return failedFilters;
    }

    public static (string Reason, string Change) GetCpuRejection(in CandidateNode candidate)
    {
        var (required, free, all) = (
            candidate.Query.Need.CpuNanos,
            candidate.Free.CpuNanos,
            candidate.Load.Capacity.CpuNanos
        );
        return (
            $"cpu: needs {QuantityFormatter.FormatCoresRoundedUp(required)}, {QuantityFormatter.FormatCores(free)} of {QuantityFormatter.FormatCores(all)} cores free",
            SuggestFix(
                QuantityFormatter.FormatCores(free),
                QuantityFormatter.FormatCoresRoundedUp(required),
                "cores",
                free
            )
        );
    }

    public static (string Reason, string Change) GetMemoryRejection(in CandidateNode candidate) =>
        CreateBytesRejection(
            "memory",
            candidate.Query.Need.MemoryBytes,
            candidate.Free.MemoryBytes,
            candidate.Load.Capacity.MemoryBytes
        );

    public static (string Reason, string Change) GetDiskRejection(in CandidateNode candidate) =>
        CreateBytesRejection(
            "disk",
            candidate.Query.Need.DiskBytes,
            candidate.Free.DiskBytes,
            candidate.Load.Capacity.DiskBytes
        );

    /// <returns>
    /// The largest share by which a reservation must be reduced, 0 to 1; above 1 when nothing at all is free.
    /// </returns>
    public static double GetLargestShortfall(in CandidateNode candidate)
    {
        var (required, free) = (candidate.Query.Need, candidate.Free);
        var disk = candidate.Load.Capacity.DiskBytes > 0 ? GetShortfall(required.DiskBytes, free.DiskBytes) : 0;
        return Math.Max(
            disk,
            Math.Max(
                GetShortfall(required.CpuNanos, free.CpuNanos),
                GetShortfall(required.MemoryBytes, free.MemoryBytes)
            )
        );
    }

    private static double GetShortfall(long required, long free)
    {
        if (required <= 0 || required <= free)
            return 0;
        return free <= 0 ? 5 : (double)(required - free) / required;
    }

    private static (string Reason, string Change) CreateBytesRejection(
        string description,
        long required,
        long free,
        long all
    ) =>
        (
            $"{description}: needs {QuantityFormatter.FormatBytesRoundedUp(required)}, {QuantityFormatter.FormatBytes(free)} of {QuantityFormatter.FormatBytes(all)} free",
            SuggestFix(
                QuantityFormatter.FormatBytes(free),
                QuantityFormatter.FormatBytesRoundedUp(required),
                $"of {description}",
                free
            )
        );

    private static string SuggestFix(string free, string need, string description, long freeAmount) =>
        freeAmount > 0 ? $"reserve at most {free} {description}" : $"free {need} {description}";
}
