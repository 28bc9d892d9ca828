using Gantry.Model.Networks;
using Gantry.Wire;

namespace Gantry.Worker.Networking.Mesh;

/// <summary>
/// Finds the largest packet that reaches all other nodes, also if a path drops larger ones without an ICMP error. It
/// follows RFC 8899, with pings inside the tunnel as probes. The result is kept only in the interface, which outlives
/// the process.
/// </summary>
internal sealed class MeshMtuSearch(IMeshInterface link, TimeProvider time)
{
    /// <summary>WireGuard pads packets to a multiple of this size.</summary>
    private const int Step = 16;

    /// <summary>source: RFC 8899, MAX_PROBES</summary>
    private const int MaxProbes = 3;

    /// <summary>source: RFC 8899, PMTU_RAISE_TIMER</summary>
    private static readonly TimeSpan RaiseInterval = TimeSpan.FromMinutes(10);

    private static readonly TimeSpan PingTimeout = TimeSpan.FromSeconds(2);

    private long? _searchedAt;
    private int _turn;
    private int _maxMtu;

    /// <summary>Pings the peers, and checks whether those that answer also get packets of the full size.</summary>
    public async Task<IReadOnlyList<MeshPeer>> ProbeAsync(
        AppliedMeshConfig mesh,
        IEnumerable<MeshPeer> peers,
        CancellationToken ct
    ) => await Task.WhenAll(peers.Select(peer => ProbeAsync(mesh, peer, ct)));

    /// <summary>Lowers the MTU if a peer drops large packets, and tries a higher one from time to time.</summary>
    /// <param name="peers">All peers, with the results of those that were probed.</param>
    /// <returns>The new MTU; null if it is unchanged.</returns>
    public async Task<int?> AdjustAsync(AppliedMeshConfig mesh, IReadOnlyList<MeshPeer> peers, CancellationToken ct)
    {
        if (link.MaxMtu != _maxMtu)
            (_maxMtu, _searchedAt) = (link.MaxMtu, null);
        var current = peers[0].Mtu;
        var next = Math.Min(await SearchAsync(mesh, peers, current, ct), link.MaxMtu);
        if (next == current)
            return null;
        await link.SetMtuAsync(next, ct);
        return next;
    }

    private async Task<MeshPeer> ProbeAsync(AppliedMeshConfig mesh, MeshPeer peer, CancellationToken ct)
    {
        var roundTrip = await link.PingAsync(GetNode(mesh, peer), MeshPeerReader.SmallPacketBytes, PingTimeout, ct);
        peer = peer with { RoundTripMilliseconds = roundTrip };
        return peer with
        {
            DropsLargePackets = roundTrip is not null && await FindLargestAsync(mesh, peer, [peer.Mtu], ct) is null,
        };
    }

    private async Task<int> SearchAsync(
        AppliedMeshConfig mesh,
        IReadOnlyList<MeshPeer> peers,
        int current,
        CancellationToken ct
    )
    {
        // One at a time, because the same link usually limits all of them.
        if (peers.Where(peer => peer.DropsLargePackets).ToList() is [_, ..] dropping)
        {
            (_searchedAt, _turn) = (time.GetTimestamp(), (_turn + 1) % dropping.Count);
            return await FindLargestAsync(mesh, dropping[_turn], ListSizes(current), ct) ?? current;
        }

        if (current >= link.MaxMtu || (_searchedAt is { } last && time.GetElapsedTime(last) < RaiseInterval))
            return current;
        _searchedAt = time.GetTimestamp();
        foreach (var size in ListSizes(link.MaxMtu).Where(size => size > current))
        {
            if (!await TryLargerAsync(mesh, peers, size, ct))
                break;
            current = size;
        }

        return current;
    }

    // The interface refuses a probe above its MTU. So that is raised while the probes leave, but not until they time out.
    private async Task<bool> TryLargerAsync(
        AppliedMeshConfig mesh,
        IReadOnlyList<MeshPeer> peers,
        int size,
        CancellationToken ct
    )
    {
        await link.SetMtuAsync(size, ct);
        var answers = Task.WhenAll(peers.Select(peer => PingAsync(mesh, peer, size, ct)));
        await Task.WhenAll(link.SetMtuAsync(peers[0].Mtu, CancellationToken.None), answers);
        return !(await answers).Contains(false);
    }

    /// <param name="sizes">In ascending order.</param>
    /// <returns>Null if none passes.</returns>
    private async Task<int?> FindLargestAsync(
        AppliedMeshConfig mesh,
        MeshPeer peer,
        List<int> sizes,
        CancellationToken ct
    )
    {
        var passed = 0;
        for (var probe = 0; probe < MaxProbes && passed < sizes.Count; probe++)
        {
            var answers = await Task.WhenAll(sizes.Skip(passed).Select(size => PingAsync(mesh, peer, size, ct)));
            passed += Array.LastIndexOf(answers, true) + 1;
        }

        return passed == 0 ? null : sizes[passed - 1];
    }

    private async Task<bool> PingAsync(AppliedMeshConfig mesh, MeshPeer peer, int size, CancellationToken ct) =>
        await link.PingAsync(
            GetNode(mesh, peer),
            size,
            TimeSpan.FromMilliseconds(500 + (2 * (peer.RoundTripMilliseconds ?? 0))),
            ct
        )
            is not null;

    private static MeshNode GetNode(AppliedMeshConfig mesh, MeshPeer peer) =>
        mesh.Plan.Others.First(node => node.Name == peer.Node);

    private static List<int> ListSizes(int max) =>
        [.. Enumerable.InfiniteSequence(MeshMtuLimits.Min, Step).TakeWhile(size => size < max), max];
}
