using Gantry.Orchestration.Allocate;

namespace Gantry.UnitTests.Orchestration.Allocate;

public sealed class SubnetPoolTests
{
    [Theory]
    [InlineData(0, "10.128.0.0/25")]
    [InlineData(1, "10.128.64.0/25")]
    [InlineData(510, "10.255.128.0/25")]
    public void A_node_begins_at_its_own_part_of_the_pool(int nodeIndex, string subnet) =>
        Assert.Equal(
            new SubnetAllocation.AllocatedSubnet(subnet),
            new SubnetPool().Allocate(nodeIndex, "shop_default", [])
        );

    [Fact]
    public void Allocates_the_lowest_free_subnet()
    {
        string[] taken = ["10.128.0.0/25", "10.128.1.0/25", "10.128.64.0/25"];

        Assert.Equal(
            new SubnetAllocation.AllocatedSubnet("10.128.0.128/25"),
            new SubnetPool().Allocate(0, "shop_default", taken)
        );
    }

    [Fact]
    public void Allocates_127_disjoint_subnets_per_node_and_then_reports_exhaustion()
    {
        var pool = new SubnetPool();
        var taken = new List<string>();
        for (var i = 0; i < 127; i++)
            taken.Add(Assert.IsType<SubnetAllocation.AllocatedSubnet>(pool.Allocate(3, "shop_default", taken)).Subnet);

        Assert.Equal(127, taken.Distinct().Count());
        Assert.Equal("10.128.255.0/25", taken[^1]);
        var exhausted = Assert.IsType<SubnetAllocation.Exhausted>(pool.Allocate(3, "shop_default", taken));
        Assert.Contains(
            "'shop_default': 10.128.192.0/18 has 127 ranges of /25, 127 in use and 0 overlapping",
            exhausted.Reason,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void The_error_for_a_node_beyond_the_pool_states_the_pool_capacity()
    {
        var exhausted = Assert.IsType<SubnetAllocation.Exhausted>(new SubnetPool().Allocate(511, "shop_default", []));

        Assert.Contains("has room for 511 nodes", exhausted.Reason, StringComparison.Ordinal);
        Assert.Contains("number 512", exhausted.Reason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("10.128.0.0/24", "10.128.1.0/25")]
    [InlineData("10.128.0.64/26", "10.128.0.128/25")]
    [InlineData("10.128.0.5/25", "10.128.0.128/25")]
    [InlineData("10.0.0.0/8", null)]
    [InlineData("0.0.0.0/0", null)]
    [InlineData("192.168.0.0/16", "10.128.0.0/25")]
    [InlineData("fd00::/8", "10.128.0.0/25")]
    public void Ranges_used_by_others_are_never_allocated(string foreign, string? subnet)
    {
        var choice = new SubnetPool(foreign: [foreign]).Allocate(0, "shop_default", []);

        Assert.Equal(subnet, (choice as SubnetAllocation.AllocatedSubnet)?.Subnet);
    }

    [Fact]
    public void A_range_in_the_pool_that_a_compose_file_claims_is_skipped() =>
        Assert.Equal(
            new SubnetAllocation.AllocatedSubnet("10.128.4.0/25"),
            new SubnetPool().Allocate(0, "shop_default", ["10.128.0.0/22"])
        );

    [Fact]
    public void Usage_counts_used_and_blocked_and_free()
    {
        var usage = new SubnetPool(foreign: ["10.128.2.0/24"]).GetUsage(
            0,
            ["10.128.0.0/25", "10.128.5.0/24", "10.200.0.0/24"]
        );

        Assert.Equal(new NodeAddressRangeUtilization("10.128.0.0/18", Used: 3, Blocked: 2, Total: 127), usage);
        Assert.Equal(122, usage.Free);
    }

    [Fact]
    public void The_pool_is_configurable()
    {
        var pool = new SubnetPool("172.20.0.0/16", nodePrefix: 20, networkPrefix: 24);

        Assert.Equal((15, 15), (pool.MostNodes, pool.SubnetsPerNode));
        Assert.Equal(new SubnetAllocation.AllocatedSubnet("172.20.32.0/24"), pool.Allocate(2, "shop_default", []));
    }

    [Theory]
    [InlineData("10.128.0.0/9", 8, 25)]
    [InlineData("10.128.0.0/9", 18, 17)]
    [InlineData("10.128.0.0/9", 18, 30)]
    [InlineData("10.128.0.1/9", 18, 25)]
    [InlineData("fd00::/48", 56, 64)]
    [InlineData("nonsense", 18, 25)]
    public void A_pool_that_cannot_be_subdivided_is_refused_immediately(
        string pool,
        int nodePrefix,
        int networkPrefix
    ) =>
        Assert.Contains(
            pool,
            Assert.Throws<FormatException>(() => new SubnetPool(pool, nodePrefix, networkPrefix)).Message,
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData("172.30.0.0/24", null)]
    [InlineData("10.128.0.0/24", "10.128.0.128/25")]
    [InlineData("192.168.4.0/24", "192.168.0.0/16")]
    [InlineData("172.30.0.1/24", "CIDR")]
    public void A_subnet_from_a_file_is_checked(string subnet, string? obstacle)
    {
        var reason = new SubnetPool(foreign: ["192.168.0.0/16"]).ValidateSubnet(subnet, ["10.128.0.128/25"]);

        if (obstacle is null)
        {
            Assert.Null(reason);
        }
        else
        {
            Assert.Matches($"{subnet}.*{obstacle}", reason);
            Wording.Check(reason);
        }
    }
}
