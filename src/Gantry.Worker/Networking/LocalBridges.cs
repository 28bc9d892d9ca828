using System.Globalization;
using System.Net;
using System.Net.NetworkInformation;
using System.Numerics;

namespace Gantry.Worker.Networking;

/// <summary>Finds the host's interfaces with container subnets, and applies the kernel settings that we need on them.</summary>
internal static class LocalBridges
{
    private const string Settings = "/proc/sys/net/ipv4/conf";
    private const string Neighbours = "/proc/sys/net/ipv4/neigh";
    private const string Interfaces = "/sys/class/net";

    /// <returns>Nothing for subnets whose bridge does not exist (yet).</returns>
    public static IReadOnlyList<LocalSubnet> In(IReadOnlyList<IPNetwork> subnets) =>
        [.. LocalSubnet.ReadAll().Where(c => subnets.Any(s => s.Contains(c.Range.BaseAddress)))];

    /// <returns>This host's address in a range; null if it has none.</returns>
    public static IPAddress? AddressIn(IPNetwork range) =>
        HostInterfaces.Select(AddressesOf).SelectMany(addresses => addresses).FirstOrDefault(range.Contains);

    /// <summary>Whether an address belongs to this host.</summary>
    public static bool IsLocal(IPAddress address) => IPAddress.IsLoopback(address)
        || HostInterfaces.Select(AddressesOf).Any(addresses => addresses.Contains(address));

    /// <summary>
    /// Sets whether the host may send packets from 127.0.0.1 over this bridge, which published ports need to answer on
    /// loopback. Does nothing if the bridge no longer exists.
    /// </summary>
    /// <returns>Whether it had to be changed.</returns>
    public static async Task<bool> SetRouteLocalnetAsync(string bridge, bool on, CancellationToken ct)
    {
        var file = Path.Combine(Settings, bridge, "route_localnet");
        return await SetAsync(file, on, "Without this setting, published ports do not respond on 127.0.0.1.", ct);
    }

    /// <summary>
    /// Containers ask on their bridge for any address of their subnet. Lets the host answer for those to which it has a route
    /// elsewhere, and at once: the kernel's default is to wait up to 0.8 s. Does nothing if the bridge no longer exists.
    /// </summary>
    public static async Task AnswerForOthersAsync(string bridge, CancellationToken ct)
    {
        const string Consequence = "Without this setting, containers cannot reach containers of the same network on other nodes.";
        await SetAsync(Path.Combine(Neighbours, bridge, "proxy_delay"), on: false, Consequence, ct);
        await SetAsync(Path.Combine(Settings, bridge, "proxy_arp"), on: true, Consequence, ct);
    }

    /// <summary>The same for IPv6, where the host answers only for addresses that it has an entry for.</summary>
    public static async Task AnswerForOthersOverIpv6Async(string bridge, CancellationToken ct)
    {
        const string Consequence = "Without this setting, containers cannot reach services over IPv6.";
        await SetAsync($"/proc/sys/net/ipv6/neigh/{bridge}/proxy_delay", on: false, Consequence, ct);
        await SetAsync($"/proc/sys/net/ipv6/conf/{bridge}/proxy_ndp", on: true, Consequence, ct);

        // Containers check an address that they know with a packet to the address itself. Older kernels look only here for those.
        await SetAsync("/proc/sys/net/ipv6/conf/all/proxy_ndp", on: true, Consequence, ct);
    }

    /// <returns>Folders of the bridge's ports, one for each container on it; none if the bridge no longer exists.</returns>
    public static IReadOnlyList<string> PortsOf(string bridge)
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
    /// <param name="port">One of <see cref="PortsOf"/>.</param>
    public static Task SetHairpinAsync(string port, bool on, CancellationToken ct) =>
        SetAsync(Path.Combine(port, "hairpin_mode"), on, "Without this setting, a container cannot reach itself through a published port.", ct);

    private static List<IPAddress> AddressesOf(NetworkInterface nic) => [.. nic.GetIPProperties().UnicastAddresses.Select(a => a.Address)];

    private static async Task<bool> SetAsync(string file, bool on, string consequence, CancellationToken ct)
    {
        var value = on ? "1" : "0";
        try
        {
            if ((await File.ReadAllTextAsync(file, ct)).Trim() == value)
                return false;
            await File.WriteAllTextAsync(file, value, ct);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // An interface may disappear at any moment together with its files, even between opening and writing one.
            if (!File.Exists(file))
                return false;
            throw new NetworkingException($"Cannot set {file} to {value}: {e.Message} {consequence}", e);
        }
    }
}

/// <summary>
/// An address range that this host reaches through an interface without a gateway, which tells a bridge's range. One
/// file lists them all, however many interfaces containers have; the runtime's list of interfaces reads a file for
/// each.
/// </summary>
internal sealed record LocalSubnet(string Interface, IPNetwork Range)
{
    private const string RoutesFile = "/proc/net/route";

    /// <summary>Reads the IPv4 ranges.</summary>
    /// <exception cref="NetworkingException">The routes cannot be read.</exception>
    public static IReadOnlyList<LocalSubnet> ReadAll()
    {
        try
        {
            return Parse(File.ReadAllText(RoutesFile));
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            throw new NetworkingException($"Cannot read the routes of this machine: {unreadable.Message}", unreadable);
        }
    }

    /// <summary>
    /// Parses <c>/proc/net/route</c>: a heading, then interface, destination, gateway and mask among eleven columns.
    /// Pure.
    /// </summary>
    public static IReadOnlyList<LocalSubnet> Parse(string routes)
    {
        var ranges = new List<LocalSubnet>();
        foreach (var line in routes.Split('\n').Skip(1))
        {
            if (line.Split('\t', StringSplitOptions.TrimEntries) is [var name, var destination, var gateway, _, _, _, _, var mask, ..]
                && Number(gateway) == 0 && Number(destination) != 0)
            {
                ranges.Add(new LocalSubnet(name, new IPNetwork(new IPAddress(Number(destination)), BitOperations.PopCount(Number(mask)))));
            }
        }

        return ranges;
    }

    // In the machine's byte order, as the address type expects it.
    private static uint Number(string hex) => uint.Parse(hex, NumberStyles.HexNumber, CultureInfo.InvariantCulture);
}

/// <summary>
/// Lists the network interfaces of this machine, with retries. The runtime reads them one by one, and an interface that
/// disappears meanwhile fails the whole list (an <see cref="ArgumentException"/>, 11 times in 4,762 reads beside a loop
/// that makes and removes interfaces).
/// </summary>
internal static class HostInterfaces
{
    private const int MostAttempts = 10;

    /// <exception cref="NetworkingException">All attempts failed.</exception>
    public static IReadOnlyList<T> Select<T>(Func<NetworkInterface, T> look)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return [.. NetworkInterface.GetAllNetworkInterfaces().Select(look)];
            }
            catch (Exception broken) when (broken is ArgumentException or NetworkInformationException or IOException)
            {
                if (attempt == MostAttempts)
                    throw new NetworkingException($"Cannot read the network interfaces of this machine: {broken.Message}", broken);
            }
        }
    }
}

/// <summary>Finds the addresses at which this machine can be reached, from its interfaces.</summary>
internal static class InterfaceAddressReader
{
    // Interfaces that engines create: one per container, and a bridge per network. Ours leads to other nodes.
    private static readonly string[] Made = ["docker", "br-", "veth", "gantry"];

    /// <summary>Sorted by interface, without link-local addresses.</summary>
    /// <exception cref="NetworkingException">The interfaces cannot be read.</exception>
    public static IReadOnlyList<string> Read() => [.. HostInterfaces.Select(i => (i.Name, Addresses: Of(i))).OrderBy(i => i.Name, StringComparer.Ordinal).SelectMany(i => i.Addresses)];

    /// <summary>Names of the interfaces that lead out of this machine.</summary>
    /// <exception cref="NetworkingException">The interfaces cannot be read.</exception>
    public static IReadOnlyList<string> Interfaces() => [.. HostInterfaces.Select(i => (i.Name, IsOut: Of(i).Count > 0)).Where(i => i.IsOut).Select(i => i.Name).Order(StringComparer.Ordinal)];

    private static IReadOnlyList<string> Of(NetworkInterface network) =>
        network is { OperationalStatus: OperationalStatus.Up or OperationalStatus.Unknown, NetworkInterfaceType: not NetworkInterfaceType.Loopback }
        && !Made.Any(prefix => network.Name.StartsWith(prefix, StringComparison.Ordinal))
            ? [.. network.GetIPProperties().UnicastAddresses.Where(a => !a.Address.IsIPv6LinkLocal).Select(a => $"{a.Address}").Order(StringComparer.Ordinal)]
            : [];
}

/// <summary>An external network's range on this node, which somebody else assigned, and the address of its bridge.</summary>
/// <param name="Subnet">CIDR, IPv4.</param>
/// <param name="Gateway">The address on which our DNS server listens.</param>
/// <param name="IsInternal">It gives its containers no way out.</param>
internal sealed record ExternalNetworkSubnet(string Subnet, string Gateway, bool IsInternal = false);
