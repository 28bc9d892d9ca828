using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;

namespace Gantry.Testing;

/// <summary>
/// Allocates free TCP ports, each only once. They are below the ephemeral range, so an outgoing connection cannot take
/// one before the server binds it.
/// </summary>
internal static class Ports
{
    private const int First = 10_000;
    private const int Count = 22_000;

    private static int _last = RandomNumberGenerator.GetInt32(Count);

    public static IReadOnlyList<int> FindFree(int count) => [.. Enumerable.Range(0, count).Select(_ => FindFree())];

    public static int FindFree()
    {
        while (true)
        {
            var port = First + (int)((uint)Interlocked.Increment(ref _last) % Count);
            using var holder = new TcpListener(IPAddress.Any, port);
            try
            {
                holder.Start();
                return port;
            }
            catch (SocketException)
            {
                // The port is in use.
            }
        }
    }
}
