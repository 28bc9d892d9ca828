using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Sockets;

namespace Gantry.Model.Networks;

/// <summary>An IPv4 network as numbers, so that it can be split and compared.</summary>
public readonly record struct Ipv4Range(uint First, int PrefixLength)
{
    public uint Last => First | (uint)((1UL << (32 - PrefixLength)) - 1);

    /// <summary>
    /// Bits after the prefix are ignored: a route written with such bits still blocks the range that it covers.
    /// </summary>
    /// <returns>False for anything that is not an IPv4 network in CIDR form.</returns>
    public static bool TryParse([NotNullWhen(true)] string? cidr, out Ipv4Range range)
    {
        range = default;
        if (
            !IPNetwork.TryParse(cidr, out var network)
            || network.BaseAddress.AddressFamily != AddressFamily.InterNetwork
        )
            return false;

        range = new Ipv4Range(
            BinaryPrimitives.ReadUInt32BigEndian(network.BaseAddress.GetAddressBytes()),
            network.PrefixLength
        );
        return true;
    }

    /// <returns>False also for a network with bits set after the prefix, because its meaning is ambiguous.</returns>
    public static bool TryParseExact(string? cidr, out Ipv4Range range) =>
        TryParse(cidr, out range) && cidr.StartsWith($"{range.ToString().Split('/')[0]}/", StringComparison.Ordinal);

    /// <exception cref="FormatException">Not an IPv4 network.</exception>
    public static Ipv4Range Parse(string cidr) =>
        TryParseExact(cidr, out var range)
            ? range
            : throw new FormatException(
                $"'{cidr}' is not a valid IPv4 network. Use CIDR notation without host bits, for example 10.128.0.0/9."
            );

    public bool Overlaps(Ipv4Range other) => First <= other.Last && other.First <= Last;

    public override string ToString()
    {
        Span<byte> bytes = stackalloc byte[4];
        BinaryPrimitives.WriteUInt32BigEndian(bytes, First);
        return $"{new IPAddress(bytes)}/{PrefixLength}";
    }
}
