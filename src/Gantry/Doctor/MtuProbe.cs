using System.Globalization;
using Gantry.Worker.Networking;

namespace Gantry.Doctor;

/// <summary>Reads the MTU of the default route's interface, and of a bridge.</summary>
internal static class MtuProbe
{
    /// <returns>Null if there is no default route.</returns>
    public static MtuProbeResult? Read(string? bridge)
    {
        if (FindDefaultLink() is not { } link || InterfaceMtuReader.Read(link) is not { } mtu)
            return null;
        return bridge is not null && InterfaceMtuReader.Read(bridge) is { } inside
            ? new MtuProbeResult(link, mtu, bridge, inside)
            : new MtuProbeResult(link, mtu, null, 0);
    }

    private static string? FindDefaultLink() =>
        File.ReadLines("/proc/net/route")
            .Skip(1)
            .Select(l => l.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries))
            .Where(w => w is [_, "00000000", _, _, _, _, _, "00000000", ..])
            .OrderBy(w => int.Parse(w[6], CultureInfo.InvariantCulture))
            .Select(w => w[0])
            .FirstOrDefault();
}
