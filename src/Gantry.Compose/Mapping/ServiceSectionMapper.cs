using System.Diagnostics;
using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>The keys of a service. This table lists everything that a compose file may set on one.</summary>
internal static class ServiceSectionMapper
{
    public static readonly ComposeKeyTable<ServiceDeclaration> Table = new(
        "services.*",
        new Dictionary<string, Action<ServiceDeclaration, YamlValue>>(
            PassThroughKeys.All.ToDictionary(key => key.Name, CreateReader)
        )
        {
            ["annotations"] = static (s, v) => s.Container = s.Container with { Annotations = v.ReadStringMap() },
            ["attach"] = static (_, v) => WarnComposeOnly(v, "docker compose up", v.ReadBool() is not null),
            ["blkio_config"] = static (s, v) => s.Container = s.Container with { BlockIo = BlockIoMapper.Read(v) },
            ["build"] = BuildSectionMapper.Read,
            ["cap_add"] = static (s, v) => s.Container = s.Container with { CapAdd = v.ReadStringList() },
            ["cap_drop"] = static (s, v) => s.Container = s.Container with { CapDrop = v.ReadStringList() },
            ["cgroup"] = static (s, v) =>
                LinuxNamespaceMapper.Change(s, n =>
                    n with
                    {
                        Cgroup = LinuxNamespaceMapper.Read(v, "host", "private"),
                    }
                ),
            ["command"] = static (s, v) =>
                s.Container = s.Container with { Command = ContainerSettingParser.ParseStrings(v) },
            ["configs"] = SecretMountMapper.ReadConfigs,
            ["container_name"] = static (s, v) =>
                s.ContainerName = NetworkSettingsMapper.ReadContainerName(v) is { } name
                    ? new ValueWithPosition<string>(name, v.Position)
                    : null,
            ["cpus"] = static (s, v) => s.ServiceResources.CpuLimit = ComputeResourceParser.ParseCpus(v),
            ["depends_on"] = DependsOnMapper.Read,
            ["deploy"] = static (s, v) => DeploySectionMapper.Table.Read(v, s),
            ["develop"] = static (_, v) =>
            {
                DevelopSectionValidator.Table.Read(v, v);
                WarnComposeOnly(v, "docker compose watch", isRead: true);
            },
            ["device_cgroup_rules"] = DeviceAccessMapper.ReadRules,
            ["devices"] = DeviceAccessMapper.Read,
            ["dns"] = static (s, v) =>
                NetworkSettingsMapper.Change(s, n => n with { Servers = NetworkSettingsMapper.ReadServers(v) }),
            ["dns_opt"] = static (s, v) =>
                NetworkSettingsMapper.Change(s, n => n with { Options = NetworkSettingsMapper.ReadNonEmptyStrings(v) }),
            ["dns_search"] = static (s, v) =>
                NetworkSettingsMapper.Change(s, n => n with { Search = NetworkSettingsMapper.ReadNonEmptyStrings(v) }),
            ["domainname"] = static (s, v) => s.Container = s.Container with { Domainname = v.ReadOptionalString() },
            ["entrypoint"] = static (s, v) =>
                s.Container = s.Container with { Entrypoint = ContainerSettingParser.ParseStrings(v) },
            ["env_file"] = EnvironmentVariableMapper.ReadFiles,
            ["environment"] = EnvironmentVariableMapper.Read,
            ["expose"] = static (s, v) => s.Container = s.Container with { Expose = NetworkSettingsMapper.Expose(v) },
            ["extra_hosts"] = static (s, v) =>
                s.Container = s.Container with { ExtraHosts = ContainerSettingParser.ParseExtraHosts(v) },
            ["gpus"] = DeviceAccessMapper.ReadGpus,
            ["group_add"] = static (s, v) =>
                s.Container = s.Container with
                {
                    GroupAdd = [.. v.ReadItems().Select(i => i.ReadScalar()).OfType<string>()],
                },
            ["healthcheck"] = static (s, v) =>
                s.Container = s.Container with { HealthCheck = HealthCheckMapper.Read(v) },
            ["hostname"] = static (s, v) =>
                s.Container = s.Container with { Hostname = ContainerSettingParser.ParseHostname(v) },
            ["image"] = ReadImage,
            ["init"] = static (s, v) => s.Container = s.Container with { Init = v.ReadBool() },
            ["ipc"] = LinuxNamespaceMapper.ReadIpcMode,
            ["label_file"] = LabelMapper.ReadFiles,
            ["labels"] = static (s, v) => s.Container = s.Container with { Labels = LabelMapper.Read(v) },
            ["links"] = ServiceLinkMapper.Read,
            ["logging"] = static (s, v) => s.Container = s.Container with { Logging = LogDriverMapper.Read(v) },
            ["mac_address"] = static (s, v) =>
                s.Container = s.Container with { MacAddress = NetworkSettingsMapper.ReadMacAddress(v) },
            ["mem_limit"] = static (s, v) => s.ServiceResources.MemoryLimit = ComputeResourceParser.ParseMemory(v),
            ["mem_reservation"] = static (s, v) =>
                s.ServiceResources.MemoryReservation = ComputeResourceParser.ParseMemory(v),
            ["mem_swappiness"] = static (s, v) =>
                s.Container = s.Container.WithMemory(m => m with { Swappiness = KernelTuningMapper.ReadSwappiness(v) }),
            ["memswap_limit"] = static (s, v) =>
                s.Container = s.Container.WithMemory(m => m with { WithSwapBytes = KernelTuningMapper.SwapBytes(v) }),
            ["network_mode"] = LinuxNamespaceMapper.ReadNetworkMode,
            ["networks"] = NetworkAttachmentMapper.Read,
            ["pid"] = static (s, v) =>
                LinuxNamespaceMapper.Change(s, n => n with { Pid = LinuxNamespaceMapper.ReadPidMode(s, v) }),
            ["pids_limit"] = static (s, v) => s.ServiceResources.PidsLimit = ComputeResourceParser.ParsePids(v),
            ["platform"] = static (s, v) =>
                s.Placement = s.Placement with { Platform = ContainerSettingParser.ParsePlatform(v) },
            ["ports"] = PublishedPortMapper.Read,
            ["post_start"] = static (s, v) =>
                s.Container = s.Container with
                {
                    PostStart = LifecycleHookMapper.Read(v, LifecycleHookMapper.PostStartTable),
                },
            ["pre_start"] = static (s, v) => s.Container = s.Container with { PreStart = InitContainerMapper.Read(v) },
            ["pre_stop"] = static (s, v) =>
                s.Container = s.Container with
                {
                    PreStop = LifecycleHookMapper.Read(v, LifecycleHookMapper.PreStopTable),
                },
            ["profiles"] = static (s, v) => s.Profiles = v.ReadStringList(),
            ["pull_policy"] = static (s, v) => s.Container = ContainerSettingParser.WithPullPolicy(s.Container, v),
            ["pull_refresh_after"] = ReadRefreshInterval,
            ["read_only"] = static (s, v) => s.Container = s.Container with { ReadOnly = v.ReadBool() ?? false },
            ["restart"] = static (s, v) => s.Restart = ContainerSettingParser.ParseRestart(v),
            ["runtime"] = static (s, v) => s.Container = s.Container with { Runtime = v.ReadOptionalString() },
            ["scale"] = static (s, v) =>
                s.Scale = v.ReadIntInRange(0, ServiceSpec.MaxReplicas) is { } count
                    ? new ValueWithPosition<int>(count, v.Position)
                    : null,
            ["secrets"] = SecretMountMapper.ReadSecrets,
            ["security_opt"] = static (s, v) =>
                s.Container = s.Container with { SecurityOpt = SecurityOptionMapper.Read(v, s.Scope.Bundle) },
            ["shm_size"] = static (s, v) => s.Container = s.Container with { ShmSizeBytes = v.ReadByteSize() ?? 0 },
            ["stdin_open"] = static (s, v) => s.Container = s.Container with { StdinOpen = v.ReadBool() ?? false },
            ["stop_grace_period"] = static (s, v) =>
                s.Container = s.Container with { StopGracePeriod = v.ReadDuration() },
            ["stop_signal"] = static (s, v) => s.Container = s.Container with { StopSignal = v.ReadOptionalString() },
            ["storage_opt"] = static (s, v) => s.Container = s.Container with { StorageOptions = v.ReadStringMap() },
            ["sysctls"] = static (s, v) => s.Container = s.Container with { Sysctls = v.ReadStringMap() },
            ["tmpfs"] = MountMapper.ReadTmpfs,
            ["tty"] = static (s, v) => s.Container = s.Container with { Tty = v.ReadBool() ?? false },
            ["ulimits"] = static (s, v) => s.Container = s.Container with { Ulimits = UlimitMapper.Read(v) },
            ["use_api_socket"] = MountMapper.ReadApiSocket,
            ["user"] = static (s, v) => s.Container = s.Container with { User = v.ReadOptionalString() },
            ["userns_mode"] = static (s, v) =>
                LinuxNamespaceMapper.Change(s, n => n with { User = LinuxNamespaceMapper.ReadHostOrDefault(v) }),
            ["uts"] = static (s, v) =>
                LinuxNamespaceMapper.Change(s, n => n with { Uts = LinuxNamespaceMapper.ReadHostOrDefault(v) }),
            ["volumes"] = MountMapper.Read,
            ["volumes_from"] = ServiceLinkMapper.ReadVolumesFrom,
            ["working_dir"] = static (s, v) => s.Container = s.Container with { WorkingDir = v.ReadOptionalString() },
            ["x-gantry"] = static (s, v) => GantryExtensionMapper.Table.Read(v, s),
        },
        "cpu_count",
        "cpu_percent",
        "credential_spec",
        "external_links",
        "isolation",
        "models",
        "provider"
    );

    private static Action<ServiceDeclaration, YamlValue> CreateReader(PassThroughKey key) =>
        (service, value) =>
            service.Container = key switch
            {
                PassThroughKey.Text text => text.Set(service.Container, value.ReadOptionalString()),
                PassThroughKey.Flag flag => flag.Set(service.Container, value.ReadBool() ?? false),
                PassThroughKey.Number number => number.Set(
                    service.Container,
                    KernelTuningMapper.ReadNumber(value, number)
                ),
                _ => throw new UnreachableException(),
            };

    // A service that is built needs no name for its image, so the variable that holds one may be unset.
    private static void ReadImage(ServiceDeclaration service, YamlValue value)
    {
        if (!value.IsEmptyText || (service.Value.Node as YamlNode.Mapping)?["build"] is null or { IsNull: true })
            service.Container = service.Container with { Image = ContainerSettingParser.ParseImage(value) ?? "" };
    }

    private static void ReadRefreshInterval(ServiceDeclaration service, YamlValue value)
    {
        if ((service.Value.Node as YamlNode.Mapping)?["pull_policy"] is YamlNode.Scalar { Text: "refresh" })
            service.Container = service.Container with
            {
                PullAfter = GantryExtensionMapper.ReadPositiveDuration(value),
            };
        else
            value.Log.Warn(
                value.Position,
                "no_effect",
                $"{value.Path} has no effect without `pull_policy: refresh`.",
                "Add this policy, or remove the key."
            );
    }

    private static void WarnComposeOnly(YamlValue value, string command, bool isRead)
    {
        if (isRead)
            value.Log.Warn(
                value.Position,
                "no_effect",
                $"{value.Path} only applies to `{command}` and has no effect here."
            );
    }

    public static ServiceDeclaration Read(string name, YamlValue value, DeclaredStackResources scope)
    {
        var declaration = new ServiceDeclaration(name, value, scope);
        Table.Read(value, declaration);
        ServiceLinkMapper.AddDependencies(declaration);
        if (
            value.Node is YamlNode.Mapping map
            && map["image"] is null or { IsNull: true }
            && map["provider"] is null
            && declaration.Build is null
        )
        {
            value.ReportError(
                "no_image",
                $"{value.Path} has no image.",
                "Add `image:` with the image to run, or `build:` with the directory to build it from."
            );
        }

        return declaration;
    }
}
