using Gantry.Wire;

namespace Gantry.Worker.Networking.Mesh;

/// <summary>Finds the nodes that do not answer while no manager is reachable. Not for concurrent use.</summary>
/// <remarks>
/// An overloaded manager cuts off all nodes at once. If each then pinged all others in every round, that would keep
/// it overloaded. So most rounds ping only a few.
/// </remarks>
internal sealed class SuspectedPeerTracker(IMeshInterface link, TimeProvider time)
{
    private static readonly TimeSpan PingTimeout = TimeSpan.FromSeconds(1);

    /// <summary>The shortest time between two rounds that ping all nodes.</summary>
    private static readonly TimeSpan SweepInterval = TimeSpan.FromSeconds(30);

    private volatile IReadOnlyList<string> _suspected = [];
    private long? _sweptAt;
    private long _round;

    /// <summary>The names of the nodes that have missed their last ping. It stays the same object while they do not change.</summary>
    public IReadOnlyList<string> Suspected => _suspected;

    /// <summary>The nodes that have answered in the last round.</summary>
    public IReadOnlyList<MeshNode> Answered { get; private set; } = [];

    /// <summary>Runs one round, which takes up to a second.</summary>
    /// <param name="peers">All other nodes, or none to end every suspicion.</param>
    /// <returns>Whether <see cref="Suspected"/> has changed.</returns>
    public async Task<bool> CheckAsync(IReadOnlyList<MeshNode> peers, CancellationToken ct)
    {
        var before = peers.Where(peer => _suspected.Contains(peer.Name)).ToList();
        var pinged = Select(peers, before);
        var answers = await Task.WhenAll(
            pinged.Select(peer => link.PingAsync(peer, MeshPeerReader.SmallPacketBytes, PingTimeout, ct))
        );
        Answered = [.. pinged.Where((_, index) => answers[index] is not null)];
        var silent = before.Union(pinged).Except(Answered);
        var suspected = peers.Intersect(silent).Select(peer => peer.Name).ToList();
        if (suspected.SequenceEqual(_suspected))
            return false;
        _suspected = suspected;
        return true;
    }

    private IReadOnlyList<MeshNode> Select(IReadOnlyList<MeshNode> peers, List<MeshNode> suspected)
    {
        if (peers.Count > 0 && (_sweptAt is not { } last || time.GetElapsedTime(last) >= SweepInterval))
        {
            _sweptAt = time.GetTimestamp();
            return peers;
        }

        _round++;
        return [.. MeshPeerSampler.TakeTurn(peers, _round).Union(MeshPeerSampler.TakeTurn(suspected, _round))];
    }
}
