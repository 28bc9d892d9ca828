using System.Buffers.Binary;
using System.Globalization;
using System.Net;
using System.Text;

namespace Gantry.Ingress.Hosting;

/// <summary>What a load balancer sends before the client's data. source: https://www.haproxy.org/download/3.0/doc/proxy-protocol.txt</summary>
/// <param name="Length">Its size in bytes.</param>
/// <param name="Client">Null if the load balancer speaks for itself, as in a health check.</param>
internal readonly record struct ProxyProtocolHeader(int Length, IPEndPoint? Client)
{
    private const int MaxTextLength = 107;
    private const int BinaryPrefixLength = 16;
    private const byte Local = 0x20;
    private const byte Proxied = 0x21;
    private const byte TcpOverIpv4 = 0x11;
    private const byte TcpOverIpv6 = 0x21;

    private static ReadOnlySpan<byte> TextSignature => "PROXY "u8;

    private static ReadOnlySpan<byte> BinarySignature => "\r\n\r\n\0\r\nQUIT\n"u8;

    /// <returns>Null if more bytes are needed.</returns>
    /// <exception cref="InvalidDataException">The bytes do not begin with a header of version 1 or 2.</exception>
    public static ProxyProtocolHeader? TryParse(ReadOnlySpan<byte> bytes) =>
        bytes.StartsWith(TextSignature) ? ParseText(bytes)
        : bytes.StartsWith(BinarySignature) ? ParseBinary(bytes)
        : TextSignature.StartsWith(bytes) || BinarySignature.StartsWith(bytes) ? null
        : throw new InvalidDataException();

    private static ProxyProtocolHeader? ParseText(ReadOnlySpan<byte> bytes)
    {
        var end = bytes[..Math.Min(bytes.Length, MaxTextLength)].IndexOf("\r\n"u8);
        if (end < 0)
            return bytes.Length < MaxTextLength ? null : throw new InvalidDataException();
        return Encoding.ASCII.GetString(bytes[..end]).Split(' ') switch
        {
            [_, "UNKNOWN", ..] => new(end + 2, null),
            [_, "TCP4" or "TCP6", var source, _, var port, _]
                when IPAddress.TryParse(source, out var address)
                    && ushort.TryParse(port, CultureInfo.InvariantCulture, out var number) => new(
                end + 2,
                new IPEndPoint(address, number)
            ),
            _ => throw new InvalidDataException(),
        };
    }

    private static ProxyProtocolHeader? ParseBinary(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length < BinaryPrefixLength)
            return null;
        var length = BinaryPrefixLength + BinaryPrimitives.ReadUInt16BigEndian(bytes[14..]);
        if (bytes.Length < length)
            return null;

        // Both addresses, and then both ports.
        var body = bytes[BinaryPrefixLength..length];
        var size = (bytes[12], bytes[13]) switch
        {
            (Proxied, TcpOverIpv4) => 4,
            (Proxied, TcpOverIpv6) => 16,
            (Proxied or Local, _) => 0,
            _ => throw new InvalidDataException(),
        };
        if (size == 0)
            return new(length, null);
        return body.Length >= (2 * size) + 4
            ? new(
                length,
                new IPEndPoint(new IPAddress(body[..size]), BinaryPrimitives.ReadUInt16BigEndian(body[(2 * size)..]))
            )
            : throw new InvalidDataException();
    }
}
