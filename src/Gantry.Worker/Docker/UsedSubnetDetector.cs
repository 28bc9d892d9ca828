using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Gantry.Model.Networks;
using Gantry.Model.Nodes;
using Gantry.Model.Wire;
using Gantry.Worker.Docker.Wire;
using Gantry.Worker.Networking;

namespace Gantry.Worker.Docker;

/// <summary>Finds the address ranges in use on this machine.</summary>
internal static class UsedSubnetDetector
{
    /// <summary>Ranges that the machine reaches through its own interfaces: its networks, and what a VPN routes to itself.</summary>
    /// <exception cref="NetworkingException">They cannot be read.</exception>
    public static IReadOnlyList<string> OfInterfaces() => [.. LocalSubnet.ReadAll().Select(connected => $"{connected.Range}").Distinct()];

    public static IEnumerable<string> Ranges(this NetworkIpamConfig? addressing) =>
        (addressing?.Config ?? []).Select(c => c.Subnet).OfType<string>().Where(s => !NetworkSubnetCalculator.IsIpv6(s));

    public static bool HasRange(this NetworkIpamConfig? addressing, string subnet) => addressing.Ranges().Contains(subnet);
}

/// <summary>Networks of this node's engine that Gantry did not create.</summary>
internal static class ExternalNetworkInspector
{
    private const string Bridge = "bridge";
    private const string WithoutAddress = "com.docker.network.bridge.inhibit_ipv4";

    /// <returns>Null if neither DNS names nor published ports can work on the network.</returns>
    public static ExternalNetworkSubnet? RangeOf(NetworkDetails network)
    {
        if (Problem(network) is not null || PoolOf(network) is not var (range, pool))
            return null;

        // Engine 20.10 returns the gateway only if a user set it, and with an ip_range it is not the first address.
        var gateway = ParseAddress(pool.Gateway) ?? LocalBridges.AddressIn(range) ?? NetworkSubnetCalculator.GatewayOf(range);
        return new ExternalNetworkSubnet($"{range}", $"{gateway}", network.Internal);
    }

    /// <returns>Why a task cannot join the network, for people; null if it can.</returns>
    public static string? Problem(NetworkDetails network)
    {
        const string Advice = "DNS and published ports need a bridge network with an IPv4 subnet";
        if (network.Driver != Bridge)
            return $"it is an external network with the driver '{network.Driver}': {Advice}";
        if (PoolOf(network) is null)
            return $"it is an external network without an IPv4 subnet: {Advice}";
        return network.Options.GetValueOrDefault(WithoutAddress) == "true"
            ? $"it is an external network whose bridge has no IP address ({WithoutAddress}): {Advice}"
            : null;
    }

    private static (IPNetwork Range, IpamAddressPool Pool)? PoolOf(NetworkDetails network)
    {
        foreach (var pool in network.Addressing?.Config ?? [])
        {
            if (IPNetwork.TryParse(pool.Subnet, out var range) && range.BaseAddress.AddressFamily == AddressFamily.InterNetwork)
                return (range, pool);
        }

        return null;
    }

    // Some engines append the prefix length of the range.
    private static IPAddress? ParseAddress(string? text) =>
        IPAddress.TryParse(text?.Split('/')[0], out var address) && address.AddressFamily == AddressFamily.InterNetwork ? address : null;
}

/// <summary>Address ranges that the manager assigned to our networks but the engine could not use.</summary>
/// <param name="interfaces">Ranges of the machine's interfaces, CIDR.</param>
internal sealed class RejectedAddressRanges(Func<IReadOnlyList<string>> interfaces)
{
    private readonly ConcurrentDictionary<string, string> _refused = new(StringComparer.Ordinal);

    /// <summary>Each one is reported until the manager assigns another range.</summary>
    public IReadOnlyList<SubnetConflict> Among(IReadOnlyDictionary<string, AssignedNetwork> assigned) =>
    [
        .. _refused.Where(r => assigned.GetValueOrDefault(r.Key)?.Subnet == r.Value)
            .OrderBy(r => r.Key, StringComparer.Ordinal)
            .Select(r => new SubnetConflict(r.Key, r.Value)),
    ];

    public bool IsUsable(AssignedNetwork assigned, string subnet) => !IsGivenUp(assigned, subnet) && !IsOnInterface(subnet);

    /// <summary>
    /// Once reported to the manager, a range is not used any more, even if it is free by now: the manager is already assigning
    /// another one, which would then reach a network that has containers. If there is no other range, it is tried again.
    /// </summary>
    public bool IsGivenUp(AssignedNetwork assigned, string subnet) =>
        assigned.Problem is null && _refused.GetValueOrDefault(assigned.Spec.Name) == subnet;

    public SubnetUnavailableException Refuse(AssignedNetwork assigned, string subnet, Exception? cause)
    {
        var network = assigned.Spec.Name;
        _refused[network] = subnet;
        return assigned.Problem is { } problem ? SubnetUnavailableException.NotGiven(network, problem) : SubnetUnavailableException.Taken(network, subnet, cause);
    }

    public void Accept(AssignedNetwork assigned) => _refused.TryRemove(assigned.Spec.Name, out _);

    // The engine would accept it, but packets would take only one of the two routes.
    private bool IsOnInterface(string subnet)
    {
        try
        {
            return interfaces().Any(range => NetworkSubnetCalculator.Overlap(range, subnet));
        }
        catch (NetworkingException)
        {
            return false;
        }
    }
}

/// <summary>A network has no usable address range yet. The manager assigns one as soon as it can, so the task waits and retries.</summary>
internal sealed class SubnetUnavailableException : Exception
{
    private SubnetUnavailableException(string message, Exception? cause)
        : base(message, cause)
    {
    }

    /// <param name="problem">The manager's reason; null if it has not sent one yet.</param>
    public static SubnetUnavailableException NotGiven(string network, string? problem) =>
        new(problem ?? $"Network '{network}' has no subnet on this node yet; waiting for the manager to assign one.", cause: null);

    /// <summary>All addresses of the node's blocks are in use; the manager gives further ones as soon as it sees the task.</summary>
    /// <param name="problem">The manager's reason; null if it has not sent one yet.</param>
    public static SubnetUnavailableException Full(string network, string? problem) =>
        new(problem ?? $"Network '{network}' has no free IP addresses on this node; waiting for the manager to assign more.", cause: null);

    public static SubnetUnavailableException Ipv6Full(string network, string subnet) =>
        new($"Network '{network}' has no free IPv6 addresses on this node. If this lasts, subnet {subnet} is full: stop tasks that use the network, or give it a larger subnet.", cause: null);

    /// <summary>The engine has finished a call of a worker that is gone.</summary>
    public static SubnetUnavailableException JustCreated(string network, Exception cause) =>
        new($"Network '{network}' was created at the same time by an earlier request; trying again.", cause);

    /// <summary>A network that is being removed still has the range.</summary>
    public static SubnetUnavailableException StillUsed(string network, string subnet, string by, Exception cause) =>
        new($"Network '{network}' is waiting for network '{by}' to be removed, because both use the subnet {subnet}.", cause);

    /// <summary>Something else on this node took the range after it was assigned and before the network was created.</summary>
    public static SubnetUnavailableException Taken(string network, string subnet, Exception? cause) =>
        new($"Subnet {subnet} of network '{network}' is in use by another network on this node; waiting for another subnet from the manager.", cause);
}

/// <summary>The networks of this node, from the engine's list.</summary>
/// <param name="ForeignRanges">Ranges used by the engine's other networks and the machine's interfaces, CIDR. We cannot assign these.</param>
/// <param name="Made">Our assigned networks, with the settings that the engine reports.</param>
internal sealed record NodeNetworkList(IReadOnlyList<string> ForeignRanges, IReadOnlyList<NetworkSpec> Made);
