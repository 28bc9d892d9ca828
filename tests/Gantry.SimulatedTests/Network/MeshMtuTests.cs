using Gantry.Cli.Output;
using Gantry.Doctor;
using Gantry.Model.Api;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Network;

/// <summary>Paths between nodes that drop large packets without an error.</summary>
public sealed class MeshMtuTests
{
    private static readonly TimeSpan Search = TimeSpan.FromSeconds(20);

    [Fact]
    public async Task The_MTU_follows_the_narrowest_path_down_and_up_and_ignores_a_node_that_is_off()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 4);
        var kernel = cluster["one"].Kernel;
        (kernel.PathLimits["two"], kernel.PathLimits["three"]) = (1340, 1300);
        cluster["four"].PowerOff();

        await cluster.AdvanceAsync(Search);
        Assert.Equal([1296, 1420], [kernel.Mtu, cluster["two"].Kernel.Mtu]);

        await cluster["four"].StartAsync();
        kernel.PathLimits.TryRemove("three", out _);
        await cluster.SkipAsync(TimeSpan.FromMinutes(10));
        await cluster.AdvanceAsync(Search);
        Assert.Equal(1328, kernel.Mtu);
        Assert.Equal(DoctorCheckResult.Pass, await CheckAsync(cluster));
    }

    [Fact]
    public async Task A_cluster_whose_nodes_ping_each_other_in_turn_finds_a_path_that_has_narrowed()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 7);
        await cluster.AdvanceAsync(Search);

        cluster["one"].Kernel.PathLimits["seven"] = 1300;
        await cluster.AdvanceAsync(Search);

        Assert.Equal(1296, cluster["one"].Kernel.Mtu);
    }

    [Theory]
    [InlineData("wireguard", 900)]
    [InlineData("off", 1300)]
    public async Task A_path_that_the_mesh_cannot_adapt_to_fails_the_checks(string mesh, int limit)
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        await cluster.RunAsync($"cluster update --mesh {mesh}");
        cluster["one"].Kernel.PathLimits["two"] = limit;
        await cluster.AdvanceAsync(Search);

        Assert.Contains("1420 (too large)", (await cluster.RunAsync("network mesh")).Out, StringComparison.Ordinal);
        await cluster.RunAsync("network check", ExitCode.Error);
        Assert.Equal(DoctorCheckResult.Fail, await CheckAsync(cluster));
    }

    [Fact]
    public async Task The_setting_limits_the_MTU_of_all_nodes_and_is_refused_where_it_has_no_effect()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);

        await cluster.RunAsync("cluster update --mesh-mtu 1300");
        await cluster.AdvanceAsync(Search);

        Assert.Equal([1300, 1300], cluster.Nodes.Select(node => node.Kernel.Mtu));
        await cluster.RunAsync("cluster update --mesh-mtu 1500", ExitCode.Error);
        await cluster.RunAsync("cluster update --mesh off", ExitCode.Error);
    }

    private static async Task<DoctorCheckResult> CheckAsync(TestCluster cluster) =>
        MeshCheck.Evaluate(await cluster.GetAsync<ClusterNetworkStatus>("network mesh")).Result;
}
