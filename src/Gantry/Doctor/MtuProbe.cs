using System.Buffers.Binary;
using System.Globalization;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Text;

namespace Gantry.Doctor;

/// <summary>
/// Reads the MTU of interfaces. It asks the kernel through a socket, because /sys may show another network namespace
/// than this process's.
/// </summary>
internal static partial class MtuProbe
{
    private const nuint GetMtu = 0x8921;
    private const int NameBytes = 16;

    /// <summary>Size of a struct ifreq: the name, then a union.</summary>
    private const int RequestBytes = 40;

    /// <returns>Null if there is no default route.</returns>
    public static MtuProbeResult? Read(string? bridge)
    {
        if (FindDefaultLink() is not { } link || ReadMtu(link) is not { } mtu)
            return null;
        return bridge is not null && ReadMtu(bridge) is { } inside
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

    private static unsafe int? ReadMtu(string link)
    {
        Span<byte> request = stackalloc byte[RequestBytes];
        request.Clear();
        if (Encoding.UTF8.GetByteCount(link) >= NameBytes)
            return null;
        Encoding.UTF8.GetBytes(link, request);
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        fixed (byte* requested = request)
        {
            if (Ioctl((int)socket.Handle, GetMtu, requested) != 0)
                return null;
        }

        return BinaryPrimitives.ReadInt32LittleEndian(request[NameBytes..]);
    }

    [LibraryImport("libc", EntryPoint = "ioctl")]
    private static unsafe partial int Ioctl(int descriptor, nuint request, byte* argument);
}
