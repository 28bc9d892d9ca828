using Gantry.Model.Networks;
using Gantry.Worker.Networking.Mesh;

namespace Gantry.UnitTests.Worker.Networking.Mesh;

public sealed class MeshPeerSamplerTests
{
    private readonly MeshPeerSampler _sampler = new();
    private readonly List<MeshPeer> _peers =
    [
        .. Enumerable.Range(0, 49).Select(index => new MeshPeer($"n{index}", null, null, 0, 0, null, 1420)),
    ];

    [Fact]
    public void Peers_are_pinged_when_they_are_new_and_then_each_in_turn()
    {
        Assert.Equal(_peers, _sampler.Select(_peers));

        var rounds = Enumerable.Range(0, 13).Select(_ => _sampler.Select(_peers)).ToList();

        Assert.All(rounds, round => Assert.Equal(4, round.Count));
        Assert.Empty(_peers.Except(rounds.SelectMany(round => round)));
    }

    [Fact]
    public void One_dead_peer_adds_one_ping_to_a_round()
    {
        _sampler.Record(
            _sampler.Select(_peers).Select(peer => peer == _peers[20] ? peer : peer with { RoundTripMilliseconds = 1 })
        );

        var round = _sampler.Select(_peers);

        Assert.Equal((5, true), (round.Count, round.Contains(_peers[20])));
    }

    [Theory]
    [InlineData(128, 0, true)]
    [InlineData(128, 32, false)]
    [InlineData(32, 0, false)]
    public void A_peer_that_has_not_answered_traffic_is_pinged_out_of_turn(int sent, int received, bool isPinged)
    {
        _sampler.Select(_peers);
        _peers[20] = _peers[20] with { SentBytes = sent, ReceivedBytes = received };

        Assert.Equal(isPinged, _sampler.Select(_peers).Contains(_peers[20]));
    }
}
