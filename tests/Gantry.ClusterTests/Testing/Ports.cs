using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;

namespace Gantry.ClusterTests.Testing;

/// <summary>
/// TCP ports that nobody on this machine listens on. They lie below those that the kernel gives to callers, so that
/// none of them is taken before a server begins to listen there, and each is given out once.
/// </summary>
internal static class Ports
{
    private const int First = 10_000;
    private const int Count = 22_000;

    private static int _last = RandomNumberGenerator.GetInt32(Count);

    public static IReadOnlyList<int> Free(int count) => [.. Enumerable.Range(0, count).Select(_ => Free())];

    public static int Free()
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
                // Somebody else's.
            }
        }
    }
}
