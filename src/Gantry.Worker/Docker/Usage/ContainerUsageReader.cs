using System.Globalization;
using System.Text;

namespace Gantry.Worker.Docker.Usage;

/// <summary>
/// Reads resource usage from the cgroup files, version 1 and 2. The engine's own stats call samples for a second first,
/// which is too slow with hundreds of containers; these files take microseconds.
/// </summary>
/// <param name="procFolder"><c>/proc</c>, or a test folder.</param>
internal sealed class ContainerUsageReader(string procFolder)
{
    // Version 1's value for "no limit": the largest multiple of the page size.
    private const long NoLimit = long.MaxValue - 0xFFFF;

    private const int MaxTextLength = 8192;

    private readonly CgroupMounts _mounts = CgroupMounts.Parse(
        File.ReadLines(Path.Combine(procFolder, "self", "mountinfo"))
    );

    /// <param name="pid">PID of the container's first process, from inspect.</param>
    /// <param name="containerId">The full id. Detects if another process has taken the PID since.</param>
    /// <returns>Null if the process does not belong to the container (any more).</returns>
    public ContainerResourceUsage? Read(int pid, string containerId)
    {
        try
        {
            var groups = ReadKernelText(Path.Combine(procFolder, pid.ToString(CultureInfo.InvariantCulture), "cgroup"))
                .Split('\n');
            if (
                FindCgroupFolder(groups, "memory", containerId) is not var (memory, isUnified)
                || FindCgroupFolder(groups, "cpuacct", containerId) is not var (cpu, _)
                || FindCgroupFolder(groups, "pids", containerId) is not var (pids, _)
            )
            {
                return null;
            }

            var count = ReadNumber(pids, "pids.current");
            return isUnified
                ? new ContainerResourceUsage(
                    ReadField(cpu, "cpu.stat", "usage_usec") * 1000,
                    ComputeWorkingSet(
                        ReadNumber(memory, "memory.current"),
                        ReadField(memory, "memory.stat", "inactive_file")
                    ),
                    ReadNumber(memory, "memory.max"),
                    count,
                    ReadField(memory, "memory.events", "oom_kill")
                )
                : new ContainerResourceUsage(
                    ReadNumber(cpu, "cpuacct.usage"),
                    ComputeWorkingSet(
                        ReadNumber(memory, "memory.usage_in_bytes"),
                        ReadField(memory, "memory.stat", "total_inactive_file")
                    ),
                    ReadNumber(memory, "memory.limit_in_bytes") is < NoLimit and var limit ? limit : null,
                    count,
                    ReadField(memory, "memory.oom_control", "oom_kill")
                );
        }
        catch (IOException)
        {
            // The container ended between two reads. The kernel reports that as missing file, missing folder or "no
            // such device".
            return null;
        }
    }

    /// <summary>Reads only what is sampled every few seconds.</summary>
    /// <param name="hasNetwork">False leaves out network traffic, because it is not the container's own.</param>
    /// <returns>
    /// Null if the process does not belong to the container (any more), or the kernel does not measure CPU time.
    /// </returns>
    public ContainerUsageCounters? ReadCounters(int pid, string containerId, bool hasNetwork)
    {
        var process = Path.Combine(procFolder, pid.ToString(CultureInfo.InvariantCulture));
        try
        {
            var groups = ReadKernelText(Path.Combine(process, "cgroup")).Split('\n');
            if (
                FindCgroupFolder(groups, "memory", containerId) is not var (memory, isUnified)
                || FindCgroupFolder(groups, "cpuacct", containerId) is not var (cpu, _)
            )
                return null;
            var (used, inactive) = isUnified
                ? ("memory.current", "inactive_file")
                : ("memory.usage_in_bytes", "total_inactive_file");
            return
                (isUnified ? ReadField(cpu, "cpu.stat", "usage_usec") * 1000 : ReadNumber(cpu, "cpuacct.usage"))
                    is not { } nanos
                ? null
                : new ContainerUsageCounters(
                    nanos,
                    ComputeWorkingSet(ReadNumber(memory, used), ReadField(memory, "memory.stat", inactive)) ?? 0,
                    ReadDiskCounters(groups, containerId) + (hasNetwork ? ReadNetworkCounters(process) : default)
                );
        }
        catch (IOException)
        {
            // The container ended between two reads, as above.
            return null;
        }
    }

    /// <summary>Whether the process exists and belongs to the container.</summary>
    public bool IsRunning(int pid, string containerId)
    {
        try
        {
            return ReadKernelText(Path.Combine(procFolder, pid.ToString(CultureInfo.InvariantCulture), "cgroup"))
                .Contains(containerId, StringComparison.Ordinal);
        }
        catch (IOException)
        {
            return false;
        }
    }

    private IoCounters ReadDiskCounters(string[] groups, string containerId)
    {
        if (FindCgroupFolder(groups, "blkio", containerId) is not var (folder, isUnified))
            return default;
        var text = ReadText(folder, isUnified ? "io.stat" : "blkio.throttle.io_service_bytes") ?? "";
        return text.Split('\n').Aggregate(default(IoCounters), static (sum, line) => sum + IoCounters.ParseGroup(line));
    }

    private static IoCounters ReadNetworkCounters(string process)
    {
        var sum = default(IoCounters);
        foreach (var line in (ReadText(process, "net/dev") ?? "").Split('\n'))
        {
            if (IoCounters.ParseInterfaceName(line) is not (null or "lo"))
                sum += IoCounters.ParseInterface(line);
        }

        return sum;
    }

    // A container may have cgroups of its own below the engine's: an init system inside moves itself to one. The
    // engine's cgroup is the one with the container's id in its name.
    private (string Folder, bool IsUnified)? FindCgroupFolder(string[] groups, string controller, string containerId)
    {
        string? unified = null;
        foreach (var line in groups)
        {
            // Most lines are of other controllers, and this runs for each container every few seconds.
            if (
                !line.StartsWith("0:", StringComparison.Ordinal) && !line.Contains(controller, StringComparison.Ordinal)
            )
                continue;
            if (
                line.Split(':', 3) is not [_, var controllers, var path]
                || TrimToContainer(path, containerId) is not { } own
            )
                continue;
            if (
                _mounts.Controllers.TryGetValue(controller, out var mount)
                && controllers.Split(',').Contains(controller)
            )
                return (mount + own, IsUnified: false);
            if (controllers.Length == 0 && _mounts.Unified is { } root)
                unified = root + own;
        }

        return unified is null ? null : (unified, IsUnified: true);
    }

    private static string? TrimToContainer(string path, string containerId)
    {
        var index = path.IndexOf(containerId, StringComparison.Ordinal);
        if (index < 0)
            return null;
        var end = path.IndexOf('/', index);
        return end < 0 ? path : path[..end];
    }

    private static long? ComputeWorkingSet(long? usage, long? inactiveFile) =>
        usage is { } all ? Math.Max(0, all - (inactiveFile ?? 0)) : null;

    /// <returns>Null if the file is missing or contains <c>max</c>.</returns>
    private static long? ReadNumber(string folder, string file) =>
        ReadText(folder, file) is { } text
        && long.TryParse(text.Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : null;

    private static long? ReadField(string folder, string file, string field)
    {
        foreach (var line in (ReadText(folder, file) ?? "").AsSpan().EnumerateLines())
        {
            if (line.StartsWith(field) && line.Length > field.Length && line[field.Length] == ' ')
                return long.Parse(line[(field.Length + 1)..], CultureInfo.InvariantCulture);
        }

        return null;
    }

    private static string? ReadText(string folder, string file)
    {
        try
        {
            return ReadKernelText(Path.Combine(folder, file));
        }
        catch (Exception ex) when (ex is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    }

    // A third of the work of File.ReadAllText, which suits large files. The kernel gives the whole text at once.
    private static string ReadKernelText(string path)
    {
        Span<byte> text = stackalloc byte[MaxTextLength];
        using var file = File.OpenHandle(path);
        return Encoding.ASCII.GetString(text[..RandomAccess.Read(file, text, fileOffset: 0)]);
    }
}

/// <summary>Where cgroups are mounted: version 1 has one tree per controller, version 2 one for all.</summary>
/// <param name="Controllers">Folder of each version 1 controller.</param>
/// <param name="Unified">Folder of the version 2 tree; on hybrid machines it exists but has no controllers.</param>
internal sealed record CgroupMounts(IReadOnlyDictionary<string, string> Controllers, string? Unified)
{
    /// <summary>Parses <c>/proc/self/mountinfo</c>. Pure.</summary>
    public static CgroupMounts Parse(IEnumerable<string> mountInfo)
    {
        var controllers = new Dictionary<string, string>();
        string? unified = null;
        foreach (var line in mountInfo)
        {
            // 35 31 0:32 / /sys/fs/cgroup/memory rw,relatime - cgroup cgroup rw,memory
            var halves = line.Split(" - ", 2);
            if (
                halves.Length < 2
                || halves[0].Split(' ') is not { Length: > 4 } left
                || halves[1].Split(' ') is not { Length: > 2 } right
            )
                continue;
            if (right[0] == "cgroup2")
                unified ??= left[4];
            else if (right[0] == "cgroup")
                Array.ForEach(right[2].Split(','), option => controllers.TryAdd(option, left[4]));
        }

        return new CgroupMounts(controllers, unified);
    }
}

/// <summary>
/// Resource usage of a container. A member is null if the kernel does not measure it (the controller is off).
/// </summary>
/// <param name="CpuNanos">CPU time since the container started, over all CPUs.</param>
/// <param name="MemoryBytes">Working set: without the file cache that the kernel would drop first.</param>
/// <param name="MemoryLimitBytes">The memory limit; null if it is unknown or there is no limit.</param>
/// <param name="OomKills">Processes killed for lack of memory since the container started.</param>
internal readonly record struct ContainerResourceUsage(
    long? CpuNanos,
    long? MemoryBytes,
    long? MemoryLimitBytes,
    long? Pids,
    long? OomKills
);

/// <summary>A container's cumulative resource usage since it started.</summary>
/// <param name="MemoryBytes">The current working set.</param>
internal readonly record struct ContainerUsageCounters(long CpuNanos, long MemoryBytes, IoCounters Io);
