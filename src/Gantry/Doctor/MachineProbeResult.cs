namespace Gantry.Doctor;

/// <summary>Everything that a probe read from one machine, as input for the checks.</summary>
/// <param name="Disks">The disk of the data folder, and the engine's if it is on this machine.</param>
/// <param name="Links">Null if there is no default route or it is unknown.</param>
/// <param name="Manager">Null if the machine has no manager to contact, or is one itself.</param>
internal sealed record MachineProbeResult(
    bool IsRoot,
    DataFolderProbeResult Folder,
    EngineConnectionResult Engine,
    CgroupProbeResult Cgroups,
    KernelProbeResult Kernel,
    IReadOnlyList<PortProbeResult> Ports,
    IReadOnlyList<DiskSpaceProbeResult> Disks,
    MemoryProbeResult Memory,
    MtuProbeResult? Links,
    ManagerProbeResult? Manager,
    string? TimeService
)
{
    public IReadOnlyList<IngressProbeResult> Proxies { get; init; } = [];
}

/// <summary>The machine's cgroup version and controllers.</summary>
/// <param name="Version">1 or 2; null if none are mounted.</param>
/// <param name="Controllers">The usable controllers.</param>
internal sealed record CgroupProbeResult(int? Version, IReadOnlyList<string> Controllers);

/// <summary>The size and free space of the disk that holds a folder.</summary>
/// <param name="What">What the folder is for: <c>data disk</c>, <c>engine disk</c>.</param>
/// <param name="FreeBytes">Free space for users other than root.</param>
internal sealed record DiskSpaceProbeResult(string What, string Folder, long TotalBytes, long FreeBytes);

/// <summary>The contents of the data folder, which determine the machine's role.</summary>
/// <param name="Mode">Null if the folder does not exist yet.</param>
/// <param name="IsReadable">False if this user may not read the folder.</param>
/// <param name="HasServer">Whether the folder contains a server's state.</param>
/// <param name="HasNode">Whether the folder contains the credentials that a worker received when it joined.</param>
/// <param name="Problem">Why the node's credentials cannot be read.</param>
/// <param name="CertificateEnd">Expiry of the node's certificate.</param>
/// <param name="RenewAt">When the worker starts to request the next certificate.</param>
/// <param name="IsReplicated">Whether it is one of several managers, which have both a state and credentials.</param>
internal sealed record DataFolderProbeResult(
    string Path,
    UnixFileMode? Mode,
    bool IsReadable = true,
    bool HasServer = false,
    bool HasNode = false,
    string? Problem = null,
    DateTimeOffset? CertificateEnd = null,
    DateTimeOffset? RenewAt = null,
    bool IsReplicated = false
);

/// <summary>The kernel's version and networking capabilities.</summary>
/// <param name="Release">The kernel release, as printed by <c>uname -r</c>.</param>
/// <param name="Features">By module name: true if the kernel has it, false if not, null if unknown.</param>
/// <param name="ForwardsPackets">Whether net.ipv4.ip_forward is 1.</param>
/// <param name="HasNft">Whether the library of nftables is installed.</param>
/// <param name="HasIptables">Whether the command iptables is installed.</param>
/// <param name="HasWireGuard">Whether the command wg is installed.</param>
internal sealed record KernelProbeResult(
    string Release,
    IReadOnlyDictionary<string, bool?> Features,
    bool ForwardsPackets,
    bool HasNft,
    bool HasIptables,
    bool HasWireGuard
);

/// <summary>The MTUs of the machine's network link and the engine's bridge.</summary>
/// <param name="Link">The interface of the default route.</param>
/// <param name="LinkMtu">The MTU of the link, in bytes.</param>
/// <param name="Bridge">The engine's bridge; null if it does not exist.</param>
/// <param name="BridgeMtu">The MTU of the bridge, in bytes.</param>
internal sealed record MtuProbeResult(string Link, int LinkMtu, string? Bridge, int BridgeMtu);

/// <summary>The result of contacting a manager.</summary>
/// <param name="Address">The manager's address, as <c>https://HOST:4000</c>.</param>
/// <param name="Problem">Why the manager does not respond; null if it does.</param>
/// <param name="IsTrusted">
/// False if the manager's certificate is not signed by this worker's CA. Null if this worker has no CA yet.
/// </param>
/// <param name="Authority">
/// SHA-256 of the CA that the manager presents, if this machine has none; join tokens contain the same hash.
/// </param>
/// <param name="ClockDifference">The manager's clock minus ours; null if it did not send its time.</param>
/// <param name="Refusal">Why the manager rejects this node's certificate; null if it does not.</param>
internal sealed record ManagerProbeResult(
    string Address,
    string? Problem,
    bool? IsTrusted,
    string? Authority = null,
    TimeSpan? ClockDifference = null,
    string? Refusal = null
);

/// <summary>The machine's total and available memory.</summary>
/// <param name="AvailableBytes">Memory available without swapping.</param>
internal sealed record MemoryProbeResult(long TotalBytes, long AvailableBytes);

/// <summary>A port that Gantry needs on this machine, and the process that uses it.</summary>
/// <param name="What">What the port is for, as in <c>the control API</c>.</param>
/// <param name="Need">How serious it is if another process uses the port.</param>
/// <param name="Holder">Null if the port is free.</param>
/// <param name="OtherChoice">An alternative to stopping the process.</param>
internal sealed record PortProbeResult(
    string Port,
    string What,
    PortRequirementLevel Need,
    PortHolder? Holder,
    string OtherChoice
);

/// <summary>The process that is using a port.</summary>
/// <param name="Process">The process name; null if this user may not see it.</param>
/// <param name="Text">A description for use in a sentence: <c>process nginx (pid 812) on 0.0.0.0:80</c>.</param>
internal sealed record PortHolder(string? Process, string Text)
{
    public bool IsGantry => Process == "gantry";
}

/// <summary>When a machine needs a port.</summary>
internal enum PortRequirementLevel
{
    /// <summary>Required for this machine's current role.</summary>
    Now,

    /// <summary>Required only by a server, which this machine is not yet.</summary>
    AsServer,

    /// <summary>Optional, or for a future feature.</summary>
    Perhaps,
}
