using Gantry.Cli.Output;
using Gantry.SimulatedTests.Simulation;
using Gantry.Worker.Docker;

namespace Gantry.SimulatedTests.Nodes;

public sealed class MixedEngineTests
{
    [Fact]
    public async Task Neither_tasks_nor_their_volumes_go_to_an_engine_that_lacks_one_of_their_settings()
    {
        await using var cluster = await TestCluster.StartAsync();
        var newer = cluster.AddMachine();
        newer.Engine.Version = EngineApiVersion.Newest;
        await cluster.JoinAsync(newer);

        await cluster.DeployAsync(
            "shop",
            """
            services:
              web: {image: 'sim:v1', annotations: {team: a}, deploy: {replicas: 4}}
              db: {image: 'sim:v1', annotations: {team: a}, volumes: ['data:/d']}
            volumes: {data: {}}
            """
        );

        Assert.All(cluster.RunningContainers(), container => Assert.Same(newer, container.Node));
        var refusal = await cluster.RunAsync("volume move shop_data --to one", ExitCode.Error);
        Assert.Contains("annotations needs Docker API", refusal.Error, StringComparison.Ordinal);
    }
}
