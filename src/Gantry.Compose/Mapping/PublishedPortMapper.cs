using Gantry.Compose.LongForms;
using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>Maps <c>ports</c> in long form.</summary>
internal static class PublishedPortMapper
{
    private static readonly Dictionary<string, PublishMode> Modes = new()
    {
        ["ingress"] = PublishMode.Ingress,
        ["host"] = PublishMode.Host,
    };

    private static readonly Dictionary<string, string> Protocols = new(StringComparer.OrdinalIgnoreCase)
    {
        ["tcp"] = "tcp",
        ["udp"] = "udp",
        ["sctp"] = "sctp",
    };

    public static readonly ComposeKeyTable<ImmutableRecordBuilder<PublishedPort>> Table = new(
        "services.*.ports[]",
        new Dictionary<string, Action<ImmutableRecordBuilder<PublishedPort>, YamlValue>>
        {
            ["app_protocol"] = static (d, v) => d.Value = d.Value with { AppProtocol = v.ReadOptionalString() },
            ["host_ip"] = static (d, v) => d.Value = d.Value with { HostIp = ReadHostIp(v) },
            ["mode"] = static (d, v) =>
                d.Value = v.TryChoice(Modes, out var mode) ? d.Value with { Mode = mode } : d.Value,
            ["name"] = static (d, v) => d.Value = d.Value with { Name = v.ReadOptionalString() },
            ["protocol"] = static (d, v) =>
                d.Value = v.TryChoice(Protocols, out var protocol) ? d.Value with { Protocol = protocol } : d.Value,
            ["published"] = static (d, v) => d.Value = WithPublished(d.Value, v),
            ["target"] = static (d, v) => d.Value = d.Value with { Target = ReadTarget(v) },
        }
    );

    public static void Read(ServiceDeclaration service, YamlValue value)
    {
        foreach (var item in value.ReadItems())
        {
            var builder = new ImmutableRecordBuilder<PublishedPort>(new PublishedPort(0));
            Table.Read(item, builder);
            if (builder.Value is { ChosenFrom: { } range, Mode: PublishMode.Host })
                item.ReportError(
                    "unsupported_value",
                    $"{item.Path} cannot publish one port of the range {range} in host mode, because each node could choose a different port.",
                    "Use a single port, or remove `mode` to publish the same port on every node."
                );
            else if (builder.Value.Target > 0)
                service.Ports.Add(builder.Value);
            else if (item.Node is YamlNode.Mapping map && map["target"] is null or { IsNull: true })
                item.ReportError("bad_port", $"{item.Path} has no target.", "Add `target:` with the container port.");
        }
    }

    private static int ReadTarget(YamlValue value)
    {
        var target =
            value.ReadScalar() is { } text && PortRange.Parse(text) is { Count: 1, First: > 0 } range ? range.First : 0;
        if (target == 0)
            value.ReportError("bad_port", $"{value.Path} must be a port from 1 to 65535, but it is {value.Shown}.");
        return target;
    }

    private static PublishedPort WithPublished(PublishedPort port, YamlValue value)
    {
        if (value.ReadScalar() is not { } text || text.Length == 0)
            return port;
        switch (PortRange.Parse(text))
        {
            case { Count: 1 } one:
                return port with { Published = one.First };
            case { First: > 0 } range:
                return port with { ChosenFrom = new PublishedPortRange(range.First, range.Last) };
            default:
                value.ReportError(
                    "bad_port",
                    $"{value.Path} must be a port from 0 to 65535 or a port range, but it is {value.Shown}."
                );
                return port;
        }
    }

    private static string? ReadHostIp(YamlValue value)
    {
        if (value.IsEmptyText)
            PortNormalizer.OpenToAll(value);
        if (value.ReadString() is not { Length: > 0 } text)
            return null;
        if (IpAddressParser.Parse(text) is { } address)
            return address;
        value.ReportError(
            "bad_address",
            $"{value.Path} {ComposeProblemCollector.Quote(text)} is not a valid IP address.",
            "Use a complete address, for example 127.0.0.1."
        );
        return null;
    }
}
