using System.Text.Json.Nodes;
using Gantry.Model.Services;
using static Gantry.Compose.Writing.ComposeDocumentBuilder;

namespace Gantry.Compose.Writing;

/// <summary>Writes a service's host settings: namespaces, devices and kernel limits.</summary>
internal static class HostSettingsWriter
{
    public static void Add(JsonObject tree, ContainerSpec container)
    {
        AddNamespaces(tree, container.Namespaces ?? new LinuxNamespaces());
        AddDevices(tree, container.Devices ?? new DeviceAccess());
        foreach (var key in PassThroughKeys.All)
        {
            if (key.ToJson(container) is { } value)
                tree[key.Name] = key is PassThroughKey.Text ? WriteText($"{value}") : value;
        }
        AddMemory(tree, container.Memory ?? new MemoryTuning());
        tree.Add("annotations", container.Annotations.Count > 0, () => WriteTexts(container.Annotations))
            .Add("blkio_config", container.BlockIo is not null, () => ToJson(container.BlockIo!))
            .Add("group_add", container.GroupAdd.Count > 0, () => WriteTexts(container.GroupAdd))
            .Add("runtime", container.Runtime is not null, () => WriteText(container.Runtime!))
            .Add("security_opt", container.SecurityOpt.Count > 0, () => WriteTexts(container.SecurityOpt))
            .Add("storage_opt", container.StorageOptions.Count > 0, () => WriteTexts(container.StorageOptions));
    }

    /// <summary>
    /// Writes devices that a driver selects, as in <c>deploy</c>; <c>gpus</c> is a short form for some of them.
    /// </summary>
    public static JsonArray ToJson(IReadOnlyList<DeviceRequest> requests) =>
        new([
            .. requests.Select(r =>
                new JsonObject { ["capabilities"] = WriteTexts(r.Capabilities) }
                    .Add("count", r.Count > 0, () => r.Count)
                    .Add("count", r.Count < 0, () => "all")
                    .Add("device_ids", r.Ids.Count > 0, () => WriteTexts(r.Ids))
                    .Add("driver", r.Driver is not null, () => WriteText(r.Driver!))
                    .Add("options", r.Options.Count > 0, () => WriteTexts(r.Options))
            ),
        ]);

    private static void AddNamespaces(JsonObject tree, LinuxNamespaces namespaces) =>
        tree.Add("cgroup", namespaces.Cgroup is not null, () => namespaces.Cgroup)
            .Add("ipc", namespaces.Ipc is not null, () => namespaces.Ipc)
            .Add("network_mode", namespaces.Network is not null, () => namespaces.Network)
            .Add("pid", namespaces.Pid is not null, () => namespaces.Pid)
            .Add("userns_mode", namespaces.User is not null, () => namespaces.User)
            .Add("uts", namespaces.Uts is not null, () => namespaces.Uts);

    private static void AddDevices(JsonObject tree, DeviceAccess devices) =>
        tree.Add("device_cgroup_rules", devices.CgroupRules.Count > 0, () => WriteTexts(devices.CgroupRules))
            .Add("devices", devices.Mapped.Count > 0, () => new JsonArray([.. devices.Mapped.Select(ToJson)]));

    private static JsonObject ToJson(Device device) =>
        new()
        {
            ["permissions"] = device.Permissions,
            ["source"] = WriteText(device.Source),
            ["target"] = WriteText(device.Target),
        };

    private static void AddMemory(JsonObject tree, MemoryTuning memory) =>
        tree.Add("mem_swappiness", memory.Swappiness is not null, () => memory.Swappiness)
            .Add("memswap_limit", memory.WithSwapBytes != 0, () => WriteBytes(memory.WithSwapBytes));

    private static JsonObject ToJson(BlockIoTuning io) =>
        new JsonObject()
            .Add("device_read_bps", io.ReadBytes.Count > 0, () => WriteRates(io.ReadBytes, WriteBytes))
            .Add("device_read_iops", io.ReadOperations.Count > 0, () => WriteRates(io.ReadOperations, r => r))
            .Add("device_write_bps", io.WriteBytes.Count > 0, () => WriteRates(io.WriteBytes, WriteBytes))
            .Add("device_write_iops", io.WriteOperations.Count > 0, () => WriteRates(io.WriteOperations, r => r))
            .Add("weight", io.Weight != 0, () => io.Weight)
            .Add("weight_device", io.WeightDevices.Count > 0, () =>
                new JsonArray([
                    .. io.WeightDevices.Select(d => new JsonObject
                    {
                        ["path"] = WriteText(d.Path),
                        ["weight"] = d.Weight,
                    }),
                ])
            );

    private static JsonArray WriteRates(IReadOnlyList<BlockIoRateLimit> rates, Func<long, JsonNode> written) =>
        new([.. rates.Select(r => new JsonObject { ["path"] = WriteText(r.Path), ["rate"] = written(r.PerSecond) })]);
}
