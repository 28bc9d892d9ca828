using System.Net.NetworkInformation;
using System.Net.Sockets;
using Gantry.Worker.Networking;

namespace Gantry.Nodes.Settings;

/// <summary>Guesses the address at which others reach this machine.</summary>
internal static class AdvertiseAddressDetector
{
    private const string LoopbackAddress = "127.0.0.1";

    /// <returns>
    /// The first IPv4 address of an interface that is up and not loopback; loopback if there is none.
    /// </returns>
    public static string Detect() =>
        HostInterfaces
            .Select(i => i)
            .Where(i =>
                i.OperationalStatus == OperationalStatus.Up && i.NetworkInterfaceType != NetworkInterfaceType.Loopback
            )
            .OrderByDescending(i => i.GetIPProperties().GatewayAddresses.Count)
            .ThenBy(i => i.Name, StringComparer.Ordinal)
            .SelectMany(i => i.GetIPProperties().UnicastAddresses)
            .Where(a => a.Address.AddressFamily == AddressFamily.InterNetwork)
            .Select(a => a.Address.ToString())
            .FirstOrDefault()
        ?? LoopbackAddress;
}
