using System.Net;
using System.Net.NetworkInformation;

namespace Gantry.Worker.Networking;

/// <summary>
/// Finds the host's interfaces with container subnets, and applies the kernel settings that we need on them.
/// </summary>
internal static class LocalBridges
{
    private const string Settings = "/proc/sys/net/ipv4/conf";
    private const string Neighbours = "/proc/sys/net/ipv4/neigh";
    private const string Interfaces = "/sys/class/net";

    /// <returns>Nothing for subnets whose bridge does not exist (yet).</returns>
    public static IReadOnlyList<LocalSubnet> FindInSubnets(IReadOnlyList<IPNetwork> subnets) =>
        subnets.Count == 0
            ? []
            : [.. LocalSubnet.ReadAll().Where(c => subnets.Any(s => s.Contains(c.Range.BaseAddress)))];

    /// <returns>This host's address in a range; null if it has none.</returns>
    public static IPAddress? FindHostAddress(IPNetwork range) =>
        HostInterfaces.Select(GetAddresses).SelectMany(addresses => addresses).FirstOrDefault(range.Contains);

    /// <summary>Whether an address belongs to this host.</summary>
    public static bool IsLocal(IPAddress address) =>
        IPAddress.IsLoopback(address)
        || HostInterfaces.Select(GetAddresses).Any(addresses => addresses.Contains(address));

    /// <summary>
    /// Sets whether the host may send packets from 127.0.0.1 over this bridge, which published ports need to answer on
    /// loopback. Does nothing if the bridge no longer exists.
    /// </summary>
    /// <returns>Whether the setting had to be changed.</returns>
    public static async Task<bool> SetRouteLocalnetAsync(string bridge, bool on, CancellationToken ct)
    {
        var file = Path.Combine(Settings, bridge, "route_localnet");
        return await SetAsync(file, on, "Without this setting, published ports do not respond on 127.0.0.1.", ct);
    }

    /// <summary>Turns IPv4 forwarding on again. The engine does that only at its start.</summary>
    /// <returns>Whether the setting had to be changed.</returns>
    public static Task<bool> EnableForwardingAsync(CancellationToken ct) =>
        SetAsync(
            "/proc/sys/net/ipv4/ip_forward",
            on: true,
            "Without this setting, no other machine reaches the containers.",
            ct
        );

    /// <summary>
    /// Enables proxy ARP on a bridge, so that the host answers for addresses of the subnet that it routes elsewhere.
    /// Removes the kernel's default delay of up to 0.8 s. Does nothing if the bridge no longer exists.
    /// </summary>
    public static async Task EnableProxyArpAsync(string bridge, CancellationToken ct)
    {
        const string Consequence =
            "Without this setting, containers cannot reach containers of the same network on other nodes.";
        await SetAsync(Path.Combine(Neighbours, bridge, "proxy_delay"), on: false, Consequence, ct);
        await SetAsync(Path.Combine(Settings, bridge, "proxy_arp"), on: true, Consequence, ct);
    }

    /// <summary>
    /// Enables proxy NDP for IPv6, where the host answers only for addresses that it has an entry for.
    /// </summary>
    public static async Task EnableProxyNdpAsync(string bridge, CancellationToken ct)
    {
        const string Consequence = "Without this setting, containers cannot reach services over IPv6.";
        await SetAsync($"/proc/sys/net/ipv6/neigh/{bridge}/proxy_delay", on: false, Consequence, ct);
        await SetAsync($"/proc/sys/net/ipv6/conf/{bridge}/proxy_ndp", on: true, Consequence, ct);

        // Containers confirm a known neighbour with a unicast solicitation. For those, older kernels check only the
        // "all" setting.
        await SetAsync("/proc/sys/net/ipv6/conf/all/proxy_ndp", on: true, Consequence, ct);
    }

    /// <returns>A folder for each network interface. Unlike <see cref="ListPorts"/>, this follows no links.</returns>
    public static IReadOnlyList<string> ListInterfaces() => Directory.GetDirectories(Settings);

    /// <returns>
    /// Folders of the bridge's ports, one for each container on it; none if the bridge no longer exists.
    /// </returns>
    public static IReadOnlyList<string> ListPorts(string bridge)
    {
        var ports = Path.Combine(Interfaces, bridge, "brif");
        try
        {
            return Directory.GetFileSystemEntries(ports);
        }
        catch (DirectoryNotFoundException)
        {
            return [];
        }
    }

    /// <summary>
    /// Lets a container reach itself through the node's published port. With bridge-nf-call-iptables, the kernel
    /// forwards a packet that was translated to the same bridge within the bridge, and a bridge sends nothing back to
    /// the port that it came from unless the port is in hairpin mode (measured here; kubelet does the same).
    /// </summary>
    /// <param name="port">One of <see cref="ListPorts"/>.</param>
    public static Task SetHairpinAsync(string port, bool on, CancellationToken ct) =>
        SetAsync(
            Path.Combine(port, "hairpin_mode"),
            on,
            "Without this setting, a container cannot reach itself through a published port.",
            ct
        );

    private static List<IPAddress> GetAddresses(NetworkInterface nic) =>
        [.. nic.GetIPProperties().UnicastAddresses.Select(a => a.Address)];

    // Synchronous, because the kernel answers from memory, and this runs for each container every few seconds.
    // ReadAllBytes would fail, because a file in sysfs is shorter than its reported size.
    private static string ReadValue(string file) => File.ReadAllText(file).Trim();

    private static async Task<bool> SetAsync(string file, bool on, string consequence, CancellationToken ct)
    {
        var value = on ? "1" : "0";
        try
        {
            if (ReadValue(file) == value)
                return false;
            await File.WriteAllTextAsync(file, value, ct);
            return true;
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            // An interface may disappear at any moment together with its files, even between opening and writing one.
            if (!File.Exists(file))
                return false;
            throw new NetworkingException($"Cannot set {file} to {value}: {ex.Message} {consequence}", ex);
        }
    }
}

/// <summary>
/// An external network's range on this node, which somebody else assigned, and the address of its bridge.
/// </summary>
/// <param name="Subnet">The IPv4 subnet, in CIDR notation.</param>
/// <param name="Gateway">The address on which our DNS server listens.</param>
/// <param name="IsInternal">Whether the network denies its containers external access.</param>
internal sealed record ExternalNetworkSubnet(string Subnet, string Gateway, bool IsInternal = false);
