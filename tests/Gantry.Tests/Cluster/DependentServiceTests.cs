using Gantry.Tests.Cluster.Simulation;

namespace Gantry.Tests.Cluster;

/// <summary>Services that need another one, when a node is lost or data moves.</summary>
[Collection(nameof(InProcess))]
public sealed class DependentServiceTests
{
    [Fact]
    public async Task A_service_is_replaced_although_its_dependency_lacks_a_replica()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        await cluster.DeployAsync(
            "shop",
            """
            services:
              api: {image: 'sim:runs', deploy: {replicas: 2, placement: {max_replicas_per_node: 1}}}
              proxy:
                image: sim:runs
                depends_on: {api: {condition: service_healthy}}
                x-gantry: {prefer: [{constraint: node.name == two, weight: 100}]}
            """
        );
        Assert.Equal(cluster["two"], Assert.Single(cluster.RunningContainers("shop_proxy")).Node);

        cluster["two"].PowerOff();
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.Equal(cluster["one"], Assert.Single(cluster.RunningContainers("shop_proxy")).Node);
    }

    [Fact]
    public async Task Services_that_share_a_tmpfs_volume_start_on_one_node_and_leave_it_together()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 4);
        await cluster.RunAsync("node cordon one");
        await cluster.DeployAsync(
            "shop",
            """
            services:
              app: {image: 'sim:runs', volumes: ['socket:/s']}
              proxy: {image: 'sim:runs', volumes: ['socket:/s']}
              worker: {image: 'sim:runs', volumes: ['socket:/s']}
            volumes: {socket: {driver_opts: {type: tmpfs, device: tmpfs}}}
            """
        );
        Assert.Single(cluster.RunningContainers().DistinctBy(container => container.Node)).Node.PowerOff();

        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.Equal(3, Assert.Single(cluster.RunningContainers().GroupBy(container => container.Node)).Count());
    }

    [Fact]
    public async Task A_service_stays_with_the_data_of_its_sidecar_and_follows_it()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        await cluster.RunAsync("node cordon one");
        await cluster.DeployAsync(
            "shop",
            """
            services:
              vpn: {image: 'sim:runs', ports: ['8080:80']}
              app: {image: 'sim:runs', network_mode: 'service:vpn', volumes: ['data:/d']}
            volumes: {data: {}}
            """
        );
        await cluster.RunAsync("node uncordon one");

        cluster["two"].PowerOff();
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
        await cluster["two"].StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(["two", "two"], cluster.RunningContainers().Select(container => container.Node.Name));

        await cluster.RunAsync("volume move shop_data --to one");
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(["one", "one"], cluster.RunningContainers().Select(container => container.Node.Name));

        await cluster.RunAsync("node drain one --move-volumes");
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(["two", "two"], cluster.RunningContainers().Select(container => container.Node.Name));
    }
}
