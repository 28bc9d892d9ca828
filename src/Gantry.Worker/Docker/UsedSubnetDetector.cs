using Gantry.Model.Networks;
using Gantry.Worker.Docker.Wire;
using Gantry.Worker.Networking;

namespace Gantry.Worker.Docker;

/// <summary>Finds the address ranges in use on this machine.</summary>
internal static class UsedSubnetDetector
{
    /// <summary>
    /// Ranges that the machine reaches through its own interfaces: its networks, and what a VPN routes to itself.
    /// </summary>
    /// <exception cref="NetworkingException">The interfaces cannot be read.</exception>
    public static IReadOnlyList<string> GetInterfaceRanges() =>
        [.. LocalSubnet.ReadAll().Select(connected => $"{connected.Range}").Distinct()];

    public static IEnumerable<string> GetRanges(this NetworkIpamConfig? addressing) =>
        (addressing?.Config ?? [])
            .Select(c => c.Subnet)
            .OfType<string>()
            .Where(s => !NetworkSubnetCalculator.IsIpv6(s));

    public static bool HasRange(this NetworkIpamConfig? addressing, string subnet) =>
        addressing.GetRanges().Contains(subnet);
}

/// <summary>The networks of this node, from the engine's list.</summary>
/// <param name="ForeignRanges">
/// Ranges used by the engine's other networks and the machine's interfaces, CIDR. We cannot assign these.
/// </param>
/// <param name="Created">Our assigned networks, with the settings that the engine reports.</param>
internal sealed record NodeNetworkList(IReadOnlyList<string> ForeignRanges, IReadOnlyList<NetworkSpec> Created);
