using Gantry.Model.Networks;

namespace Gantry.Worker.Networking.Mesh;

/// <summary>
/// Chooses the peers that a round pings, so that the cost of a node does not grow with the cluster: a few in turn, new
/// ones, those that have not answered its traffic, and those that had a fault in the last round.
/// </summary>
internal sealed class MeshPeerSampler
{
    private const int SampleSize = 4;

    /// <summary>WireGuard does not answer a keepalive, which has this size.</summary>
    private const int KeepaliveBytes = 32;

    private Dictionary<string, MeshPeer> _previous = [];
    private HashSet<string> _faulty = [];
    private long _round;

    /// <summary>Returns a few of the items. Consecutive rounds get the next ones.</summary>
    public static IEnumerable<T> TakeTurn<T>(IReadOnlyList<T> items, long round) =>
        items.Where((_, index) => (index + (round * SampleSize)) % items.Count < SampleSize);

    /// <param name="peers">The current counters of all peers.</param>
    public List<MeshPeer> Select(IReadOnlyList<MeshPeer> peers)
    {
        var previous = _previous;
        _previous = peers.ToDictionary(peer => peer.Node);
        return
        [
            .. peers
                .Where(peer =>
                    !previous.TryGetValue(peer.Node, out var before)
                    || IsUnanswered(before, peer)
                    || _faulty.Contains(peer.Node)
                )
                .Union(TakeTurn(peers, ++_round)),
        ];
    }

    /// <param name="probed">The peers that the round has pinged, with the results.</param>
    public void Record(IEnumerable<MeshPeer> probed) =>
        _faulty = [
            .. probed
                .Where(peer => peer.RoundTripMilliseconds is null || peer.DropsLargePackets)
                .Select(peer => peer.Node),
        ];

    private static bool IsUnanswered(MeshPeer before, MeshPeer after) =>
        after.SentBytes - before.SentBytes > KeepaliveBytes && after.ReceivedBytes == before.ReceivedBytes;
}
