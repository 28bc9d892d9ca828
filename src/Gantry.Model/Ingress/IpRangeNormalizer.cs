using System.Net;
using System.Net.Sockets;

namespace Gantry.Model.Ingress;

/// <summary>Addresses of clients or proxies, as people write them: one, or a range.</summary>
public static class IpRangeNormalizer
{
    /// <returns>The range as CIDR; null if the text is neither.</returns>
    public static string? Normalize(string text)
    {
        if (IPAddress.TryParse(text, out var address))
            return $"{address}/{(address.AddressFamily == AddressFamily.InterNetwork ? 32 : 128)}";
        return IPNetwork.TryParse(text, out var range) ? $"{range}" : null;
    }
}
