using System.Globalization;
using System.Net.NetworkInformation;
using Gantry.Model.Networks;
using Gantry.Wire;

namespace Gantry.Worker.Networking.Mesh;

/// <summary>Reads WireGuard's counters for the other nodes, and pings them.</summary>
internal static class MeshPeerReader
{
    public const int SmallPacketBytes = 60;

    /// <summary>The headers of IPv4 and ICMP.</summary>
    private const int HeaderBytes = 28;

    public static async Task<IReadOnlyList<MeshPeer>> ReadAsync(AppliedMeshConfig appliedMesh, CancellationToken ct)
    {
        var dump = appliedMesh.Plan.IsEncrypted
            ? await SystemTool.TryRunAsync(WireGuardKey.Executable, ["show", appliedMesh.Interface, "dump"], "", ct)
            : null;
        var known = (dump?.Output ?? "")
            .Split('\n')
            .Select(line => line.Split('\t'))
            .Where(fields => fields.Length > 6)
            .ToDictionary(fields => fields[0]);
        var mtu = MeshInterface.ReadMtu(appliedMesh.Interface);
        return
        [
            .. appliedMesh.Plan.Others.Select(node =>
                known.GetValueOrDefault(node.PublicKey ?? "")
                    is [_, _, var endpoint, _, var handshake, var received, var sent, ..]
                    ? new MeshPeer(
                        node.Name,
                        endpoint,
                        ParseTime(handshake),
                        ParseNumber(received),
                        ParseNumber(sent),
                        RoundTripMilliseconds: null,
                        mtu
                    )
                    : new MeshPeer(node.Name, null, null, 0, 0, RoundTripMilliseconds: null, mtu)
            ),
        ];
    }

    /// <returns>Milliseconds; null if the node does not answer a packet of this size.</returns>
    public static async Task<double?> MeasureRoundTripAsync(
        MeshNode node,
        int bytes,
        TimeSpan timeout,
        CancellationToken ct
    )
    {
        var address = MeshConfig.GetAddress(node);
        try
        {
            using var ping = new Ping();
            var clock = System.Diagnostics.Stopwatch.StartNew();
            var reply = await ping.SendPingAsync(
                address,
                timeout,
                new byte[bytes - HeaderBytes],
                new PingOptions { DontFragment = true },
                ct
            );
            return reply.Status == IPStatus.Success ? clock.Elapsed.TotalMilliseconds : null;
        }
        catch (Exception ex) when (ex is PingException or PlatformNotSupportedException)
        {
            // A process without CAP_NET_RAW cannot choose the size.
            return null;
        }
    }

    private static DateTimeOffset? ParseTime(string seconds) =>
        ParseNumber(seconds) is > 0 and var at ? DateTimeOffset.FromUnixTimeSeconds(at) : null;

    private static long ParseNumber(string text) => long.Parse(text, CultureInfo.InvariantCulture);
}
