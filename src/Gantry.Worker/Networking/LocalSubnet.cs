using System.Globalization;
using System.Net;
using System.Numerics;

namespace Gantry.Worker.Networking;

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
    public static IReadOnlyList<LocalSubnet> ReadAll() => Parse(ReadRoutes());

    /// <summary>Reads the kernel's main table of IPv4 routes, as text.</summary>
    /// <inheritdoc cref="ReadAll" path="/exception"/>
    public static string ReadRoutes()
    {
        try
        {
            return File.ReadAllText(RoutesFile);
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            throw new NetworkingException($"Cannot read the routes of this machine: {ex.Message}", ex);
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
            if (
                line.Split('\t', StringSplitOptions.TrimEntries)
                    is [var name, var destination, var gateway, _, _, _, _, var mask, ..]
                && ParseHex(gateway) == 0
                && ParseHex(destination) != 0
            )
            {
                ranges.Add(
                    new LocalSubnet(
                        name,
                        new IPNetwork(new IPAddress(ParseHex(destination)), BitOperations.PopCount(ParseHex(mask)))
                    )
                );
            }
        }

        return ranges;
    }

    // In the machine's byte order, as the address type expects it.
    private static uint ParseHex(string hex) => uint.Parse(hex, NumberStyles.HexNumber, CultureInfo.InvariantCulture);
}
