using System.Buffers.Binary;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Text;

namespace Gantry.Worker.Networking;

/// <summary>
/// Reads the MTU of interfaces. It asks the kernel through a socket, because /sys may show another network namespace
/// than this process's.
/// </summary>
internal static partial class InterfaceMtuReader
{
    // source: netdevice(7), SIOCGIFMTU
    private const nuint GetMtu = 0x8921;
    private const int NameBytes = 16;

    /// <summary>Size of a struct ifreq: the name, then a union.</summary>
    private const int RequestBytes = 40;

    /// <returns>The largest packet that the interface sends, in bytes; null if there is no such interface.</returns>
    public static int? Read(string device)
    {
        if (Encoding.UTF8.GetByteCount(device) >= NameBytes)
            return null;
        Span<byte> request = stackalloc byte[RequestBytes];
        request.Clear();
        Encoding.UTF8.GetBytes(device, request);
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        return Ioctl((int)socket.Handle, GetMtu, request) == 0
            ? BinaryPrimitives.ReadInt32LittleEndian(request[NameBytes..])
            : null;
    }

    [LibraryImport("libc", EntryPoint = "ioctl")]
    private static partial int Ioctl(int descriptor, nuint request, Span<byte> argument);
}
