using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Networks;

namespace Gantry.Compose.Mapping;

/// <summary>The keys of a top-level network.</summary>
internal static class NetworkSpecMapper
{
    public static readonly ComposeKeyTable<ImmutableRecordBuilder<NetworkSpec>> Table = new(
        "networks.*",
        new Dictionary<string, Action<ImmutableRecordBuilder<NetworkSpec>, YamlValue>>
        {
            ["attachable"] = static (d, v) => d.Value = d.Value with { Attachable = v.ReadBool() ?? false },
            ["driver"] = static (d, v) => d.Value = d.Value with { Driver = v.ReadOptionalString() ?? d.Value.Driver },
            ["driver_opts"] = static (d, v) => d.Value = d.Value with { Options = ReadOptions(v) },
            ["enable_ipv4"] = static (_, v) => CheckIpv4(v),
            ["enable_ipv6"] = static (d, v) => d.Value = d.Value with { EnableIpv6 = v.ReadBool() ?? false },
            ["external"] = static (d, v) => d.Value = d.Value with { External = v.ReadBool() ?? false },
            ["internal"] = static (d, v) => d.Value = d.Value with { Internal = v.ReadBool() ?? false },
            ["ipam"] = static (d, v) => IpamMapper.Table.Read(v, d),
            ["labels"] = static (d, v) => d.Value = d.Value with { Labels = LabelMapper.Read(v) },
            ["name"] = static (d, v) =>
                d.Value = d.Value with { Name = ExternalResourceMapper.ReadName(v) ?? d.Value.Name },
        }
    );

    public static NetworkSpec Read(YamlValue value)
    {
        var builder = new ImmutableRecordBuilder<NetworkSpec>(new NetworkSpec(""));
        Table.Read(value, builder);
        if (builder.Value is { Driver: "overlay", External: false })
            WarnOfOverlayOptions(builder.Value, value);
        if (builder.Value is not { Ipv6Subnet: { } subnet, EnableIpv6: false, External: false } unused)
            return builder.Value;
        value.Log.Warn(
            value.Position,
            "no_effect",
            $"{value.Path} has the IPv6 subnet {subnet}, which has no effect without enable_ipv6.",
            "Add `enable_ipv6: true`, or remove the subnet."
        );
        return unused with { Ipv6Subnet = null, Ipv6Addresses = null };
    }

    // The bridge network that replaces the overlay ignores these options.
    private static void WarnOfOverlayOptions(NetworkSpec network, YamlValue value)
    {
        var unused = network.Options.Keys.Where(key =>
            key == "encrypted" || key.StartsWith("com.docker.network.driver.overlay.", StringComparison.Ordinal)
        );
        foreach (var key in unused)
        {
            value.Log.Warn(
                value.Position,
                "no_effect",
                $"{value.Path} has the option {ComposeProblemCollector.Quote(key)} of Swarm's overlay driver, which has no effect.",
                "Remove it. Gantry connects nodes with WireGuard, which encrypts all traffic between them unless the cluster has `--mesh off`."
            );
        }
    }

    private static void CheckIpv4(YamlValue value)
    {
        if (value.ReadBool() is false)
            value.ReportError(
                "unsupported_value",
                $"{value.Path} is false, but DNS and published ports in Gantry's networks need IPv4.",
                "Remove `enable_ipv4: false`. With `enable_ipv6: true`, containers get both IPv4 and IPv6 addresses."
            );
    }

    // Each node writes the names of its bridges into its firewall rules.
    private static IReadOnlyDictionary<string, string> ReadOptions(YamlValue value)
    {
        var options = value.ReadStringMap();
        if (options.TryGetValue("com.docker.network.bridge.name", out var name) && name.AsSpan().ContainsAny("\"\\*"))
            value.ReportError(
                "bad_name",
                $"{value.Path} names the bridge {ComposeProblemCollector.Quote(name)}, which a firewall rule cannot match.",
                "Use a name without quotes, backslashes and stars."
            );
        return options;
    }
}
