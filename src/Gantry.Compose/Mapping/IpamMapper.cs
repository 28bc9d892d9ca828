using System.Net;
using System.Net.Sockets;
using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Networks;

namespace Gantry.Compose.Mapping;

/// <summary>The keys of <c>ipam</c>: one IPv4 range and one IPv6 range.</summary>
internal static class IpamMapper
{
    public static readonly ComposeKeyTable<IpamPoolDeclaration> ConfigTable = new(
        "networks.*.ipam.config[]",
        new Dictionary<string, Action<IpamPoolDeclaration, YamlValue>>
        {
            ["aux_addresses"] = static (d, v) => d.Rules = d.Rules with { Reserved = ReadReservedAddresses(d, v) },
            ["gateway"] = static (d, v) => d.Rules = d.Rules with { Gateway = ReadAddress(d, v) },
            ["ip_range"] = static (d, v) => d.Rules = d.Rules with { IpRange = ReadSubrange(d, v) },
            ["subnet"] = static (d, v) => d.Subnet = ReadRange(v),
        }
    );

    public static readonly ComposeKeyTable<ImmutableRecordBuilder<NetworkSpec>> Table = new(
        "networks.*.ipam",
        new Dictionary<string, Action<ImmutableRecordBuilder<NetworkSpec>, YamlValue>>
        {
            ["config"] = static (d, v) => ReadConfig(d, v),
            ["driver"] = static (_, v) => CheckDriver(v),
        },
        "options"
    );

    private static void ReadConfig(ImmutableRecordBuilder<NetworkSpec> network, YamlValue value)
    {
        var families = new HashSet<AddressFamily>();
        foreach (var item in value.ReadItems())
        {
            var pool = new IpamPoolDeclaration();
            ConfigTable.Read(item, pool);
            CheckInside(item, pool);
            if (pool.Subnet is not { } subnet)
                continue;
            if (!families.Add(subnet.BaseAddress.AddressFamily))
                item.ReportError(
                    "unsupported_value",
                    $"{value.Path} has more than one subnet of the same IP version; a network can have one IPv4 and one IPv6 subnet.",
                    "Keep one of them."
                );
            else
                network.Value = With(
                    network.Value,
                    subnet,
                    IpamSpec.AreSame(pool.Rules, new IpamSpec()) ? null : pool.Rules
                );
        }
    }

    private static NetworkSpec With(NetworkSpec network, IPNetwork subnet, IpamSpec? ipam) =>
        subnet.BaseAddress.AddressFamily is AddressFamily.InterNetworkV6
            ? network with
            {
                Ipv6Subnet = subnet.ToString(),
                Ipv6Addresses = ipam,
            }
            : network with
            {
                Subnet = subnet.ToString(),
                Addresses = ipam,
            };

    private static void CheckInside(YamlValue item, IpamPoolDeclaration pool)
    {
        foreach (var (declared, address) in pool.Inside)
        {
            if (
                pool.Subnet is null
                && item.Node is Reading.YamlNode.Mapping map
                && map["subnet"] is null or { IsNull: true }
            )
                declared.ReportError(
                    "no_subnet",
                    $"{declared.Path} is {declared.Shown}, but the network has no subnet.",
                    "Add `subnet:`."
                );
            else if (pool.Subnet?.Contains(address) is false)
                declared.ReportError(
                    "bad_address",
                    $"{declared.Path} {declared.Shown} is not in the subnet {pool.Subnet}."
                );
        }
    }

    private static void CheckDriver(YamlValue value)
    {
        if (value.ReadNonEmptyString() is { } driver and not "default")
            value.ReportError(
                "unsupported_value",
                $"{value.Path} is {ComposeProblemCollector.Quote(driver)}, but Gantry assigns IP addresses itself and does not support IPAM drivers.",
                "Remove the driver, or set it to `default`."
            );
    }

    private static IPNetwork? ReadRange(YamlValue value)
    {
        if (value.ReadNonEmptyString() is not { } text)
            return null;
        if (
            IPNetwork.TryParse(text, out var network)
            && IpAddressParser.Parse(network.BaseAddress.ToString()) is not null
            && IpAddressParser.Parse(text[..text.IndexOf('/')]) is not null
        )
            return network;
        value.ReportError(
            "bad_subnet",
            $"{value.Path} must be an IP range in CIDR notation, but it is {value.Shown}.",
            "For example 10.20.0.0/24."
        );
        return null;
    }

    private static string? ReadSubrange(IpamPoolDeclaration pool, YamlValue value)
    {
        if (ReadRange(value) is not { } range)
            return null;
        pool.Inside.Add((value, range.BaseAddress));
        return range.ToString();
    }

    private static string? ReadAddress(IpamPoolDeclaration pool, YamlValue value)
    {
        if (value.ReadNonEmptyString() is not { } text)
            return null;
        if (IpAddressParser.Parse(text) is { } address)
        {
            pool.Inside.Add((value, IPAddress.Parse(address)));
            return address;
        }

        value.ReportError(
            "bad_address",
            $"{value.Path} {value.Shown} is not a valid IP address.",
            "For example 10.20.0.1."
        );
        return null;
    }

    private static SortedDictionary<string, string> ReadReservedAddresses(IpamPoolDeclaration pool, YamlValue value)
    {
        var reserved = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var (entry, member) in value.ReadMembers())
        {
            if (ReadAddress(pool, member) is { } address)
                reserved[entry.Key] = address;
        }

        return reserved;
    }
}
