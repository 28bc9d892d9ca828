using System.Text.Json;
using System.Text.Json.Nodes;
using Gantry.Model.Services;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Docker.Mapping;

/// <summary>Builds the host-related part (HostConfig) of the engine's create call.</summary>
internal static class HostConfigBuilder
{
    /// <param name="network">The first of the container's cluster networks; null if it has none.</param>
    public static HostConfig Build(ContainerSpec spec, IReadOnlyList<string> resolvers, string? network) =>
        WithTuning(
            spec,
            WithSecurity(
                spec,
                WithDns(
                    spec.Dns,
                    resolvers,
                    MapPassThroughKeys(spec) with
                    {
                        NetworkMode = network ?? spec.Namespaces?.Network,
                        Binds = ToListOrNull(
                            spec.Mounts.Where(ContainerMountBuilder.IsBindText).Select(ContainerMountBuilder.BindText)
                        ),
                        Mounts = ToListOrNull(
                            spec.Mounts.Where(m => !ContainerMountBuilder.IsBindText(m) && m.Type != MountType.Tmpfs)
                                .Select(ContainerMountBuilder.ToEngineMount)
                        ),
                        Tmpfs = ContainerMountBuilder.BuildTmpfsMounts(spec),
                        VolumesFrom = spec.VolumesFrom is { } from ? [from] : null,
                        PortBindings = spec.HostPorts.Count == 0 ? null : BuildPortBindings(spec.HostPorts),
                        ExtraHosts = ToListOrNull(spec.ExtraHosts),
                        // Gantry restarts tasks itself; the engine must not do so as well.
                        RestartPolicy = new Wire.RestartPolicy("no"),
                        LogConfig = spec.Logging is { } logging ? BuildLogConfig(logging) : null,
                        Init = spec.Init,
                        Sysctls = spec.Sysctls.Count == 0 ? null : spec.Sysctls,
                        ShmSize = OmitZero(spec.ShmSizeBytes),
                        Memory = OmitZero(spec.Limits.MemoryBytes),
                        MemoryReservation = OmitZero(spec.Reservation.MemoryBytes),
                        NanoCpus = OmitZero(spec.Limits.CpuNanos),
                        PidsLimit = OmitZero(spec.Limits.Pids),
                        Ulimits = ToListOrNull(spec.Ulimits.Select(u => new Wire.Ulimit(u.Name, u.Soft, u.Hard))),
                    }
                )
            )
        );

    // The limits are not part of the spec, whose hash decides whether running containers are replaced.
    private static LogConfig BuildLogConfig(LogDriverConfig logging) =>
        new(
            logging.Driver,
            logging.Driver == LogDriverConfig.Default.Driver && !logging.Options.ContainsKey("max-size")
                ? logging.Options.UnionBy(LogDriverConfig.Default.Options, option => option.Key).ToDictionary()
                : logging.Options
        );

    private static HostConfig MapPassThroughKeys(ContainerSpec spec) =>
        new JsonObject(PassThroughKeys.All.ToDictionary(key => key.EngineMember, key => key.ToJson(spec))).Deserialize(
            DockerJsonContext.Default.HostConfig
        )!;

    // Our DNS server forwards to the container's own servers itself.
    private static HostConfig WithDns(ContainerDnsSettings? dns, IReadOnlyList<string> resolvers, HostConfig host) =>
        host with
        {
            Dns = ToListOrNull(resolvers.Count > 0 ? resolvers : dns?.Servers ?? []),
            DnsSearch = ToListOrNull(dns?.Search ?? []),
            DnsOptions = ToListOrNull(dns?.Options ?? []),
        };

    private static HostConfig WithSecurity(ContainerSpec spec, HostConfig host)
    {
        var hasOpenPaths = spec.SecurityOpt.Any(IsOpenPaths);
        return host with
        {
            CapAdd = ToListOrNull(spec.CapAdd),
            CapDrop = ToListOrNull(spec.CapDrop),

            SecurityOpt = ToListOrNull(spec.SecurityOpt.Where(o => !IsOpenPaths(o))),
            MaskedPaths = hasOpenPaths ? [] : null,
            ReadonlyPaths = hasOpenPaths ? [] : null,
            GroupAdd = ToListOrNull(spec.GroupAdd),
            ReadonlyRootfs = spec.ReadOnly ? true : null,
        };
    }

    private static HostConfig WithTuning(ContainerSpec spec, HostConfig host)
    {
        if (spec.Namespaces is { } namespaces)
            host = WithNamespaces(host, namespaces);
        if (spec.Devices is { } devices)
            host = WithDevices(host, devices);

        if (spec.Memory is { } memory)
            host = WithMemory(host, memory);
        if (spec.BlockIo is { } io)
            host = WithBlockIo(host, io);
        return host with
        {
            Runtime = spec.Runtime,

            StorageOpt = spec.StorageOptions.Count == 0 ? null : spec.StorageOptions,
            Annotations = spec.Annotations.Count == 0 ? null : spec.Annotations,
        };
    }

    private static HostConfig WithNamespaces(HostConfig host, LinuxNamespaces namespaces) =>
        host with
        {
            PidMode = namespaces.Pid,
            IpcMode = namespaces.Ipc,
            UtsMode = namespaces.Uts,
            UsernsMode = namespaces.User,
            CgroupnsMode = namespaces.Cgroup,
        };

    private static HostConfig WithDevices(HostConfig host, DeviceAccess devices) =>
        host with
        {
            Devices = ToListOrNull(devices.Mapped.Select(d => new DeviceMapping(d.Source, d.Target, d.Permissions))),
            DeviceCgroupRules = ToListOrNull(devices.CgroupRules),
            DeviceRequests = ToListOrNull(
                devices.Requests.Select(r => new Wire.DeviceRequest
                {
                    Driver = r.Driver,
                    Count = r.Count == 0 ? null : r.Count,
                    DeviceIds = ToListOrNull(r.Ids),
                    Capabilities = r.Capabilities.Count == 0 ? null : [r.Capabilities],
                    Options = r.Options.Count == 0 ? null : r.Options,
                })
            ),
        };

    private static HostConfig WithMemory(HostConfig host, MemoryTuning memory) =>
        host with
        {
            MemorySwap = OmitZero(memory.WithSwapBytes),
            MemorySwappiness = memory.Swappiness,
        };

    private static HostConfig WithBlockIo(HostConfig host, BlockIoTuning io) =>
        host with
        {
            BlkioWeight = io.Weight == 0 ? null : io.Weight,
            BlkioWeightDevice = ToListOrNull(io.WeightDevices.Select(d => new WeightDevice(d.Path, d.Weight))),
            BlkioDeviceReadBps = ToThrottleDevices(io.ReadBytes),
            BlkioDeviceReadOperations = ToThrottleDevices(io.ReadOperations),
            BlkioDeviceWriteBps = ToThrottleDevices(io.WriteBytes),
            BlkioDeviceWriteOperations = ToThrottleDevices(io.WriteOperations),
        };

    private static List<ThrottleDevice>? ToThrottleDevices(IReadOnlyList<BlockIoRateLimit> rates) =>
        ToListOrNull(rates.Select(r => new ThrottleDevice(r.Path, r.PerSecond)));

    // Docker's clients handle this option themselves: the engine does not know it.
    private static bool IsOpenPaths(string option) => option is "systempaths=unconfined" or "systempaths:unconfined";

    public static string FormatPortKey(PublishedPort port) => $"{port.Target}/{port.Protocol}";

    private static Dictionary<string, IReadOnlyList<PortBinding>?> BuildPortBindings(
        IReadOnlyList<PublishedPort> ports
    ) =>
        ports
            .GroupBy(FormatPortKey)
            .ToDictionary(
                group => group.Key,
                IReadOnlyList<PortBinding>? (group) =>
                    [
                        .. group.Select(p => new PortBinding(
                            p.HostIp ?? "",
                            p.Published == 0 ? $"{p.ChosenFrom}" : $"{p.Published}"
                        )),
                    ]
            );

    private static List<T>? ToListOrNull<T>(IEnumerable<T> items) =>
        items.ToList() is { Count: > 0 } list ? list : null;

    private static long? OmitZero(long value) => value == 0 ? null : value;
}
