using System.Net;
using Gantry.Worker.Networking;

namespace Gantry.UnitTests.Networking;

public sealed class SubnetMatchBuilderTests
{
    [Fact]
    public void Subnets_of_one_length_share_one_lookup()
    {
        string[] subnets = ["10.2.0.0/25", "10.9.0.0/16", "10.1.0.0/25", "10.2.0.0/25"];

        Assert.Equal(
            "ip daddr != 10.9.0.0/16 ip daddr & 255.255.255.128 != { 10.1.0.0, 10.2.0.0 }",
            SubnetMatchBuilder.MatchNone("ip daddr", subnets.Select(IPNetwork.Parse))
        );
    }

    [Fact]
    public void A_network_needs_one_rule_for_any_number_of_nodes()
    {
        var pairs =
            from network in Enumerable.Range(0, 3)
            from node in Enumerable.Range(0, 50)
            select (IPNetwork.Parse($"10.{node}.{network}.0/24"), IPNetwork.Parse($"10.0.{network}.0/24"));

        Assert.Equal(3, SubnetMatchBuilder.MatchAnyPair(pairs).Count());
    }
}
