using System.Collections.ObjectModel;
using Gantry.Model.Json;
using Gantry.Model.Secrets;

namespace Gantry.Model.Services;

/// <summary>
/// Everything that a container is created from. Changing any of it replaces the container; settings that can change
/// while a container runs belong to <see cref="ServiceSpec"/>.
/// </summary>
/// <remarks>Null and empty members use the default of the image or the engine.</remarks>
public sealed record ContainerSpec(string Image)
{
    private static readonly TimeSpan DefaultStopGracePeriod = TimeSpan.FromSeconds(10);

    /// <summary>
    /// <c>sha256:…</c>: the digest to which a deploy resolved <see cref="Image"/>; later tasks run it. Null: the first
    /// node that has the image determines it, see <see cref="ServiceRevision.PinnedImage"/>.
    /// </summary>
    public string? ImageDigest { get; init; }

    /// <summary>
    /// <c>sha256:…</c>: the image id that a client's engine assigned when it built the image; only this image is run.
    /// Null: it was not built for this stack.
    /// </summary>
    public string? BuiltImage { get; init; }

    /// <summary>Null keeps the image's; empty clears it.</summary>
    [Masked(MaskRule.UnlessLiteral)]
    public IReadOnlyList<string>? Command { get; init; }

    /// <summary>Null keeps the image's; any other value also drops the image's command.</summary>
    [Masked(MaskRule.UnlessLiteral)]
    public IReadOnlyList<string>? Entrypoint { get; init; }

    /// <summary>Sorted by name.</summary>
    [Masked(MaskRule.Always)]
    public IReadOnlyDictionary<string, string> Environment
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, string>.Empty;
    } = ReadOnlyDictionary<string, string>.Empty;

    [Masked(MaskRule.UnlessLiteral)]
    public IReadOnlyDictionary<string, string> Labels
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, string>.Empty;
    } = ReadOnlyDictionary<string, string>.Empty;

    [Masked(MaskRule.Message)]
    public string? User { get; init; }

    [Masked(MaskRule.Message)]
    public string? WorkingDir { get; init; }

    public string? Hostname { get; init; }

    /// <summary>HOST_NAME_MAX of Linux, in bytes.</summary>
    public const int MaxHostnameLength = 64;

    public bool? Init { get; init; }

    public bool ReadOnly { get; init; }

    public bool Tty { get; init; }

    public bool StdinOpen { get; init; }

    public IReadOnlyList<string> CapAdd
    {
        get;
        init => field = value ?? [];
    } = [];

    public IReadOnlyList<string> CapDrop
    {
        get;
        init => field = value ?? [];
    } = [];

    public bool Privileged { get; init; }

    public IReadOnlyList<string> SecurityOpt
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Additional groups of the container's process, by name or number.</summary>
    [Masked(MaskRule.Message)]
    public IReadOnlyList<string> GroupAdd
    {
        get;
        init => field = value ?? [];
    } = [];

    public LinuxNamespaces? Namespaces { get; init; }

    public DeviceAccess? Devices { get; init; }

    /// <summary>The container runtime to use, as named in the engine's configuration.</summary>
    public string? Runtime { get; init; }

    public string? CgroupParent { get; init; }

    public CpuTuning? Cpu { get; init; }

    public MemoryTuning? Memory { get; init; }

    /// <summary>Changes <see cref="Cpu"/>, which is null while it has only defaults.</summary>
    public ContainerSpec WithCpu(Func<CpuTuning, CpuTuning> change)
    {
        var changed = change(Cpu ?? new());
        return this with { Cpu = changed == new CpuTuning() ? null : changed };
    }

    /// <summary>Changes <see cref="Memory"/>, which is null while it has only defaults.</summary>
    public ContainerSpec WithMemory(Func<MemoryTuning, MemoryTuning> change)
    {
        var changed = change(Memory ?? new());
        return this with { Memory = changed == new MemoryTuning() ? null : changed };
    }

    public BlockIoTuning? BlockIo { get; init; }

    /// <summary>Options of the engine's storage driver for the container's writable layer.</summary>
    public IReadOnlyDictionary<string, string> StorageOptions
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, string>.Empty;
    } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>Annotations passed to the container runtime, in addition to the engine's labels.</summary>
    [Masked(MaskRule.UnlessLiteral)]
    public IReadOnlyDictionary<string, string> Annotations
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, string>.Empty;
    } = ReadOnlyDictionary<string, string>.Empty;

    public string? Domainname { get; init; }

    /// <summary>MAC address on its first network.</summary>
    public string? MacAddress { get; init; }

    public ContainerDnsSettings? Dns { get; init; }

    /// <summary><c>PORT[-PORT][/PROTOCOL]</c>: a hint for DNS and the ingress; no port is opened.</summary>
    public IReadOnlyList<string> Expose
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary><c>host:ip</c> entries in the engine's format.</summary>
    public IReadOnlyList<string> ExtraHosts
    {
        get;
        init => field = value ?? [];
    } = [];

    public IReadOnlyList<Ulimit> Ulimits
    {
        get;
        init => field = value ?? [];
    } = [];

    public IReadOnlyDictionary<string, string> Sysctls
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, string>.Empty;
    } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>0 is the engine's default.</summary>
    public long ShmSizeBytes { get; init; }

    public LogDriverConfig? Logging { get; init; }

    public PullPolicy PullPolicy { get; init; }

    /// <summary>
    /// An image that was pulled or tagged longer ago than this is pulled again before a task starts with it. Null: an
    /// existing image is kept.
    /// </summary>
    public TimeSpan? PullAfter { get; init; }

    public IReadOnlyList<Mount> Mounts
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Secrets mounted as files, below <c>/run/secrets</c> unless the file specifies another path.</summary>
    public IReadOnlyList<SecretOrConfigMount> Secrets
    {
        get;
        init => field = value ?? [];
    } = [];

    public IReadOnlyList<SecretOrConfigMount> Configs
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>The secrets or configs whose values the cluster stores: all but those from a plug-in.</summary>
    public IEnumerable<SecretOrConfigMount> GetGrants(SecretKind kind) =>
        kind == SecretKind.Config ? Configs : Secrets.Where(g => g.Driver is null);

    public IReadOnlyList<NetworkAttachment> Networks
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>The addresses, IPv4 and IPv6, that the file fixes for the container.</summary>
    public IEnumerable<(string Network, string Address)> GetFixedAddresses() =>
        from attachment in Networks
        from address in new[] { attachment.Ipv4Address, attachment.Ipv6Address }
        where address is not null
        select (attachment.Network, address);

    public HealthCheck? HealthCheck { get; init; }

    public IReadOnlyList<HealthProbe> Probes
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Null is SIGTERM, or the signal set by the image.</summary>
    public string? StopSignal { get; init; }

    /// <summary>Time between the stop signal and the kill. Null is 10 s.</summary>
    public TimeSpan? StopGracePeriod { get; init; }

    public ComputeResources Limits
    {
        get;
        init => field = value ?? ComputeResources.None;
    } = ComputeResources.None;

    public ComputeResources Reservation
    {
        get;
        init => field = value ?? ComputeResources.None;
    } = ComputeResources.None;

    /// <summary>Ports of mode host: they are bound by the engine, and therefore part of the container.</summary>
    public IReadOnlyList<PublishedPort> HostPorts
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>
    /// Incremented by <c>service update --force</c> and <c>service restart</c> to replace containers without changing
    /// the spec.
    /// </summary>
    public int Generation { get; init; }

    /// <summary>Run one after the other before the container starts. If one fails, the task has failed.</summary>
    public IReadOnlyList<InitContainer> PreStart
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Run one after the other once the container runs. If one fails, the task has failed.</summary>
    public IReadOnlyList<LifecycleHook> PostStart
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Run one after the other before the container gets its stop signal.</summary>
    public IReadOnlyList<LifecycleHook> PreStop
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>
    /// A service whose unnamed volumes the container mounts, as <c>db</c> or <c>db:ro</c>. Its named mounts are in
    /// <see cref="Mounts"/>. Null: none.
    /// </summary>
    public string? VolumesFrom { get; init; }

    /// <summary>
    /// The service of its stack that it is a sidecar of: each of its tasks runs beside the task of the same slot, whose
    /// namespaces or volumes it uses. Null: none.
    /// </summary>
    public string? SidecarOf => Namespaces?.OfService ?? VolumesFrom?.Split(':')[0];

    public TimeSpan EffectiveStopGracePeriod => StopGracePeriod ?? DefaultStopGracePeriod;

    /// <returns>
    /// The full names of the named volumes that it mounts; a <see cref="Volumes.VolumeNameTemplate"/> is not expanded.
    /// </returns>
    public IEnumerable<string> GetVolumeNames() =>
        Mounts.Where(m => m.Type is MountType.Volume).Select(m => m.Source).OfType<string>();

    /// <summary>Returns the images that a node needs besides <see cref="Image"/>, as the file names them.</summary>
    public IEnumerable<string> GetAuxiliaryImages() =>
        Mounts
            .Where(m => m.Type is MountType.Image)
            .Select(m => m.Source)
            .Concat(PreStart.Select(step => step.Image))
            .OfType<string>()
            .Distinct();

    /// <summary>Returns <see cref="Image"/> and the auxiliary images.</summary>
    public IEnumerable<string> GetImages() => GetAuxiliaryImages().Prepend(Image);

    /// <param name="volume">Full name.</param>
    public bool MountsVolume(string volume) =>
        GetVolumeNames().Any(name => Volumes.VolumeNameTemplate.Matches(name, volume));

    public ResolvedImage GetImage() => new(Image, ImageDigest, BuiltImage);

    public ContainerSpec WithImage(ResolvedImage image) =>
        this with
        {
            Image = image.Name,
            ImageDigest = image.Digest,
            BuiltImage = image.UploadId,
        };
}

/// <summary>The engine's log driver and its options.</summary>
public sealed record LogDriverConfig(
    string Driver,
    [property: Masked(MaskRule.UnlessLiteral)] IReadOnlyDictionary<string, string> Options
)
{
    /// <summary>Used where the file sets no limit, because the engine's own default grows until the disk is full.</summary>
    public static readonly LogDriverConfig Default = new(
        "json-file",
        new SortedDictionary<string, string>(StringComparer.Ordinal) { ["max-file"] = "3", ["max-size"] = "10m" }
    );
}
