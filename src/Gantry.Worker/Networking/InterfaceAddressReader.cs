using System.Net.NetworkInformation;

namespace Gantry.Worker.Networking;

/// <summary>Finds the addresses at which this machine can be reached, from its interfaces.</summary>
internal static class InterfaceAddressReader
{
    // Interfaces that engines create: one per container, and a bridge per network. Ours leads to other nodes.
    private static readonly string[] VirtualInterfacePrefixes = ["docker", "br-", "veth", "gantry"];

    /// <summary>Returns the addresses sorted by interface, without link-local addresses.</summary>
    /// <exception cref="NetworkingException">The interfaces cannot be read.</exception>
    public static IReadOnlyList<string> Read() =>
        [
            .. HostInterfaces
                .Select(i => (i.Name, Addresses: GetAddresses(i)))
                .OrderBy(i => i.Name, StringComparer.Ordinal)
                .SelectMany(i => i.Addresses),
        ];

    private static IReadOnlyList<string> GetAddresses(NetworkInterface network) =>
        network
            is {
                OperationalStatus: OperationalStatus.Up or OperationalStatus.Unknown,
                NetworkInterfaceType: not NetworkInterfaceType.Loopback
            }
        && !VirtualInterfacePrefixes.Any(prefix => network.Name.StartsWith(prefix, StringComparison.Ordinal))
            ?
            [
                .. network
                    .GetIPProperties()
                    .UnicastAddresses.Where(a => !a.Address.IsIPv6LinkLocal)
                    .Select(a => $"{a.Address}")
                    .Order(StringComparer.Ordinal),
            ]
            : [];
}
