using System.Net;
using Microsoft.AspNetCore.Http;

namespace Gantry.Ingress.Routing;

/// <summary>The client's address, in the form in which people write it.</summary>
internal static class ClientAddress
{
    /// <returns>Null if the address is unknown.</returns>
    public static IPAddress? FromContext(HttpContext http) =>
        http.Connection.RemoteIpAddress is { IsIPv4MappedToIPv6: true } mapped
            ? mapped.MapToIPv4()
            : http.Connection.RemoteIpAddress;
}
