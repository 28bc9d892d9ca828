using System.Text.Json.Nodes;
using Gantry.Compose.Writing;
using Gantry.Model.Json;
using Gantry.Model.Services;

namespace Gantry.Compose.Importing;

/// <summary>Writes the <c>HostConfig</c> of a Compose container as keys of its service, apart from its mounts.</summary>
internal static class ComposeHostSettingsWriter
{
    private const long DefaultShmBytes = 64 << 20;

    private static readonly (string Member, string Key)[] Texts = [("UTSMode", "uts"), ("UsernsMode", "userns_mode")];

    private static readonly (string Member, string Key)[] Flags = [("Init", "init"), ("ReadonlyRootfs", "read_only")];

    private static readonly (string Member, string Key)[] Lists =
    [
        ("Dns", "dns"),
        ("DnsOptions", "dns_opt"),
        ("DnsSearch", "dns_search"),
        ("ExtraHosts", "extra_hosts"),
        ("GroupAdd", "group_add"),
        ("SecurityOpt", "security_opt"),
        ("DeviceCgroupRules", "device_cgroup_rules"),
    ];

    private static readonly (string Member, string Key)[] Maps =
    [
        ("Sysctls", "sysctls"),
        ("StorageOpt", "storage_opt"),
        ("Annotations", "annotations"),
    ];

    private static readonly (string Member, string Key)[] Numbers = [("PidsLimit", "pids_limit")];

    private static readonly (string Member, string Key)[] Namespaces =
    [
        ("NetworkMode", "network_mode"),
        ("PidMode", "pid"),
        ("IpcMode", "ipc"),
    ];

    /// <summary>Read below or with the mounts, or set by the engine itself.</summary>
    private static readonly string[] OtherMembers =
    [
        "CapAdd",
        "CapDrop",
        "Ulimits",
        "Runtime",
        "ShmSize",
        "NanoCpus",
        "Memory",
        "MemoryReservation",
        "MemorySwap",
        "Tmpfs",
        "Devices",
        "DeviceRequests",
        "LogConfig",
        "RestartPolicy",
        "PortBindings",
        "Binds",
        "Mounts",
        "VolumesFrom",
        "MaskedPaths",
        "ReadonlyPaths",
        "CgroupnsMode",
    ];

    /// <param name="project">All containers of the service's project.</param>
    public static void Add(SourceService service, IReadOnlyList<SourceContainer> project)
    {
        var (section, container) = (service.Definition, service.Containers[0]);
        var host = container.Json["HostConfig"];
        AddPassThroughKeys(section, host);
        Array.ForEach(Texts, pair => section.SetText(pair.Key, host.GetText(pair.Member)));
        Array.ForEach(Flags, pair => section.SetFlag(pair.Key, host.IsTrue(pair.Member)));
        Array.ForEach(Lists, pair => section.SetTexts(pair.Key, host.GetTexts(pair.Member)));
        Array.ForEach(Maps, pair => section.SetTextMap(pair.Key, host.GetTextMap(pair.Member)));
        Array.ForEach(Numbers, pair => section.SetNumber(pair.Key, host.GetNumber(pair.Member)));
        Array.ForEach(Namespaces, pair =>
            section.SetText(pair.Key, ToNamespace(service, host.GetText(pair.Member), project))
        );

        // The engine sets the limit with swap to twice the memory.
        section
            .SetCapabilities("cap_add", host.GetTexts("CapAdd"))
            .SetCapabilities("cap_drop", host.GetTexts("CapDrop"))
            .SetUlimits(host.GetItems("Ulimits"))
            .SetText("runtime", host.GetText("Runtime"), container.Engine.Json.GetText("Info.DefaultRuntime"))
            .SetBytes("shm_size", host.GetNumber("ShmSize") is var shm and not DefaultShmBytes ? shm : 0)
            .SetCpus("cpus", host.GetNumber("NanoCpus"))
            .SetBytes("mem_limit", host.GetNumber("Memory"))
            .SetBytes("mem_reservation", host.GetNumber("MemoryReservation"))
            .SetBytes(
                "memswap_limit",
                host.GetNumber("MemorySwap") is var swap && swap != 2 * host.GetNumber("Memory") ? swap : 0
            )
            .SetTexts("tmpfs", host.GetTextMap("Tmpfs").Select(mount => $"{mount.Key}:{mount.Value}".TrimEnd(':')))
            .SetTexts(
                "devices",
                host.GetItems("Devices")
                    .Select(device =>
                        $"{device["PathOnHost"]}:{device["PathInContainer"]}:{device["CgroupPermissions"]}"
                    )
            )
            .SetText("restart", FormatRestartPolicy(host.Find("RestartPolicy")), "no")
            .SetTexts("ports", FormatPorts(service));
        if (host.GetText("LogConfig.Type") != "json-file" || host.GetMembers("LogConfig.Config").Count > 0)
            section["logging"] = new JsonObject()
                .SetText("driver", host.GetText("LogConfig.Type"))
                .SetTextMap("options", host.GetTextMap("LogConfig.Config"));
        foreach (var request in host.GetItems("DeviceRequests"))
            section
                .GetOrAddMap("deploy")
                .GetOrAddMap("resources")
                .GetOrAddMap("reservations")
                .Append("devices", ToDeviceRequest(request));

        ResourceSectionWriter.WarnOfOthers(
            service,
            host,
            [
                .. OtherMembers,
                .. PassThroughKeys.All.Select(key => key.EngineMember),
                .. (
                    (IEnumerable<(string Member, string Key)>)
                        [.. Texts, .. Flags, .. Lists, .. Maps, .. Numbers, .. Namespaces]
                ).Select(pair => pair.Member),
            ]
        );
    }

    /// <param name="settings">A container's <c>HostConfig</c>, or the <c>ContainerSpec</c> of a Swarm service.</param>
    public static void AddPassThroughKeys(JsonObject section, JsonNode? settings)
    {
        foreach (var key in PassThroughKeys.All)
        {
            if (key is PassThroughKey.Text)
                section.SetText(key.Name, settings.GetText(key.EngineMember));
            else if (key is PassThroughKey.Flag)
                section.SetFlag(key.Name, settings.IsTrue(key.EngineMember));
            else
                section.SetNumber(key.Name, settings.GetNumber(key.EngineMember));
        }
    }

    private static string ToNamespace(SourceService service, string mode, IReadOnlyList<SourceContainer> project)
    {
        if (mode.Split(':') is not ["container", var id])
            return mode is "host" or "none" ? mode : "";
        if (project.FirstOrDefault(other => other.Id == id) is { } host)
            return $"service:{host.Json.GetTextMap("Config.Labels")["com.docker.compose.service"]}";

        service.Refuse($"It shares a namespace with container {id}, which is not in its project.");
        return "";
    }

    private static string FormatRestartPolicy(JsonNode? policy) =>
        policy.GetText("Name") is "on-failure" && policy.GetNumber("MaximumRetryCount") is > 0 and var count
            ? $"on-failure:{count}"
            : policy.GetText("Name");

    // Clients use the port that the engine has chosen. Several replicas have different ones, and get one from Gantry.
    private static IEnumerable<string> FormatPorts(SourceService service) =>
        from port in service.Containers[0].Json.GetMembers("HostConfig.PortBindings")
        from binding in port.Value as JsonArray ?? []
        let chosen = service.Containers is [var only]
            ? only.Json.Find("NetworkSettings.Ports")?[port.Key]?[0].GetText("HostPort")
            : null
        let published = binding.GetText("HostPort") is { Length: > 0 } fixedPort ? fixedPort : chosen
        let address = binding.GetText("HostIp") is var ip and not ("" or "0.0.0.0")
            ? ip.Contains(':', StringComparison.Ordinal)
                ? $"[{ip}]:"
                : $"{ip}:"
            : ""
        select $"{address}{published}:{port.Key.Replace("/tcp", "", StringComparison.Ordinal)}".TrimStart(':');

    private static JsonObject ToDeviceRequest(JsonNode request) =>
        new JsonObject()
            .SetTexts(
                "capabilities",
                request.GetItems("Capabilities").SelectMany(group => group.AsArray()).Select(name => $"{name}")
            )
            .SetText("driver", request.GetText("Driver"))
            .SetTexts("device_ids", request.GetTexts("DeviceIDs"))
            .Add("count", request.GetNumber("Count") != 0, () =>
                request.GetNumber("Count") is > 0 and var count ? count : "all"
            )
            .SetTextMap("options", request.GetTextMap("Options"));
}
