using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;

namespace Gantry.Compose.Mapping;

/// <summary>
/// Parses IP addresses strictly. The framework reads <c>127.0.1</c> as 127.0.0.1 and <c>0177.1</c> as octal, so a port
/// could listen on an unintended address.
/// </summary>
internal static partial class IpAddressParser
{
    public static bool IsV4(string text) => DottedQuadRegex().IsMatch(text) && IPAddress.TryParse(text, out _);

    /// <returns>The address in canonical form without brackets; null if it is invalid.</returns>
    public static string? Parse(string text)
    {
        if (IsV4(text))
            return text;
        var inner = text.StartsWith('[') && text.EndsWith(']') ? text[1..^1] : text;
        var isV6 =
            inner.Contains(':')
            && !inner.Contains('%')
            && IPAddress.TryParse(inner, out var address)
            && address.AddressFamily is AddressFamily.InterNetworkV6;
        return isV6 ? IPAddress.Parse(inner).ToString() : null;
    }

    [GeneratedRegex(@"\A(?:0|[1-9][0-9]{0,2})(?:\.(?:0|[1-9][0-9]{0,2})){3}\z")]
    private static partial Regex DottedQuadRegex();
}
