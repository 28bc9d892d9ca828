using Gantry.Cli.Output;
using Gantry.Model.Api;

namespace Gantry.Doctor;

/// <summary>Checks whether packets of the mesh's full size pass between the nodes. Pure.</summary>
internal static class MeshCheck
{
    private const string Name = "mesh";
    private const string Fix = "For each pair of nodes, see: gantry network mesh";

    public static DoctorCheck Evaluate(ClusterNetworkStatus status)
    {
        var peers = status.Nodes.SelectMany(node => node.Peers).ToList();
        var dropping = peers.Where(peer => peer.DropsLargePackets).Select(peer => peer.Node).Distinct().ToList();
        if (dropping.Count > 0)
            return DoctorCheck.Fail(Name, $"Large packets to {string.Join(", ", dropping)} are lost.", Fix);
        return peers.Count == 0 || status.Missing.Count > 0 || peers.Exists(peer => peer.RoundTripMilliseconds is null)
            ? DoctorCheck.Warn(Name, "Not all nodes answer, so the packet size that passes is unknown.", Fix)
            : DoctorCheck.Pass(Name, $"packets of {peers.Min(peer => peer.Mtu)} bytes pass between all nodes");
    }
}
