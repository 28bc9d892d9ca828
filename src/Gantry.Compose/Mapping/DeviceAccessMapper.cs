using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>Maps <c>devices</c> in long form, <c>gpus</c>, and the devices that <c>deploy</c> reserves.</summary>
internal static class DeviceAccessMapper
{
    private const string Gpu = "gpu";

    public static readonly ComposeKeyTable<ImmutableRecordBuilder<Device>> Table = new(
        "services.*.devices[]",
        new Dictionary<string, Action<ImmutableRecordBuilder<Device>, YamlValue>>
        {
            ["permissions"] = static (d, v) => d.Value = d.Value with { Permissions = ReadPermissions(v) },
            ["source"] = static (d, v) => d.Value = d.Value with { Source = v.ReadNonEmptyString() ?? "" },
            ["target"] = static (d, v) => d.Value = d.Value with { Target = v.ReadOptionalString() ?? "" },
        }
    );

    public static readonly ComposeKeyTable<ImmutableRecordBuilder<DeviceRequest>> GpusTable = CreateRequestTable(
        "services.*.gpus[]"
    );

    public static readonly ComposeKeyTable<ImmutableRecordBuilder<DeviceRequest>> ReservedTable = CreateRequestTable(
        "services.*.deploy.resources.reservations.devices[]"
    );

    public static void Read(ServiceDeclaration service, YamlValue value)
    {
        var devices = new List<Device>();
        foreach (var item in value.ReadItems())
        {
            var builder = new ImmutableRecordBuilder<Device>(new Device("", ""));
            Table.Read(item, builder);
            var device = builder.Value;
            if (item.Node is YamlNode.Mapping map && map["source"] is null or { IsNull: true })
                item.ReportError(
                    "bad_device",
                    $"{item.Path} has no source.",
                    "Add `source:` with the path of the device on the host."
                );
            else if (device.Source.Contains('=') && !device.Source.StartsWith('/'))
                item.ReportError(
                    "unsupported_value",
                    $"{item.Path} is the CDI device {ComposeProblemCollector.Quote(device.Source)}, but this version of Gantry does not support CDI devices.",
                    "Use the path of the device, for example /dev/dri."
                );
            else if (device.Source.Length > 0)
                devices.Add(device.Target.Length > 0 ? device : device with { Target = device.Source });
        }

        Change(service, d => d with { Mapped = devices });
    }

    public static void ReadRules(ServiceDeclaration service, YamlValue value) =>
        Change(service, d => d with { CgroupRules = value.ReadStringList() });

    /// <summary>Adds the capability gpu to each request.</summary>
    public static void ReadGpus(ServiceDeclaration service, YamlValue value) =>
        AddRequests(
            service,
            ReadRequests(value, GpusTable)
                .Select(r => r.Capabilities.Contains(Gpu) ? r : r with { Capabilities = [.. r.Capabilities, Gpu] })
        );

    public static void ReadReserved(ServiceDeclaration service, YamlValue value) =>
        AddRequests(service, ReadRequests(value, ReservedTable, needsCapabilities: true));

    private static ComposeKeyTable<ImmutableRecordBuilder<DeviceRequest>> CreateRequestTable(string keyPath) =>
        new(
            keyPath,
            new Dictionary<string, Action<ImmutableRecordBuilder<DeviceRequest>, YamlValue>>
            {
                ["capabilities"] = static (d, v) =>
                    d.Value = d.Value with { Capabilities = ContainerSettingParser.ParseStrings(v) },
                ["count"] = static (d, v) => d.Value = d.Value with { Count = ParseCount(v) },
                ["device_ids"] = static (d, v) =>
                    d.Value = d.Value with { Ids = ContainerSettingParser.ParseStrings(v) },
                ["driver"] = static (d, v) => d.Value = d.Value with { Driver = v.ReadOptionalString() },
                ["options"] = static (d, v) => d.Value = d.Value with { Options = v.ReadStringMap() },
            }
        );

    private static List<DeviceRequest> ReadRequests(
        YamlValue value,
        ComposeKeyTable<ImmutableRecordBuilder<DeviceRequest>> table,
        bool needsCapabilities = false
    )
    {
        var requests = new List<DeviceRequest>();
        foreach (var item in value.ReadItems())
        {
            var builder = new ImmutableRecordBuilder<DeviceRequest>(new DeviceRequest([]));
            table.Read(item, builder);
            var request = builder.Value;
            if (needsCapabilities && request.Capabilities.Count == 0 && item.Node is YamlNode.Mapping)
                item.ReportError(
                    "bad_device",
                    $"{item.Path} has no capabilities.",
                    "For example `capabilities: [gpu]`."
                );
            if (request is { Count: not 0, Ids.Count: > 0 })
                item.ReportError("conflict", $"{item.Path} has both count and device_ids.", "Keep one of them.");
            requests.Add(request is { Count: 0, Ids.Count: 0 } ? request with { Count = -1 } : request);
        }

        return requests;
    }

    private static void AddRequests(ServiceDeclaration service, IEnumerable<DeviceRequest> requests) =>
        Change(service, d => d with { Requests = [.. d.Requests, .. requests] });

    private static void Change(ServiceDeclaration service, Func<DeviceAccess, DeviceAccess> change)
    {
        var changed = change(service.Container.Devices ?? new DeviceAccess());
        var saysNothing = changed is { Mapped.Count: 0, CgroupRules.Count: 0, Requests.Count: 0 };
        service.Container = service.Container with { Devices = saysNothing ? null : changed };
    }

    private static int ParseCount(YamlValue value)
    {
        if (value.Node is YamlNode.Scalar scalar && scalar.Text.Equals("all", StringComparison.OrdinalIgnoreCase))
            return -1;
        return value.ReadInt(min: -1) ?? 0;
    }

    private static string ReadPermissions(YamlValue value)
    {
        var text = value.ReadOptionalString() ?? "rwm";
        if (text.Any(c => c is not ('r' or 'w' or 'm')))
            value.ReportError(
                "bad_device",
                $"{value.Path} must be a combination of r, w and m, but it is {value.Shown}."
            );
        return text;
    }
}
