using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>The keys of a service. This table lists everything that a compose file may set on one.</summary>
internal static class ServiceSectionMapper
{
    public static readonly ComposeKeyTable<ServiceDeclaration> Table = new(
        "services.*",
        new Dictionary<string, Action<ServiceDeclaration, YamlValue>>
        {
            ["annotations"] = static (s, v) => s.Container = s.Container with { Annotations = v.Texts() },
            ["attach"] = static (_, v) => OfComposeAlone(v, "docker compose up", v.Bool() is not null),
            ["blkio_config"] = static (s, v) => s.Container = s.Container with { BlockIo = BlockIoMapper.Read(v) },
            ["build"] = BuildSectionMapper.Read,
            ["cap_add"] = static (s, v) => s.Container = s.Container with { CapAdd = v.Words() },
            ["cap_drop"] = static (s, v) => s.Container = s.Container with { CapDrop = v.Words() },
            ["cgroup"] = static (s, v) => LinuxNamespaceMapper.Change(s, n => n with { Cgroup = LinuxNamespaceMapper.Read(v, "host", "private") }),
            ["cgroup_parent"] = static (s, v) => s.Container = s.Container with { CgroupParent = v.WordIfAny() },
            ["command"] = static (s, v) => s.Container = s.Container with { Command = ContainerSettingParser.Words(v) },
            ["configs"] = SecretMountMapper.ReadConfigs,
            ["container_name"] = static (s, v) => s.ContainerName = NetworkSettingsMapper.ContainerName(v) is { } name ? new ValueWithPosition<string>(name, v.Position) : null,
            ["cpu_period"] = static (s, v) => KernelTuningMapper.Change(s, (CpuTuning c) => c with { PeriodMicros = KernelTuningMapper.Micros(v) }),
            ["cpu_quota"] = static (s, v) => KernelTuningMapper.Change(s, (CpuTuning c) => c with { QuotaMicros = KernelTuningMapper.Micros(v, least: -1) }),
            ["cpu_rt_period"] = static (s, v) => KernelTuningMapper.Change(s, (CpuTuning c) => c with { RealtimePeriodMicros = KernelTuningMapper.Micros(v) }),
            ["cpu_rt_runtime"] = static (s, v) => KernelTuningMapper.Change(s, (CpuTuning c) => c with { RealtimeRuntimeMicros = KernelTuningMapper.Micros(v) }),
            ["cpu_shares"] = static (s, v) => KernelTuningMapper.Change(s, (CpuTuning c) => c with { Shares = v.Long() ?? 0 }),
            ["cpus"] = static (s, v) => s.ServiceResources.CpuLimit = ComputeResourceParser.Cpus(v),
            ["cpuset"] = static (s, v) => KernelTuningMapper.Change(s, (CpuTuning c) => c with { Set = v.WordIfAny() }),
            ["depends_on"] = DependsOnMapper.Read,
            ["deploy"] = static (s, v) => DeploySectionMapper.Table.Read(v, s),
            ["develop"] = static (_, v) =>
            {
                DevelopSectionValidator.Table.Read(v, v);
                OfComposeAlone(v, "docker compose watch", isRead: true);
            },
            ["device_cgroup_rules"] = DeviceAccessMapper.ReadRules,
            ["devices"] = DeviceAccessMapper.Read,
            ["dns"] = static (s, v) => NetworkSettingsMapper.Change(s, n => n with { Servers = NetworkSettingsMapper.Servers(v) }),
            ["dns_opt"] = static (s, v) => NetworkSettingsMapper.Change(s, n => n with { Options = NetworkSettingsMapper.Words(v) }),
            ["dns_search"] = static (s, v) => NetworkSettingsMapper.Change(s, n => n with { Search = NetworkSettingsMapper.Words(v) }),
            ["domainname"] = static (s, v) => s.Container = s.Container with { Domainname = v.WordIfAny() },
            ["entrypoint"] = static (s, v) => s.Container = s.Container with { Entrypoint = ContainerSettingParser.Words(v) },
            ["env_file"] = EnvironmentVariableMapper.ReadFiles,
            ["environment"] = EnvironmentVariableMapper.Read,
            ["expose"] = static (s, v) => s.Container = s.Container with { Expose = NetworkSettingsMapper.Expose(v) },
            ["extra_hosts"] = static (s, v) => s.Container = s.Container with { ExtraHosts = ContainerSettingParser.ExtraHosts(v) },
            ["gpus"] = DeviceAccessMapper.ReadGpus,
            ["group_add"] = static (s, v) => s.Container = s.Container with { GroupAdd = [.. v.Items().Select(i => i.Anything()).OfType<string>()] },
            ["healthcheck"] = static (s, v) => s.Container = s.Container with { HealthCheck = HealthCheckMapper.Read(v) },
            ["hostname"] = static (s, v) => s.Container = s.Container with { Hostname = ContainerSettingParser.Hostname(v) },
            ["image"] = ReadImage,
            ["init"] = static (s, v) => s.Container = s.Container with { Init = v.Bool() },
            ["ipc"] = LinuxNamespaceMapper.ReadIpcMode,
            ["label_file"] = LabelMapper.ReadFiles,
            ["labels"] = static (s, v) => s.Container = s.Container with { Labels = LabelMapper.Read(v) },
            ["links"] = ServiceLinkMapper.Read,
            ["logging"] = static (s, v) => s.Container = s.Container with { Logging = LogDriverMapper.Read(v) },
            ["mac_address"] = static (s, v) => s.Container = s.Container with { MacAddress = NetworkSettingsMapper.MacAddress(v) },
            ["mem_limit"] = static (s, v) => s.ServiceResources.MemoryLimit = ComputeResourceParser.Memory(v),
            ["mem_reservation"] = static (s, v) => s.ServiceResources.MemoryReservation = ComputeResourceParser.Memory(v),
            ["mem_swappiness"] = static (s, v) => KernelTuningMapper.Change(s, (MemoryTuning m) => m with { Swappiness = KernelTuningMapper.Swappiness(v) }),
            ["memswap_limit"] = static (s, v) => KernelTuningMapper.Change(s, (MemoryTuning m) => m with { WithSwapBytes = KernelTuningMapper.SwapBytes(v) }),
            ["network_mode"] = LinuxNamespaceMapper.ReadNetworkMode,
            ["networks"] = NetworkAttachmentMapper.Read,
            ["oom_kill_disable"] = static (s, v) => KernelTuningMapper.Change(s, (MemoryTuning m) => m with { OomKillDisable = v.Bool() ?? false }),
            ["oom_score_adj"] = static (s, v) => KernelTuningMapper.Change(s, (MemoryTuning m) => m with { OomScoreAdj = KernelTuningMapper.OomScoreAdj(v) }),
            ["pid"] = static (s, v) => LinuxNamespaceMapper.Change(s, n => n with { Pid = LinuxNamespaceMapper.ReadPidMode(s, v) }),
            ["pids_limit"] = static (s, v) => s.ServiceResources.PidsLimit = ComputeResourceParser.Pids(v),
            ["platform"] = static (s, v) => s.Placement = s.Placement with { Platform = ContainerSettingParser.Platform(v) },
            ["ports"] = PublishedPortMapper.Read,
            ["post_start"] = static (s, v) => s.Container = s.Container with { PostStart = LifecycleHookMapper.Read(v, LifecycleHookMapper.PostStart) },
            ["pre_start"] = static (s, v) => s.Container = s.Container with { PreStart = InitContainerMapper.Read(v) },
            ["pre_stop"] = static (s, v) => s.Container = s.Container with { PreStop = LifecycleHookMapper.Read(v, LifecycleHookMapper.PreStop) },
            ["privileged"] = static (s, v) => s.Container = s.Container with { Privileged = v.Bool() ?? false },
            ["profiles"] = static (s, v) => s.Profiles = v.Words(),
            ["pull_policy"] = static (s, v) => s.Container = ContainerSettingParser.WithPullPolicy(s.Container, v),
            ["pull_refresh_after"] = ReadRefreshInterval,
            ["read_only"] = static (s, v) => s.Container = s.Container with { ReadOnly = v.Bool() ?? false },
            ["restart"] = static (s, v) => s.Restart = ContainerSettingParser.Restart(v),
            ["runtime"] = static (s, v) => s.Container = s.Container with { Runtime = v.WordIfAny() },
            ["scale"] = static (s, v) => s.Scale = v.Int() is { } count ? new ValueWithPosition<int>(count, v.Position) : null,
            ["secrets"] = SecretMountMapper.ReadSecrets,
            ["security_opt"] = static (s, v) => s.Container = s.Container with { SecurityOpt = SecurityOptionMapper.Read(v, s.Scope.Bundle) },
            ["shm_size"] = static (s, v) => s.Container = s.Container with { ShmSizeBytes = v.Bytes() ?? 0 },
            ["stdin_open"] = static (s, v) => s.Container = s.Container with { StdinOpen = v.Bool() ?? false },
            ["stop_grace_period"] = static (s, v) => s.Container = s.Container with { StopGracePeriod = v.Duration() },
            ["stop_signal"] = static (s, v) => s.Container = s.Container with { StopSignal = v.WordIfAny() },
            ["storage_opt"] = static (s, v) => s.Container = s.Container with { StorageOptions = v.Texts() },
            ["sysctls"] = static (s, v) => s.Container = s.Container with { Sysctls = v.Texts() },
            ["tmpfs"] = MountMapper.ReadTmpfs,
            ["tty"] = static (s, v) => s.Container = s.Container with { Tty = v.Bool() ?? false },
            ["ulimits"] = static (s, v) => s.Container = s.Container with { Ulimits = UlimitMapper.Read(v) },
            ["use_api_socket"] = MountMapper.ReadApiSocket,
            ["user"] = static (s, v) => s.Container = s.Container with { User = v.WordIfAny() },
            ["userns_mode"] = static (s, v) => LinuxNamespaceMapper.Change(s, n => n with { User = LinuxNamespaceMapper.ReadHostOrDefault(v) }),
            ["uts"] = static (s, v) => LinuxNamespaceMapper.Change(s, n => n with { Uts = LinuxNamespaceMapper.ReadHostOrDefault(v) }),
            ["volumes"] = MountMapper.Read,
            ["volumes_from"] = ServiceLinkMapper.ReadVolumesFrom,
            ["working_dir"] = static (s, v) => s.Container = s.Container with { WorkingDir = v.WordIfAny() },
            ["x-gantry"] = static (s, v) => GantryExtensionMapper.Table.Read(v, s),
        },
        "cpu_count", "cpu_percent", "credential_spec", "external_links", "isolation", "models", "provider");

    // A service that is built needs no name for its image, so the variable that holds one may be unset.
    private static void ReadImage(ServiceDeclaration service, YamlValue value)
    {
        if (!value.IsEmptyText || (service.Value.Node as YamlNode.Mapping)?["build"] is null or { IsNull: true })
            service.Container = service.Container with { Image = ContainerSettingParser.Image(value) ?? "" };
    }

    private static void ReadRefreshInterval(ServiceDeclaration service, YamlValue value)
    {
        if ((service.Value.Node as YamlNode.Mapping)?["pull_policy"] is YamlNode.Scalar { Text: "refresh" })
            service.Container = service.Container with { PullAfter = GantryExtensionMapper.Positive(value) };
        else
            value.Log.Warn(value.Position, "no_effect", $"{value.Path} has no effect without `pull_policy: refresh`.", "Add this policy, or remove the key.");
    }

    private static void OfComposeAlone(YamlValue value, string command, bool isRead)
    {
        if (isRead)
            value.Log.Warn(value.Position, "no_effect", $"{value.Path} only applies to `{command}` and has no effect here.");
    }

    public static ServiceDeclaration Read(string name, YamlValue value, DeclaredStackResources scope)
    {
        var draft = new ServiceDeclaration(name, value, scope);
        Table.Read(value, draft);
        ServiceLinkMapper.AddDependencies(draft);
        if (value.Node is YamlNode.Mapping map && map["image"] is null or { IsNull: true } && map["provider"] is null && draft.Build is null)
        {
            value.Error(
                "no_image",
                $"{value.Path} has no image.",
                "Add `image:` with the image to run, or `build:` with the directory to build it from.");
        }

        return draft;
    }
}
