using System.Net;
using Gantry.Model.Networks;
using Gantry.Wire;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Docker.Mapping;

/// <summary>Converts a network's spec to the body of the engine's create call, and back.</summary>
internal static class NetworkCreateRequestMapper
{
    // The engine adds options of its own (default-network-opts, and those of IPv4 and IPv6 since 28). This label lists
    // those from the compose file, to tell them apart later.
    private const string OptionNames = "dev.gantry.options";

    /// <summary>Marks a network that our rules keep internal, not the engine's.</summary>
    private const string ClosedLabel = "dev.gantry.internal";

    /// <param name="subnet">
    /// This node's range, CIDR; its first address is the node's unless the compose file sets another.
    /// </param>
    public static CreateNetworkRequest ToRequest(AssignedNetwork network, string clusterId, string subnet)
    {
        var spec = network.Spec;
        List<IpamAddressPool> pools =
        [
            BuildPool(
                subnet,
                $"{NetworkSubnetCalculator.GetGateway(IPNetwork.Parse(subnet), spec.Addresses?.Gateway)}",
                spec.Addresses,
                network.Blocks
            ),
        ];
        if (spec.GetIpv6Subnet(clusterId) is { } ipv6)
            pools.Add(
                BuildPool(
                    ipv6,
                    $"{NetworkSubnetCalculator.GetGateway(IPNetwork.Parse(ipv6), spec.Ipv6Addresses?.Gateway)}",
                    spec.Ipv6Addresses,
                    network.Ipv6Blocks
                )
            );
        return new CreateNetworkRequest(spec.Name)
        {
            Driver = GetEngineDriver(spec),

            // The engine's isolation would also block containers on other nodes, so our own rules isolate the network
            // instead.
            Internal = spec is { Internal: true, SpansNodes: false } ? true : null,
            Attachable = spec.Attachable ? true : null,
            Options = spec.Options.Count > 0 ? spec.Options : null,
            Labels = BuildLabels(spec, network.Stack, clusterId),
            EnableIpv6 = spec.EnableIpv6 ? true : null,
            Addressing = new NetworkIpamConfig { Config = pools },
        };
    }

    private static string GetEngineDriver(NetworkSpec spec) => spec.IsBridge ? "bridge" : spec.Driver;

    /// <param name="blocks">The engine gives addresses from the first to containers that are not Gantry's.</param>
    private static IpamAddressPool BuildPool(
        string subnet,
        string gateway,
        IpamSpec? ipam,
        IReadOnlyList<string> blocks
    ) =>
        new(
            subnet,
            gateway,
            blocks is [var first, ..] ? first : ipam?.IpRange,
            ipam is { Reserved.Count: > 0 } ? ipam.Reserved : null
        );

    /// <summary>Reconstructs a network's spec from the engine's data, as far as the engine returns it.</summary>
    /// <param name="desired">Tells which options to compare if a network has no list of them, because it was created
    /// without options or by an earlier release.</param>
    public static NetworkSpec ToSpec(NetworkDetails existing, NetworkSpec desired)
    {
        var counted = existing.Labels.GetValueOrDefault(OptionNames)?.Split(' ') ?? desired.Options.Keys;
        return new NetworkSpec(existing.Name)
        {
            Driver =
                existing.Driver is null || existing.Driver == GetEngineDriver(desired)
                    ? desired.Driver
                    : existing.Driver,
            Internal = existing.Internal || existing.Labels.ContainsKey(ClosedLabel),
            Attachable = existing.Attachable,
            Subnet = existing.Addressing.GetRanges().FirstOrDefault(),
            Addresses = ToIpamSpec(existing, desired.Addresses, isIpv6: false, hasBlocks: desired.HasOneSubnet),
            EnableIpv6 = existing.EnableIpv6,
            Ipv6Subnet =
                existing.EnableIpv6 && desired.Ipv6Subnet is not null ? FindPool(existing, isIpv6: true)?.Subnet : null,
            Ipv6Addresses = desired.Ipv6Subnet is null
                ? null
                : ToIpamSpec(existing, desired.Ipv6Addresses, isIpv6: true, hasBlocks: desired.SpansNodes),
            Options = existing.Options.Where(o => counted.Contains(o.Key)).ToDictionary(),
            Labels = GantryObjectLabels.FromFile(existing.Labels, desired.Labels),
        };
    }

    // The engine returns a gateway even if the compose file sets none.
    /// <param name="hasBlocks">The range is one that the manager chose within the file's.</param>
    private static IpamSpec? ToIpamSpec(NetworkDetails existing, IpamSpec? desired, bool isIpv6, bool hasBlocks)
    {
        if (FindPool(existing, isIpv6) is not { } pool)
            return null;
        var isUsual =
            pool.Subnet is null
            || pool.Gateway is null
            || pool.Gateway == $"{NetworkSubnetCalculator.GetGateway(IPNetwork.Parse(pool.Subnet))}";
        var ipam = new IpamSpec
        {
            Gateway = desired?.Gateway is null && isUsual ? null : pool.Gateway,
            IpRange =
                hasBlocks ? desired?.IpRange
                : pool.IpRange is { Length: > 0 } range ? range
                : null,
            Reserved = pool.AuxiliaryAddresses ?? new Dictionary<string, string>(),
        };
        return IpamSpec.AreSame(ipam, new IpamSpec()) ? null : ipam;
    }

    private static IpamAddressPool? FindPool(NetworkDetails existing, bool isIpv6) =>
        existing.Addressing?.Config?.FirstOrDefault(p =>
            p.Subnet is { } subnet && NetworkSubnetCalculator.IsIpv6(subnet) == isIpv6
        );

    private static Dictionary<string, string> BuildLabels(NetworkSpec spec, string? stack, string clusterId)
    {
        var labels = GantryObjectLabels.Build(clusterId, stack, spec.Labels);
        if (spec is { Internal: true, SpansNodes: true })
            labels[ClosedLabel] = "true";
        if (spec.Options.Count > 0)
            labels[OptionNames] = string.Join(' ', spec.Options.Keys.Order(StringComparer.Ordinal));
        return labels;
    }
}
