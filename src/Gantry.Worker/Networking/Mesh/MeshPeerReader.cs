using System.Globalization;
using System.Net;
using System.Net.NetworkInformation;
using Gantry.Model.Networks;

namespace Gantry.Worker.Networking.Mesh;

/// <summary>Reads WireGuard's counters for the other nodes, and pings them.</summary>
internal static class MeshPeerReader
{
    private static readonly TimeSpan PingTimeout = TimeSpan.FromSeconds(2);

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
        var mtu = await MeshInterface.ReadMtuAsync(appliedMesh.Interface, ct);
        return await Task.WhenAll(
            appliedMesh.Plan.Others.Select(async node =>
            {
                var roundTrip = await MeasureRoundTripAsync(
                    NodeSubnetCalculator.GetNodeAddress(IPNetwork.Parse(node.Range)),
                    ct
                );
                return
                    known.GetValueOrDefault(node.PublicKey ?? "")
                        is [_, _, var endpoint, _, var handshake, var received, var sent, ..]
                    ? new MeshPeer(
                        node.Name,
                        endpoint,
                        ParseTime(handshake),
                        ParseNumber(received),
                        ParseNumber(sent),
                        roundTrip,
                        mtu
                    )
                    : new MeshPeer(node.Name, null, null, 0, 0, roundTrip, mtu);
            })
        );
    }

    private static async Task<double?> MeasureRoundTripAsync(IPAddress address, CancellationToken ct)
    {
        try
        {
            using var ping = new Ping();
            var clock = System.Diagnostics.Stopwatch.StartNew();
            var reply = await ping.SendPingAsync(address, PingTimeout, cancellationToken: ct);
            return reply.Status == IPStatus.Success ? clock.Elapsed.TotalMilliseconds : null;
        }
        catch (PingException)
        {
            return null;
        }
    }

    private static DateTimeOffset? ParseTime(string seconds) =>
        ParseNumber(seconds) is > 0 and var at ? DateTimeOffset.FromUnixTimeSeconds(at) : null;

    private static long ParseNumber(string text) => long.Parse(text, CultureInfo.InvariantCulture);
}
