using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;

namespace Gantry.Model.Networks;

/// <summary>Arithmetic with the subnets of networks, IPv4 and IPv6 alike.</summary>
public static class NetworkSubnetCalculator
{
    /// <summary>
    /// As many as <see cref="NodeSubnetCalculator.GetVirtualRange"/> has, so that each virtual IPv4 address has an IPv6
    /// one.
    /// </summary>
    private const int VirtualBits = 32 - NodeSubnetCalculator.PrefixLength;

    /// <param name="rawText">
    /// The gateway reported by the engine for a foreign network, or set by the file; null when there is neither.
    /// </param>
    public static IPAddress GetGateway(IPNetwork range, string? rawText) =>
        rawText is null ? GetGateway(range) : IPAddress.Parse(rawText);

    /// <summary>
    /// The first address of the range belongs to the bridge: it is the containers' gateway, and the address of the
    /// cluster's DNS server.
    /// </summary>
    public static IPAddress GetGateway(IPNetwork range) => range.GetAddressAt(1);

    /// <summary>The end of an IPv6 subnet, whose addresses stand for services.</summary>
    /// <returns>Null for IPv4, and for a subnet smaller than a /112.</returns>
    public static IPNetwork? GetVirtualRange(IPNetwork subnet) =>
        subnet.BaseAddress.IsIpv6() && subnet.GetHostBits() >= VirtualBits + 2
            ? CreateRange(subnet.GetAddressAt(subnet.GetSize() - (1u << VirtualBits)), VirtualBits)
            : null;

    /// <summary>The virtual IPv6 address of the service that has a virtual IPv4 address.</summary>
    /// <returns>Null if the subnet has no room for any.</returns>
    public static IPAddress? GetVirtualAddress(IPNetwork subnet, IPAddress ipv4) =>
        GetVirtualRange(subnet)?.GetAddressAt(ToNumber(ipv4) % (1u << VirtualBits));

    /// <param name="one">CIDR, like <paramref name="other"/>.</param>
    public static bool Overlaps(string one, string other) => IPNetwork.Parse(one).Overlaps(IPNetwork.Parse(other));

    public static bool Overlaps(this IPNetwork one, IPNetwork other) =>
        one.Contains(other.BaseAddress) || other.Contains(one.BaseAddress);

    /// <summary>
    /// Whether a connection to this address goes to the machine itself, as it does for 0.0.0.0 and ::.
    /// </summary>
    public static bool IsLoopback(IPAddress address) =>
        address.IsIPv4MappedToIPv6
            ? IsLoopback(address.MapToIPv4())
            : IPAddress.IsLoopback(address) || address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);

    public static bool IsIpv6(this IPAddress address) => address.AddressFamily == AddressFamily.InterNetworkV6;

    /// <param name="text">An address, or a range in CIDR notation.</param>
    public static bool IsIpv6(string text) => text.Contains(':', StringComparison.Ordinal);

    /// <summary>Writes <c>HOST:PORT</c>, with an IPv6 address in brackets.</summary>
    public static string JoinHostPort(string host, int port) => IsIpv6(host) ? $"[{host}]:{port}" : $"{host}:{port}";

    /// <summary>The number of bits after the prefix.</summary>
    public static int GetHostBits(this IPNetwork range) => GetBitLength(range.BaseAddress) - range.PrefixLength;

    /// <summary>The number of addresses.</summary>
    public static UInt128 GetSize(this IPNetwork range) => UInt128.One << Math.Min(127, range.GetHostBits());

    /// <param name="index">Counts from the range's first address, which is 0.</param>
    public static IPAddress GetAddressAt(this IPNetwork range, UInt128 index)
    {
        Span<byte> bytes = stackalloc byte[16];
        BinaryPrimitives.WriteUInt128BigEndian(bytes, ToNumber(range.BaseAddress) + index);
        return new IPAddress(range.BaseAddress.IsIpv6() ? bytes : bytes[12..]);
    }

    /// <returns>The range in equal parts, in order. There may be too many to list.</returns>
    public static IEnumerable<IPNetwork> Split(this IPNetwork range, int hostBits)
    {
        for (UInt128 first = 0; first < range.GetSize(); first += UInt128.One << hostBits)
            yield return CreateRange(range.GetAddressAt(first), hostBits);
    }

    /// <returns>The remainder of the range after removing some addresses, in order.</returns>
    public static IEnumerable<IPNetwork> Without(this IPNetwork range, IEnumerable<IPAddress> addresses)
    {
        var inside = addresses.Where(range.Contains).ToList();
        if (inside.Count == 0)
            return [range];
        return range.GetHostBits() == 0
            ? []
            : range.Split(range.GetHostBits() - 1).SelectMany(half => half.Without(inside));
    }

    public static IPNetwork CreateRange(IPAddress first, int hostBits) => new(first, GetBitLength(first) - hostBits);

    /// <summary>
    /// The addresses of a subnet that no container gets: its own, the gateway's, the broadcast address, and those that
    /// the file reserves.
    /// </summary>
    public static IEnumerable<IPAddress> GetReservedAddresses(IPNetwork subnet, IpamSpec? ipam) =>
        [
            subnet.BaseAddress,
            GetGateway(subnet, ipam?.Gateway),
            subnet.GetAddressAt(subnet.GetSize() - 1),
            .. (ipam?.Reserved.Values ?? []).Select(IPAddress.Parse),
        ];

    private static int GetBitLength(IPAddress address) => address.IsIpv6() ? 128 : 32;

    private static UInt128 ToNumber(IPAddress address) =>
        address.IsIpv6()
            ? BinaryPrimitives.ReadUInt128BigEndian(address.GetAddressBytes())
            : BinaryPrimitives.ReadUInt32BigEndian(address.GetAddressBytes());
}
