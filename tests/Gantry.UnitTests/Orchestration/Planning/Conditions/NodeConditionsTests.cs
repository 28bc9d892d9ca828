using Gantry.Model.Nodes;
using Gantry.Orchestration.Planning.Conditions;
using Gantry.UnitTests.Store;

namespace Gantry.UnitTests.Orchestration.Planning.Conditions;

public sealed class NodeConditionsTests
{
    private readonly SampleState _sample = new();

    [Theory]
    [InlineData("192.0.2.3", 51820, "Open UDP port 51820")]
    [InlineData("192.0.2.2", 51820, "Nodes three and two advertise the same address, 192.0.2.2.")]
    [InlineData("192.0.2.1", 51820, "Nodes one and three advertise the same address, 192.0.2.1.")]
    // A router can forward a port to each of the machines behind it.
    [InlineData("192.0.2.2", 51821, "Open UDP port 51820")]
    public void A_broken_link_names_the_nodes_that_advertise_one_address(string address, int port, string expected)
    {
        Advertise("one", "192.0.2.1", 51820);
        Advertise("two", "192.0.2.2", 51820);
        Advertise("three", address, port);
        _sample.ChangeNode("one", node => node with { SilentPeers = ["two"] });

        var condition = Assert.Single(NodeConditions.Derive(_sample.State, _sample.State.FindNode("one")!));

        Assert.Contains(expected, condition.Message, StringComparison.Ordinal);
    }

    private void Advertise(string name, string address, int port) =>
        _sample.ChangeNode(name, node => node with { Address = address, Mesh = new WireGuardIdentity(name, port) });
}
