using System.Diagnostics;
using Gantry.Model.Api;
using Gantry.Output;

namespace Gantry.Doctor;

/// <summary>Runs all checks of one machine, in the order in which a person would look. Pure.</summary>
internal static class MachineChecks
{
    /// <param name="engine">The engine's address, as <c>unix:///PATH</c>.</param>
    public static IReadOnlyList<DoctorCheck> Of(MachineProbeResult machine, string engine, DateTimeOffset now) =>
    [
        .. DataFolderCheck.Of(machine.Folder, machine.IsRoot),
        EngineCheck.Of(engine, machine.Engine),
        CgroupCheck.Of(machine.Cgroups),
        .. KernelCheck.Of(machine.Kernel, machine.Engine is EngineConnectionResult.Available),
        .. machine.Ports.Select(PortCheck.Of),
        .. machine.Disks.Select(DiskSpaceCheck.Of),
        MemoryCheck.Of(machine.Memory),
        machine.Manager?.ClockDifference is { } difference ? ClockCheck.Of(difference, "manager") : ClockCheck.Of(machine.TimeService),
        MtuCheck.Of(machine.Links),
        .. ManagerCheck.Of(machine.Manager),
        .. WorkerCertificateCheck.Of(machine.Folder, now),
    ];
}

/// <summary>Checks how long the worker's certificate is still valid. Pure.</summary>
internal static class WorkerCertificateCheck
{
    // A manager that was down for a day is no reason for a warning.
    private static readonly TimeSpan LateRenewal = TimeSpan.FromDays(1);

    public static IEnumerable<DoctorCheck> Of(DataFolderProbeResult folder, DateTimeOffset now)
    {
        if (folder.CertificateEnd is not { } end)
            yield break;
        if (end <= now)
        {
            yield return DoctorCheck.Fail(
                "certificate", $"The node's certificate expired on {Day(end)}: managers reject it.",
                "Run gantry node token create on a manager, then start gantry worker on this machine with the printed --join and --token.");
        }
        else if (folder.RenewAt is { } renew && renew + LateRenewal < now)
        {
            yield return DoctorCheck.Warn(
                "certificate", $"The node's certificate expires on {Day(end)} and should have been renewed on {Day(renew)}.",
                "Check that gantry worker is running, and see its log for the reason why the certificate was not renewed.");
        }
        else
        {
            yield return DoctorCheck.Pass("certificate", $"valid until {Day(end)}, renewed automatically");
        }
    }

    private static string Day(DateTimeOffset time) => $"{time.UtcDateTime:yyyy-MM-dd}";
}

/// <summary>Checks whether memory, CPU and process limits can be enforced. Pure.</summary>
internal static class CgroupCheck
{
    private static readonly string[] Needed = ["cpu", "memory", "pids"];

    public static DoctorCheck Of(CgroupProbeResult cgroups)
    {
        if (cgroups.Version is not { } version)
            return DoctorCheck.Fail("cgroup", "No cgroups are mounted.", "Run mount -t cgroup2 none /sys/fs/cgroup, and restart Docker.");
        var missing = Needed.Except(cgroups.Controllers).ToList();
        if (missing.Count > 0)
        {
            var fix = missing.Contains("memory")
                ? "Add cgroup_enable=memory swapaccount=1 to the kernel command line, and reboot."
                : "Use a kernel that supports these cgroup controllers, or mount them if your distribution does not.";
            return DoctorCheck.Fail("cgroup", $"Version {version} is missing the controllers {string.Join(", ", missing)}: these resource limits are not enforced.", fix);
        }

        return version == 1
            ? DoctorCheck.Warn("cgroup", "cgroup version 1 is deprecated, and newer Docker versions will not support it.", "Add systemd.unified_cgroup_hierarchy=1 to the kernel command line, and reboot when convenient.")
            : DoctorCheck.Pass("cgroup", "version 2, with cpu, memory and pids");
    }
}

/// <summary>Checks the clock: against the manager's if there is one, else whether a time service runs. Pure.</summary>
internal static class ClockCheck
{
    // A larger difference makes times in lists misleading; certificates and tokens tolerate minutes.
    private static readonly TimeSpan Misleading = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Refused = TimeSpan.FromMinutes(5);

    private const string Synchronise = "Synchronize both clocks with NTP: apt-get install chrony (dnf install chrony, apk add chrony).";

    /// <param name="difference">The other clock minus ours.</param>
    /// <param name="other">The owner of the other clock: <c>manager</c>, <c>server</c>.</param>
    public static DoctorCheck Of(TimeSpan difference, string other)
    {
        var found = $"{AgeFormatter.Short(difference.Duration())} {(difference < TimeSpan.Zero ? "ahead of" : "behind")} the {other}'s";
        if (difference.Duration() > Refused)
            return DoctorCheck.Fail("clock", $"The clock is {found}: certificates and tokens are rejected.", Synchronise);
        return difference.Duration() > Misleading
            ? DoctorCheck.Warn("clock", $"The clock is {found}.", Synchronise)
            : DoctorCheck.Pass("clock", $"in sync with the clock of the {other}");
    }

    /// <param name="service">The service that sets the clock; null if none is known.</param>
    public static DoctorCheck Of(string? service) => service is null
        ? DoctorCheck.Warn("clock", "No time synchronization service is running: the clock may drift by minutes within weeks.", "apt-get install chrony (dnf install chrony, apk add chrony). Not needed in a container or virtual machine whose host synchronizes the clock.")
        : DoctorCheck.Pass("clock", $"synchronized by {service}");
}

/// <summary>Checks free disk space. Pure.</summary>
internal static class DiskSpaceCheck
{
    private const double LowShare = 0.10;
    private const double NoShare = 0.02;
    private const long LeastBytes = 500_000_000;

    public static DoctorCheck Of(DiskSpaceProbeResult disk)
    {
        var share = disk.TotalBytes == 0 ? 0 : (double)disk.FreeBytes / disk.TotalBytes;
        var found = $"{ByteSizeFormatter.Text(disk.FreeBytes)} of {ByteSizeFormatter.Text(disk.TotalBytes)} free ({Math.Floor(share * 100):0} %)";
        var fix = disk.What == "engine disk"
            ? "Remove stopped containers and unused images with docker system prune, or enlarge the disk."
            : $"Free some space (du -xh --max-depth=2 {disk.Folder} shows the largest directories), or enlarge the disk.";
        if (share < NoShare || disk.FreeBytes < LeastBytes)
            return DoctorCheck.Fail(disk.What, $"{disk.Folder}: {found}. Changes and image pulls will soon fail.", fix);
        return share < LowShare
            ? DoctorCheck.Warn(disk.What, $"{disk.Folder}: {found}.", fix)
            : DoctorCheck.Pass(disk.What, $"{disk.Folder}: {found}");
    }
}

/// <summary>Checks whether the engine can be used. Pure.</summary>
internal static class EngineCheck
{
    /// <param name="address">As <c>unix:///PATH</c>.</param>
    public static DoctorCheck Of(string address, EngineConnectionResult engine) => engine switch
    {
        EngineConnectionResult.NoSocket => DoctorCheck.Fail(
            "engine", $"No Docker socket found at {address}.",
            "Install and start Docker: apt-get install docker.io (dnf install moby-engine, apk add docker). Or specify its socket with --engine."),
        EngineConnectionResult.PermissionDenied => DoctorCheck.Fail("engine", $"Permission denied while opening {address}.", "Run as root, or run usermod -aG docker $USER and log in again."),
        EngineConnectionResult.Unresponsive { Reason: var reason } => DoctorCheck.Fail(
            "engine", $"{address}: {reason}.", "Restart Docker with systemctl restart docker. To see its log, run journalctl -u docker."),
        EngineConnectionResult.Unsupported { Reason: var reason } => DoctorCheck.Fail(
            "engine", $"{address}: {reason}.", "Install Docker Engine 20.10 or newer, or specify another socket with --engine."),
        EngineConnectionResult.Available { Os: not "linux" } told => DoctorCheck.Fail(
            "engine", $"Docker {told.Version} runs {told.Os} containers, not Linux containers.", "Use a Docker Engine that runs Linux containers."),
        EngineConnectionResult.Available { IsRootless: true } told => DoctorCheck.Warn(
            "engine", $"Docker {told.Version} runs in rootless mode: published ports and resource limits may not work.", "Use a Docker Engine that runs as root: --engine unix:///var/run/docker.sock"),
        EngineConnectionResult.Available told => DoctorCheck.Pass("engine", $"{told.Version}, API {told.Api}, {told.StorageDriver}"),
        _ => throw new UnreachableException(),
    };
}

/// <summary>Checks free memory for tasks. Never fails, because running tasks are not affected. Pure.</summary>
internal static class MemoryCheck
{
    private const double LowShare = 0.10;

    public static DoctorCheck Of(MemoryProbeResult memory)
    {
        var found = $"{ByteSizeFormatter.Text(memory.AvailableBytes)} of {ByteSizeFormatter.Text(memory.TotalBytes)} available";
        return memory.TotalBytes > 0 && memory.AvailableBytes < memory.TotalBytes * LowShare
            ? DoctorCheck.Warn("memory", $"{found}: the kernel may soon kill processes.", "Find the tasks that use the most memory with gantry top. Set memory limits for services, or add a node.")
            : DoctorCheck.Pass("memory", found);
    }
}

/// <summary>Checks the machine's role by its data folder, and the folder's permissions. Pure.</summary>
internal static class DataFolderCheck
{
    private const UnixFileMode OfOthers =
        UnixFileMode.GroupRead | UnixFileMode.GroupWrite | UnixFileMode.GroupExecute | UnixFileMode.OtherRead | UnixFileMode.OtherWrite | UnixFileMode.OtherExecute;

    public static IEnumerable<DoctorCheck> Of(DataFolderProbeResult folder, bool isRoot)
    {
        yield return RoleOf(folder);
        yield return ModeOf(folder);
        if (!isRoot)
            yield return DoctorCheck.Warn("user", "Not running as root, so some processes and the content of the data directory may not be visible.", "sudo gantry doctor");
    }

    private static DoctorCheck RoleOf(DataFolderProbeResult folder) => folder switch
    {
        { Problem: { } problem } => DoctorCheck.Fail("role", problem, "Restore the data directory from a backup, or follow the instructions in the message."),
        { HasServer: true, HasNode: true } => DoctorCheck.Warn(
            "role", $"{folder.Path} is used by both a server and a worker.", "Give the server and the worker different data directories (--data-dir), or stop the worker: a server already includes one."),
        { HasServer: true } => DoctorCheck.Pass("role", $"server, with data in {folder.Path}"),
        { HasNode: true } => DoctorCheck.Pass("role", $"worker, with data in {folder.Path}"),
        { IsReadable: false } => DoctorCheck.Warn("role", $"Cannot read {folder.Path}.", "Run as root: sudo gantry doctor"),
        _ => DoctorCheck.Pass("role", $"not set up yet: {folder.Path} has no data of a server or worker"),
    };

    private static DoctorCheck ModeOf(DataFolderProbeResult folder)
    {
        if (folder.Mode is not { } mode)
            return DoctorCheck.Pass("data directory", "does not exist yet, will be created at the first start");
        return (mode & OfOthers) == UnixFileMode.None
            ? DoctorCheck.Pass("data directory", $"mode {Octal(mode)}")
            : DoctorCheck.Fail("data directory", $"{folder.Path} has mode {Octal(mode)}: other users can read keys and state.", $"chmod 700 {folder.Path}");
    }

    private static string Octal(UnixFileMode mode) => "0" + Convert.ToString((int)mode & 0x1ff, 8).PadLeft(3, '0');
}

/// <summary>Checks whether the manager responds and belongs to the right cluster. Pure.</summary>
internal static class ManagerCheck
{
    public static IEnumerable<DoctorCheck> Of(ManagerProbeResult? manager)
    {
        if (manager is null)
            yield break;
        yield return manager switch
        {
            { IsTrusted: false } => DoctorCheck.Fail(
                "manager", $"The certificate of {manager.Address} does not belong to this worker's cluster.",
                "Another server may be using that address, or someone may be intercepting the connection. Check that the address is correct. If the cluster is new, join it with a new token and an empty data directory."),
            { Problem: { } problem } => DoctorCheck.Fail(
                "manager", problem, $"Check that gantry server is running there and that no firewall blocks TCP port {PortOf(manager.Address)}."),
            { IsTrusted: true } => DoctorCheck.Pass("manager", $"{manager.Address}, same cluster as this worker"),
            { Authority: { } authority } => DoctorCheck.Pass("manager", $"{manager.Address} responds; its join tokens start with gantry-join-1-{authority}"),
            _ => DoctorCheck.Warn("manager", $"{manager.Address} responds, but did not return a cluster CA.", "Check that this is the address of a Gantry server. 'gantry node token create' prints the correct address."),
        };
    }

    private static int PortOf(string address) => Uri.TryCreate(address, UriKind.Absolute, out var uri) ? uri.Port : 4000;
}

/// <summary>Checks whether a port is free or used by Gantry. Pure.</summary>
internal static class PortCheck
{
    public static DoctorCheck Of(PortProbeResult port)
    {
        var name = $"port {port.Port}";
        if (port.Holder is not { } holder)
            return DoctorCheck.Pass(name, $"free, needed for {port.What}");
        if (holder.IsGantry)
            return DoctorCheck.Pass(name, $"{port.What}: {holder.Text}");
        var found = $"{Capital(holder.Text)} uses the port needed for {port.What}";
        var fix = holder.Process is null
            ? $"Run sudo gantry doctor to see which process uses the port. Stop that process, or {port.OtherChoice}."
            : $"Stop that process, or {port.OtherChoice}.";
        return port.Need switch
        {
            PortRequirementLevel.Now => DoctorCheck.Fail(name, $"{found}.", fix),
            PortRequirementLevel.AsServer => DoctorCheck.Warn(name, $"{found} if this machine becomes a server.", fix),
            PortRequirementLevel.Perhaps => DoctorCheck.Warn(name, $"{found}.", fix),
            _ => throw new UnreachableException(),
        };
    }

    private static string Capital(string text) => char.ToUpperInvariant(text[0]) + text[1..];
}

/// <summary>Checks whether the containers' packets fit the MTU of the machine's default route. Pure.</summary>
internal static class MtuCheck
{
    public static DoctorCheck Of(MtuProbeResult? links) => links switch
    {
        null => DoctorCheck.Warn("mtu", "This machine has no default route: registries and other machines may be unreachable.", "To add a default route: ip route add default via ADDRESS"),
        { Bridge: { } bridge } when links.BridgeMtu > links.LinkMtu => DoctorCheck.Warn(
            "mtu", $"The MTU of {bridge} ({links.BridgeMtu}) is larger than that of {links.Link} ({links.LinkMtu}): large packets may be lost.",
            $"Set \"mtu\": {links.LinkMtu} in /etc/docker/daemon.json, and restart Docker."),
        { Bridge: null } => DoctorCheck.Pass("mtu", $"{links.Link} {links.LinkMtu}"),
        _ => DoctorCheck.Pass("mtu", $"{links.Link} {links.LinkMtu}, {links.Bridge} {links.BridgeMtu}"),
    };
}
