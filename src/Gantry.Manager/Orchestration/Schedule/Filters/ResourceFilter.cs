namespace Gantry.Manager.Orchestration.Schedule.Filters;

/// <summary>
/// Requires the resources that a task reserves to be free. A task that reserves none of a resource fits even if that
/// resource is overcommitted.
/// </summary>
internal static class ResourceFilter
{
    public static int GetFailedFilters(in CandidateNode candidate)
    {
        var (need, free) = (candidate.Query.Need, candidate.Free);
        var refusing = 0;
        if (need.CpuNanos > 0 && need.CpuNanos > free.CpuNanos)
            refusing |= 1 << (int)NodeFilterKind.Cpu;
        if (need.MemoryBytes > 0 && need.MemoryBytes > free.MemoryBytes)
            refusing |= 1 << (int)NodeFilterKind.Memory;

        // Nodes that do not report their disk size are not checked for it.
        if (need.DiskBytes > 0 && candidate.Load.Capacity.DiskBytes > 0 && need.DiskBytes > free.DiskBytes)
            refusing |= 1 << (int)NodeFilterKind.Disk;
        return refusing;
    }

    public static (string Reason, string Change) GetCpuRejection(in CandidateNode candidate)
    {
        var (need, free, all) = (candidate.Query.Need.CpuNanos, candidate.Free.CpuNanos, candidate.Load.Capacity.CpuNanos);
        return (
            $"cpu: needs {QuantityFormatter.FormatCoresRoundedUp(need)}, {QuantityFormatter.FormatCores(free)} of {QuantityFormatter.FormatCores(all)} cores free",
            SuggestFix(QuantityFormatter.FormatCores(free), QuantityFormatter.FormatCoresRoundedUp(need), "cores", free));
    }

    public static (string Reason, string Change) GetMemoryRejection(in CandidateNode candidate) =>
        CreateBytesRejection(
            "memory", candidate.Query.Need.MemoryBytes, candidate.Free.MemoryBytes, candidate.Load.Capacity.MemoryBytes);

    public static (string Reason, string Change) GetDiskRejection(in CandidateNode candidate) =>
        CreateBytesRejection("disk", candidate.Query.Need.DiskBytes, candidate.Free.DiskBytes, candidate.Load.Capacity.DiskBytes);

    /// <returns>The largest share by which a reservation must be reduced, 0 to 1; above 1 when nothing at all is free.</returns>
    public static double GetLargestShortfall(in CandidateNode candidate)
    {
        var (need, free) = (candidate.Query.Need, candidate.Free);
        var disk = candidate.Load.Capacity.DiskBytes > 0 ? GetShortfall(need.DiskBytes, free.DiskBytes) : 0;
        return Math.Max(disk, Math.Max(GetShortfall(need.CpuNanos, free.CpuNanos), GetShortfall(need.MemoryBytes, free.MemoryBytes)));
    }

    private static double GetShortfall(long need, long free)
    {
        if (need <= 0 || need <= free)
            return 0;
        return free <= 0 ? 5 : (double)(need - free) / need;
    }

    private static (string Reason, string Change) CreateBytesRejection(string what, long need, long free, long all) => (
        $"{what}: needs {QuantityFormatter.FormatBytesRoundedUp(need)}, {QuantityFormatter.FormatBytes(free)} of {QuantityFormatter.FormatBytes(all)} free",
        SuggestFix(QuantityFormatter.FormatBytes(free), QuantityFormatter.FormatBytesRoundedUp(need), $"of {what}", free));

    private static string SuggestFix(string free, string need, string what, long freeAmount) =>
        freeAmount > 0 ? $"reserve at most {free} {what}" : $"free {need} {what}";
}
