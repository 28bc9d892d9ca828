using System.Buffers.Binary;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Gantry.Worker.Networking;

/// <summary>
/// Reads the number that the kernel raises with each change of any nftables rule, also by iptables-nft. Source:
/// NFT_MSG_GETGEN in linux/netfilter/nf_tables.h.
/// </summary>
internal static class FirewallGeneration
{
    private const ushort NewGeneration = (10 << 8) | 15;
    private const ushort GetGeneration = (10 << 8) | 16;

    /// <summary>After the headers of netlink, netfilter and the attribute NFTA_GEN_ID.</summary>
    private const int NumberOffset = 24;

    private const string LegacyTables = "/proc/net/ip_tables_names";

    /// <returns>Null if changes cannot be noticed this way, as with iptables-legacy.</returns>
    public static uint? TryRead()
    {
        try
        {
            if (File.Exists(LegacyTables) && File.ReadLines(LegacyTables).Contains("filter"))
                return null;

            using var socket = ConntrackTable.OpenNetfilterSocket();
            socket.Send(
                ConntrackMessageCodec.BuildMessage(GetGeneration, ConntrackMessageCodec.Request, family: 0, [])
            );
            Span<byte> reply = stackalloc byte[256];
            socket.Receive(reply);
            return MemoryMarshal.Read<ushort>(reply[4..]) == NewGeneration
                ? BinaryPrimitives.ReadUInt32BigEndian(reply[NumberOffset..])
                : null;
        }
        catch (Exception ex)
            when (ex is SocketException or NetworkingException or IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
