using Gantry.Compose.Values;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>Maps <c>networks</c> of a service in long form.</summary>
internal static class NetworkAttachmentMapper
{
    public static readonly ComposeKeyTable<ImmutableRecordBuilder<NetworkAttachment>> Table = new(
        "services.*.networks.*",
        new Dictionary<string, Action<ImmutableRecordBuilder<NetworkAttachment>, YamlValue>>
        {
            ["aliases"] = static (d, v) => d.Value = d.Value with { Aliases = v.ReadStringList() },
            ["driver_opts"] = static (d, v) => d.Value = d.Value with { DriverOptions = v.ReadStringMap() },
            ["gw_priority"] = static (d, v) =>
                d.Value = d.Value with { GatewayPriority = v.ReadInt(min: int.MinValue) },
            ["interface_name"] = static (d, v) => d.Value = d.Value with { InterfaceName = ReadInterfaceName(v) },
            ["ipv4_address"] = static (d, v) => d.Value = d.Value with { Ipv4Address = ReadAddress(v) },
            ["ipv6_address"] = static (d, v) => d.Value = d.Value with { Ipv6Address = ReadIpv6Address(v) },
            ["link_local_ips"] = static (d, v) =>
                d.Value = d.Value with
                {
                    LinkLocalIps = NetworkSettingsMapper.ReadAddresses(v, "For example 169.254.8.7."),
                },
            ["mac_address"] = static (d, v) =>
                d.Value = d.Value with { MacAddress = NetworkSettingsMapper.ReadMacAddress(v) },
            ["priority"] = static (d, v) => d.Value = d.Value with { Priority = v.ReadInt(min: int.MinValue) ?? 0 },
        }
    );

    public static void Read(ServiceDeclaration service, YamlValue value)
    {
        service.Networks = [];
        foreach (var (entry, member) in value.ReadMembers())
        {
            var builder = new ImmutableRecordBuilder<NetworkAttachment>(new NetworkAttachment(entry.Key, []));
            Table.Read(member, builder);
            service.Networks.Add((entry.Key, builder.Value, entry.KeyPosition));
        }
    }

    // source: Linux net/core/dev.c, dev_valid_name
    private static string? ReadInterfaceName(YamlValue value)
    {
        var name = value.ReadOptionalString();
        if (
            name is not null
            && (name.Length > 15 || name is "." or ".." or "lo" || name.Any(c => c is <= ' ' or > '~' or '/' or ':'))
        )
            value.ReportError(
                "bad_name",
                $"{value.Path} {value.Shown} is not a valid name for a network interface.",
                "Use up to 15 letters and digits, for example eth1."
            );
        return name;
    }

    private static string? ReadAddress(YamlValue value)
    {
        if (value.ReadOptionalString() is not { } text || IpAddressParser.IsV4(text))
            return value.ReadOptionalString();
        value.ReportError("bad_address", $"{value.Path} {value.Shown} is not an IPv4 address.");
        return null;
    }

    private static string? ReadIpv6Address(YamlValue value)
    {
        if (value.ReadOptionalString() is not { } text)
            return null;
        if (IpAddressParser.Parse(text) is { } address && !IpAddressParser.IsV4(address))
            return address;
        value.ReportError("bad_address", $"{value.Path} {value.Shown} is not an IPv6 address.");
        return null;
    }
}
