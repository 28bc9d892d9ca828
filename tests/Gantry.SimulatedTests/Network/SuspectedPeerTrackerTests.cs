using Gantry.SimulatedTests.Simulation;
using Gantry.Testing;
using Gantry.Wire;
using Gantry.Worker.Networking.Mesh;

namespace Gantry.SimulatedTests.Network;

public sealed class SuspectedPeerTrackerTests
{
    private readonly SimulatedSwitch _network = new();
    private readonly List<MeshNode> _peers =
    [
        .. Enumerable
            .Range(1, 49)
            .Select(index => new MeshNode(default, $"n{index}", $"192.0.2.{index}", $"10.{index}.0.0/18")),
    ];

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_first_round_finds_all_dead_nodes_and_later_ones_find_a_few_in_turn()
    {
        var tracker = new SuspectedPeerTracker(new SimulatedHostNetwork(_network, "192.0.2.50", ""), new ManualTime());
        _network.SetPlugged("192.0.2.20", isPlugged: false);
        await tracker.CheckAsync(_peers, Ct);
        Assert.Equal(["n20"], tracker.Suspected);

        _network.SetPlugged("192.0.2.50", isPlugged: false);
        await tracker.CheckAsync(_peers, Ct);
        Assert.Equal(5, tracker.Suspected.Count);
        for (var round = 0; round < 12; round++)
            await tracker.CheckAsync(_peers, Ct);
        Assert.Equal(49, tracker.Suspected.Count);

        _network.SetPlugged("192.0.2.50", isPlugged: true);
        for (var round = 0; round < 13; round++)
            await tracker.CheckAsync(_peers, Ct);
        Assert.Equal(["n20"], tracker.Suspected);
    }
}
