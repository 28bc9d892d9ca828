using Gantry.Cli.Output;
using Gantry.SimulatedTests.Simulation;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Wire;

namespace Gantry.SimulatedTests.Data;

/// <summary>Which volumes and networks the commands remove, and which they keep.</summary>
public sealed class NamedVolumeTests
{
    private static readonly TimeSpan ReportDelay = TimeSpan.FromSeconds(30);

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_volume_can_be_removed_or_pruned_once_no_stack_or_container_uses_it()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync(
            "shop",
            "services: {db: {image: 'sim:runs', volumes: ['data:/d', 'cache:/c']}}\nvolumes: {data: {}, cache: {}}"
        );
        await cluster.RunAsync("volume rm shop_data --yes", ExitCode.Error);
        await cluster.RunAsync("volume prune --yes");
        Assert.Equal(["shop_cache", "shop_data"], await ListVolumesAsync(cluster));

        await cluster.RunAsync("stack rm shop --yes");
        await cluster.AdvanceAsync(ReportDelay);
        await cluster.RunAsync("volume rm shop_data --yes");
        var containers = cluster["one"].Engine.Containers;
        var request = new CreateContainerRequest
        {
            Image = "sim:runs",
            HostConfig = new()
            {
                Mounts =
                [
                    new()
                    {
                        Type = "volume",
                        Source = "shop_cache",
                        Target = "/c",
                    },
                ],
            },
        };
        await containers.CreateAsync("foreign", request, platform: null, Ct);
        await cluster.RunAsync("volume prune --yes");
        Assert.Equal(["shop_cache"], await ListVolumesAsync(cluster));

        await containers.RemoveAsync("foreign", force: false, volumes: false, Ct);
        await cluster.RunAsync("volume prune --yes");
        Assert.Empty(await ListVolumesAsync(cluster));
    }

    [Fact]
    public async Task A_foreign_volume_is_used_but_not_removed_with_its_stack()
    {
        await using var cluster = await StartWithVolumeAsync("shop_data");
        cluster.WriteFile("compose.yaml", Compose(""));
        Assert.Contains(
            "uses the existing volume on one, which was not created by Gantry",
            (await cluster.RunAsync("plan shop")).Out,
            StringComparison.Ordinal
        );
        await cluster.RunAsync("deploy shop --yes");
        cluster.RunningContainers().Single().WriteFile("/d/order", "precious");

        var preview = await cluster.RunAsync("stack rm shop --volumes --dry-run");
        await cluster.RunAsync("stack rm shop --volumes --yes");

        Assert.Contains("not created by Gantry: kept with its data", preview.Out, StringComparison.Ordinal);
        Assert.Equal("precious", await File.ReadAllTextAsync(cluster["one"].GetVolumePath("shop_data", "order"), Ct));
    }

    [Fact]
    public async Task No_stack_removes_an_external_volume_that_it_shares()
    {
        await using var cluster = await StartWithVolumeAsync("data");
        await cluster.DeployAsync("shop", Compose("external: true"));
        await cluster.DeployAsync("blog", Compose("external: true"));
        cluster.RunningContainers("shop_db").Single().WriteFile("/d/order", "precious");
        var users = (await cluster.RunAsync("volume inspect data")).Out;
        Assert.All(["shop_db", "blog_db"], service => Assert.Contains(service, users, StringComparison.Ordinal));

        await cluster.RunAsync("stack rm shop --volumes --yes");
        await cluster.RunAsync("volume rm data --yes", ExitCode.Error);
        await cluster.RunAsync("service restart blog_db");
        Assert.Equal("precious", cluster.RunningContainers().Single().ReadFile("/d/order"));

        await cluster.RunAsync("stack rm blog --volumes --yes");
        Assert.Equal(["data"], await ListVolumesAsync(cluster));
    }

    [Fact]
    public async Task A_foreign_network_is_refused_by_name_and_kept()
    {
        await using var cluster = await TestCluster.StartAsync();
        var networks = cluster["one"].Engine.Networks;
        await networks.CreateAsync(new("shop_default"), Ct);
        var before = await networks.InspectAsync("shop_default", Ct);

        var failed = await cluster.DeployAsync("shop", Compose(""), exitCode: ExitCode.DeploymentFailed);
        await cluster.RunAsync("stack rm shop --yes");

        Assert.Contains(
            "'shop_default': a network with this name already exists",
            failed.Error,
            StringComparison.Ordinal
        );
        Assert.Equal(before.Id, (await networks.InspectAsync("shop_default", Ct)).Id);
    }

    private static string Compose(string volume) =>
        $"services: {{db: {{image: 'sim:runs', volumes: ['data:/d']}}}}\nvolumes: {{data: {{{volume}}}}}";

    private static async Task<TestCluster> StartWithVolumeAsync(string name)
    {
        var cluster = await TestCluster.StartAsync();
        await cluster["one"].Engine.Volumes.CreateAsync(new(name), Ct);
        await cluster.AdvanceAsync(ReportDelay);
        return cluster;
    }

    private static async Task<IEnumerable<string>> ListVolumesAsync(TestCluster cluster) =>
        (await cluster["one"].Engine.Volumes.ListAsync(EngineObjectFilter.None, Ct))
            .Select(volume => volume.Name)
            .Order();
}
