using Gantry.Model.Networks;

namespace Gantry.Worker.Networking.Mesh;

/// <summary>
/// Finds the nodes from which no packet arrives through the mesh, usually because a firewall blocks its port. WireGuard
/// answers a ping with a keepalive within 10 s, so a node that merely drops pings is not among them.
/// </summary>
internal sealed class SilentPeerDetector
{
    private const int MinMisses = 3;

    private Dictionary<string, (long Bytes, int Misses)> _peers = [];

    /// <summary>The names of the silent nodes. It stays the same object while they do not change.</summary>
    public IReadOnlyList<string> Silent { get; private set; } = [];

    /// <summary>The time until the next <see cref="Record"/>.</summary>
    public static TimeSpan Interval => TimeSpan.FromSeconds(8);

    public void Record(IReadOnlyList<MeshPeer> peers)
    {
        _peers = peers.ToDictionary(
            peer => peer.Node,
            peer =>
                (
                    peer.ReceivedBytes,
                    peer.RoundTripMilliseconds is null
                    && _peers.GetValueOrDefault(peer.Node) is var last
                    && last.Bytes == peer.ReceivedBytes
                        ? last.Misses + 1
                        : 0
                )
        );
        IReadOnlyList<string> silent =
        [
            .. _peers.Where(peer => peer.Value.Misses >= MinMisses).Select(peer => peer.Key),
        ];
        Silent = silent.SequenceEqual(Silent) ? Silent : silent;
    }
}
