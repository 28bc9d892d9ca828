using Gantry.Manager.Changes;
using Gantry.Manager.Dispatch;
using Gantry.Model.Networks;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Endpoints;
using Gantry.Store;
using Gantry.UnitTests.Manager.Changes;

namespace Gantry.UnitTests.Orchestration.Allocate;

/// <summary>A subnet that a file sets is shared by all nodes, and no two containers get the same address.</summary>
public sealed class NodeAddressBlockAllocatorTests
{
    private const string Network = "shop_default";

    [Fact]
    public async Task Every_node_gives_addresses_from_blocks_of_its_own_and_gets_more_as_it_needs_them()
    {
        await using var rig = await WithTwoNodesAsync();

        // The first block has room for 14: the first two addresses are those of the network and of its gateway.
        await DeployAsync(rig, "172.29.0.0/24", replicas: 28);
        Assert.Equal("172.29.0.0/28; 172.29.0.16/28", BlocksIn(rig));

        await DeployAsync(rig, "172.29.0.0/24", replicas: 62);
        Assert.Equal("172.29.0.0/28 172.29.0.32/28 172.29.0.48/28; 172.29.0.16/28 172.29.0.64/28", BlocksIn(rig));
    }

    [Fact]
    public async Task Address_exhaustion_on_a_node_is_reported_with_a_reason()
    {
        await using var rig = await WithTwoNodesAsync();

        await DeployAsync(rig, "172.29.0.0/28", replicas: 14);

        var problems = rig.State.Nodes.Select(n =>
            Assert.Single(NodeAssignments.Build(ClusterWideAssignments.Build(rig.State), n.Id).Networks).Problem
        );
        Assert.Matches(@"'shop_default'.* 172\.29\.0\.0/28 is full", string.Join('\n', problems));
    }

    [Fact]
    public async Task An_address_outside_the_node_blocks_is_routed_to_the_node_that_has_it()
    {
        await using var rig = await WithTwoNodesAsync();
        await DeployAsync(rig, "172.29.0.0/24", replicas: 2);
        Assert.Equal("172.29.0.0/28; 172.29.0.16/28", LeadingTo(rig));

        await ReportAddressAsync(rig, "n2", "172.29.0.5");
        Assert.Equal(
            "172.29.0.0/30 172.29.0.4/32 172.29.0.6/31 172.29.0.8/29; 172.29.0.16/28 172.29.0.5/32",
            LeadingTo(rig)
        );

        // Replicas of a global service with a fixed address share it, and each node reaches its local replica.
        await ReportAddressAsync(rig, "n1", "172.29.0.5");
        Assert.Equal("172.29.0.0/30 172.29.0.4/32 172.29.0.6/31 172.29.0.8/29; 172.29.0.16/28", LeadingTo(rig));
    }

    [Fact]
    public async Task An_IPv6_subnet_is_divided_too_and_belongs_to_one_network()
    {
        await using var rig = await WithTwoNodesAsync();
        var network = new NetworkSpec(Network) { EnableIpv6 = true, Ipv6Subnet = "fd00:6::/64" };

        // The first block has room for 30.
        await DeployAsync(rig, network, replicas: 62);
        Assert.Equal(
            "fd00:6::/123 fd00:6::20/123; fd00:6::40/123",
            string.Join(
                "; ",
                rig.State.Nodes.Select(n =>
                    string.Join(
                        ' ',
                        SharedSubnetAddressMap
                            .None.Update(SnapshotChanges.Find(Snapshot.Empty, rig.State))
                            .GetIpv6Ranges(n.Id)
                    )
                )
            )
        );

        var rejected = Assert.IsType<StackChangeOutcome.Rejected>(
            await rig.DeployAsync(
                new StackSpec("blog", [], [network with { Name = "blog_default", Ipv6Subnet = "fd00:6::/112" }], [])
            )
        );
        Assert.Contains("fd00:6::/64 of network 'shop_default'", rejected.Reason, StringComparison.Ordinal);
    }

    private static async Task<ChangeRig> WithTwoNodesAsync()
    {
        var rig = await ChangeRig.OpenAsync();
        var properties = new ReportedNodeProperties("linux", "amd64", "20.10.24", "1.41", 64, 1L << 36, 1L << 38);
        await rig.AddNodeAsync("n1", properties);
        await rig.AddNodeAsync("n2", properties);
        return rig;
    }

    private static Task DeployAsync(ChangeRig rig, string subnet, int replicas) =>
        DeployAsync(rig, new NetworkSpec(Network) { Subnet = subnet }, replicas);

    private static async Task DeployAsync(ChangeRig rig, NetworkSpec network, int replicas)
    {
        var web = new ServiceSpec("web", new ContainerSpec("web:1") { Networks = [new NetworkAttachment(Network, [])] })
        {
            Replicas = replicas,
        };
        await rig.DeployAsync(new StackSpec("shop", [web], [network], []));
    }

    private static async Task ReportAddressAsync(ChangeRig rig, string node, string address)
    {
        var task = Assert.Single(rig.State.GetTasksOnNode(rig.State.FindNode(node)!.Id));
        await rig.Store.UpdateAsync(
            tx =>
                tx.Put(task with { Observed = task.Observed with { Addresses = [new TaskAddress(Network, address)] } }),
            TestContext.Current.CancellationToken
        );
    }

    private static string BlocksIn(ChangeRig rig) =>
        string.Join("; ", rig.State.Nodes.Select(n => string.Join(' ', rig.State.FindNetwork(Network)!.Blocks[n.Id])));

    private static string LeadingTo(ChangeRig rig) =>
        string.Join(
            "; ",
            rig.State.Nodes.Select(n =>
                string.Join(
                    ' ',
                    SharedSubnetAddressMap.None.Update(SnapshotChanges.Find(Snapshot.Empty, rig.State)).GetRanges(n.Id)
                )
            )
        );
}
