using System.Net;
using System.Net.Sockets;
using Gantry.Model.Networks;
using Gantry.Worker.Docker.Wire;
using Gantry.Worker.Networking;

namespace Gantry.Worker.Docker;

/// <summary>Networks of this node's engine that Gantry did not create.</summary>
internal static class ExternalNetworkInspector
{
    private const string Bridge = "bridge";
    private const string WithoutAddress = "com.docker.network.bridge.inhibit_ipv4";

    /// <returns>Null if neither DNS names nor published ports can work on the network.</returns>
    public static ExternalNetworkSubnet? FindRange(NetworkDetails network)
    {
        if (FindProblem(network) is not null || FindPool(network) is not var (range, pool))
            return null;

        // Engine 20.10 returns the gateway only if a user set it, and with an ip_range it is not the first address.
        var gateway = ParseAddress(pool.Gateway)
            ?? LocalBridges.FindHostAddress(range)
            ?? NetworkSubnetCalculator.GetGateway(range);
        return new ExternalNetworkSubnet($"{range}", $"{gateway}", network.Internal);
    }

    /// <returns>Why a task cannot join the network, for display; null if it can.</returns>
    public static string? FindProblem(NetworkDetails network)
    {
        const string Advice = "DNS and published ports need a bridge network with an IPv4 subnet";
        if (network.Driver != Bridge)
            return $"it is an external network with the driver '{network.Driver}': {Advice}";
        if (FindPool(network) is null)
            return $"it is an external network without an IPv4 subnet: {Advice}";
        return network.Options.GetValueOrDefault(WithoutAddress) == "true"
            ? $"it is an external network whose bridge has no IP address ({WithoutAddress}): {Advice}"
            : null;
    }

    private static (IPNetwork Range, IpamAddressPool Pool)? FindPool(NetworkDetails network)
    {
        foreach (var pool in network.Addressing?.Config ?? [])
        {
            if (
                IPNetwork.TryParse(pool.Subnet, out var range)
                && range.BaseAddress.AddressFamily == AddressFamily.InterNetwork
            )
                return (range, pool);
        }

        return null;
    }

    // Some engines append the prefix length of the range.
    private static IPAddress? ParseAddress(string? text) =>
        IPAddress.TryParse(text?.Split('/')[0], out var address) && address.AddressFamily == AddressFamily.InterNetwork
            ? address
            : null;
}
