using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Http;

namespace Gantry.Http;

/// <summary>The address of a client.</summary>
public static class ClientAddress
{
    private const int Ipv6NetworkBytes = 8;

    /// <summary>Returns the address in the form in which people write it; null if it is unknown.</summary>
    public static IPAddress? FromContext(HttpContext http) => Unmap(http.Connection.RemoteIpAddress);

    /// <summary>Returns what limits count as one client: an IPv4 address, or the /64 that a single IPv6 machine may own.</summary>
    public static IPAddress ToRateLimitKey(IPAddress? client)
    {
        var address = Unmap(client) ?? IPAddress.None;
        if (address.AddressFamily != AddressFamily.InterNetworkV6)
            return address;
        var bytes = address.GetAddressBytes();
        bytes.AsSpan(Ipv6NetworkBytes).Clear();
        return new IPAddress(bytes);
    }

    private static IPAddress? Unmap(IPAddress? address) =>
        address is { IsIPv4MappedToIPv6: true } ? address.MapToIPv4() : address;
}
