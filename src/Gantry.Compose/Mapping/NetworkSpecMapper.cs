using Gantry.Compose.Values;
using Gantry.Model.Networks;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Volumes;

namespace Gantry.Compose.Mapping;

/// <summary>The keys of a top-level network.</summary>
internal static class NetworkSpecMapper
{
    public static readonly ComposeKeyTable<ImmutableRecordBuilder<NetworkSpec>> Table = new(
        "networks.*",
        new Dictionary<string, Action<ImmutableRecordBuilder<NetworkSpec>, YamlValue>>
        {
            ["attachable"] = static (d, v) => d.Value = d.Value with { Attachable = v.Bool() ?? false },
            ["driver"] = static (d, v) => d.Value = d.Value with { Driver = v.WordIfAny() ?? d.Value.Driver },
            ["driver_opts"] = static (d, v) => d.Value = d.Value with { Options = v.Texts() },
            ["enable_ipv4"] = static (_, v) => CheckIpv4(v),
            ["enable_ipv6"] = static (d, v) => d.Value = d.Value with { EnableIpv6 = v.Bool() ?? false },
            ["external"] = static (d, v) => d.Value = d.Value with { External = v.Bool() ?? false },
            ["internal"] = static (d, v) => d.Value = d.Value with { Internal = v.Bool() ?? false },
            ["ipam"] = static (d, v) => IpamMapper.Table.Read(v, d),
            ["labels"] = static (d, v) => d.Value = d.Value with { Labels = LabelMapper.Read(v) },
            ["name"] = static (d, v) => d.Value = d.Value with { Name = ExternalResourceMapper.ReadName(v) ?? d.Value.Name },
        });

    public static NetworkSpec Read(YamlValue value)
    {
        var draft = new ImmutableRecordBuilder<NetworkSpec>(new NetworkSpec(""));
        Table.Read(value, draft);
        if (draft.Value is { Driver: "overlay", External: false })
            WarnOfOverlayOptions(draft.Value, value);
        if (draft.Value is not { Ipv6Subnet: { } subnet, EnableIpv6: false, External: false } unused)
            return draft.Value;
        value.Log.Warn(value.Position, "no_effect", $"{value.Path} has the IPv6 subnet {subnet}, which has no effect without enable_ipv6.", "Add `enable_ipv6: true`, or remove the subnet.");
        return unused with { Ipv6Subnet = null, Ipv6Addresses = null };
    }

    // The bridge that stands in for it ignores them.
    private static void WarnOfOverlayOptions(NetworkSpec network, YamlValue value)
    {
        var unused = network.Options.Keys.Where(key => key == "encrypted" || key.StartsWith("com.docker.network.driver.overlay.", StringComparison.Ordinal));
        foreach (var key in unused)
        {
            value.Log.Warn(
                value.Position,
                "no_effect",
                $"{value.Path} has the option {ComposeProblemCollector.Quote(key)} of Swarm's overlay driver, which has no effect.",
                "Remove it. Gantry connects nodes with WireGuard, which encrypts all traffic between them unless the cluster has `--mesh off`.");
        }
    }

    private static void CheckIpv4(YamlValue value)
    {
        if (value.Bool() is false)
            value.Error("unsupported_value", $"{value.Path} is false, but DNS and published ports in Gantry's networks need IPv4.", "Remove `enable_ipv4: false`. With `enable_ipv6: true`, containers get both IPv4 and IPv6 addresses.");
    }
}

/// <summary>The keys of a top-level volume.</summary>
internal static class VolumeSpecMapper
{
    public static readonly ComposeKeyTable<ImmutableRecordBuilder<VolumeSpec>> Table = new(
        "volumes.*",
        new Dictionary<string, Action<ImmutableRecordBuilder<VolumeSpec>, YamlValue>>
        {
            ["driver"] = static (d, v) => d.Value = d.Value with { Driver = v.WordIfAny() ?? d.Value.Driver },
            ["driver_opts"] = static (d, v) => d.Value = d.Value with { Options = v.Texts() },
            ["external"] = static (d, v) => d.Value = d.Value with { External = v.Bool() ?? false },
            ["labels"] = static (d, v) => d.Value = d.Value with { Labels = LabelMapper.Read(v) },
            ["name"] = static (d, v) => d.Value = d.Value with { Name = VolumeNameMapper.Read(v) ?? d.Value.Name },
        });

    /// <summary>
    /// Resolves the path of a local volume with <c>o: bind</c>. It is really a bind mount: its device is a host path
    /// relative to the project folder, and the model gets the absolute path.
    /// </summary>
    public static VolumeSpec WithHostPath(VolumeSpec volume, YamlValue value, Bundle bundle)
    {
        if (!volume.Options.TryGetValue("device", out var device) || !volume.Options.TryGetValue("o", out var options) || !IsBind(options) || volume.Driver is not "local")
            return volume;
        if (PathNormalizer.Resolve(device, bundle.ProjectDirectory, bundle.Variables.GetValueOrDefault("HOME")) is { } path)
            return volume with { Options = new SortedDictionary<string, string>(volume.Options.ToDictionary(), StringComparer.Ordinal) { ["device"] = path } };
        value.Error("bad_volume", $"{value.Path}: cannot resolve the path {ComposeProblemCollector.Quote(device)}, because the project directory or HOME is unknown.", "Use an absolute path.");
        return volume;
    }

    public static bool IsBind(string options) => options.Split(',').Any(o => o.Trim() is "bind" or "rbind");
}

/// <summary><c>external</c> and <c>name</c> of networks and volumes.</summary>
internal static class ExternalResourceMapper
{
    public static string? ReadName(YamlValue value)
    {
        if (value.WordIfAny() is not { } name)
            return null;
        if (ResourceNameValidator.IsEngineName(name))
            return name;
        if (SwarmTemplateValidator.Refuse(name, value))
            return null;
        value.Error("bad_name", $"{value.Path} {value.Shown} is not a valid name: use letters, digits and _ . - and start with a letter or digit.");
        return null;
    }

    /// <summary>Reports settings beside <c>external</c>. An external object is created elsewhere, so they have no effect.</summary>
    /// <param name="isRefused">As in compose-go: true for volumes, where this is an error; for others the settings are ignored.</param>
    public static void CheckNothingElse(YamlValue thing, bool isRefused)
    {
        foreach (var (entry, _) in thing.Members())
        {
            if (entry.Key is "external" or "name" || entry.Value.IsNull || entry.Key.StartsWith("x-", StringComparison.Ordinal))
                continue;
            var (at, hint) = (entry.KeyPosition, $"Remove '{entry.Key}', or remove 'external'.");
            if (isRefused)
                thing.Log.Error(at, "external_conflict", $"{thing.Path} is external, so {ComposeProblemCollector.Quote(entry.Key)} would have no effect.", hint);
            else
                thing.Log.Warn(at, "external_conflict", $"{thing.Path} is external, so {ComposeProblemCollector.Quote(entry.Key)} has no effect.", hint);
        }
    }
}

/// <summary><c>networks</c> of a service in long form.</summary>
internal static class NetworkAttachmentMapper
{
    public static readonly ComposeKeyTable<ImmutableRecordBuilder<NetworkAttachment>> Table = new(
        "services.*.networks.*",
        new Dictionary<string, Action<ImmutableRecordBuilder<NetworkAttachment>, YamlValue>>
        {
            ["aliases"] = static (d, v) => d.Value = d.Value with { Aliases = v.Words() },
            ["driver_opts"] = static (d, v) => d.Value = d.Value with { DriverOptions = v.Texts() },
            ["gw_priority"] = static (d, v) => d.Value = d.Value with { GatewayPriority = v.Int(least: int.MinValue) },
            ["interface_name"] = static (d, v) => d.Value = d.Value with { InterfaceName = ReadInterfaceName(v) },
            ["ipv4_address"] = static (d, v) => d.Value = d.Value with { Ipv4Address = Address(v) },
            ["ipv6_address"] = static (d, v) => d.Value = d.Value with { Ipv6Address = Address6(v) },
            ["link_local_ips"] = static (d, v) => d.Value = d.Value with { LinkLocalIps = NetworkSettingsMapper.Addresses(v, "For example 169.254.8.7.") },
            ["mac_address"] = static (d, v) => d.Value = d.Value with { MacAddress = NetworkSettingsMapper.MacAddress(v) },
            ["priority"] = static (d, v) => d.Value = d.Value with { Priority = v.Int(least: int.MinValue) ?? 0 },
        });

    public static void Read(ServiceDeclaration service, YamlValue value)
    {
        service.Networks = [];
        foreach (var (entry, member) in value.Members())
        {
            var draft = new ImmutableRecordBuilder<NetworkAttachment>(new NetworkAttachment(entry.Key, []));
            Table.Read(member, draft);
            service.Networks.Add((entry.Key, draft.Value, entry.KeyPosition));
        }
    }

    // source: Linux net/core/dev.c, dev_valid_name
    private static string? ReadInterfaceName(YamlValue value)
    {
        var name = value.WordIfAny();
        if (name is not null && (name.Length > 15 || name is "." or ".." or "lo" || name.Any(c => c is <= ' ' or > '~' or '/' or ':')))
            value.Error("bad_name", $"{value.Path} {value.Shown} is not a valid name for a network interface.", "Use up to 15 letters and digits, for example eth1.");
        return name;
    }

    private static string? Address(YamlValue value)
    {
        if (value.WordIfAny() is not { } text || IpAddressParser.IsV4(text))
            return value.WordIfAny();
        value.Error("bad_address", $"{value.Path} {value.Shown} is not an IPv4 address.");
        return null;
    }

    private static string? Address6(YamlValue value)
    {
        if (value.WordIfAny() is not { } text)
            return null;
        if (IpAddressParser.Parse(text) is { } address && !IpAddressParser.IsV4(address))
            return address;
        value.Error("bad_address", $"{value.Path} {value.Shown} is not an IPv6 address.");
        return null;
    }
}
