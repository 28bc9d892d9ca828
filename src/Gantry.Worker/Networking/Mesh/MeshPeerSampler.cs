using Gantry.Model.Networks;

namespace Gantry.Worker.Networking.Mesh;

/// <summary>
/// Chooses the peers that a round pings while the mesh works, so that the cost of a node does not grow with the cluster:
/// a few in turn, and those that have not answered its traffic.
/// </summary>
internal sealed class MeshPeerSampler
{
    private const int SampleSize = 4;

    /// <summary>WireGuard does not answer a keepalive, which has this size.</summary>
    private const int KeepaliveBytes = 32;

    private Dictionary<string, MeshPeer> _previous = [];
    private int _turn;

    /// <param name="peers">The current counters of all peers.</param>
    /// <returns>Null if all must be pinged, because they are few or one is new.</returns>
    public List<MeshPeer>? Select(IReadOnlyList<MeshPeer> peers)
    {
        var previous = _previous;
        _previous = peers.ToDictionary(peer => peer.Node);
        if (peers.Count <= SampleSize || !peers.All(peer => previous.ContainsKey(peer.Node)))
            return null;
        _turn = (_turn + SampleSize) % peers.Count;
        return
        [
            .. peers.Where(
                (peer, index) => (index + _turn) % peers.Count < SampleSize || IsUnanswered(previous[peer.Node], peer)
            ),
        ];
    }

    private static bool IsUnanswered(MeshPeer before, MeshPeer after) =>
        after.SentBytes - before.SentBytes > KeepaliveBytes && after.ReceivedBytes == before.ReceivedBytes;
}
