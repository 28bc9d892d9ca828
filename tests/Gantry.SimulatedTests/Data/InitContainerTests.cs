using Gantry.Cli.Output;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing.Engine;

namespace Gantry.SimulatedTests.Data;

/// <summary>Who runs the steps of <c>pre_start</c>, and what their failure does.</summary>
public sealed class InitContainerTests
{
    [Fact]
    public async Task One_replica_runs_the_shared_step_while_the_others_wait_also_across_a_restart_of_its_worker()
    {
        const string Compose = """
            services:
              db:
                image: sim:runs
                deploy: {replicas: 3, placement: {constraints: [node.role == worker]}}
                pre_start: [{command: once}, {image: 'sim:exit-0', command: each, per_replica: true}]
            """;
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        await cluster.DeployAsync("shop", Compose, "--detach");
        await cluster.AdvanceUntilAsync(() => cluster.RunningContainers().Count > 0);

        cluster["two"].Kill();
        await cluster["two"].StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(3));
        Assert.Single(cluster.History).Exit(0);
        await cluster.RunAsync("deployment watch shop");

        Assert.Equal(
            ["once", "each", "each", "each"],
            cluster.History.Where(c => c.IsRunning).SelectMany(c => c.Details.Config.Cmd ?? [])
        );
        await AssertRemovalLeavesNoContainerAsync(cluster);
    }

    [Fact]
    public async Task A_failed_step_fails_the_deploy_with_its_output_and_the_service_does_not_start()
    {
        await using var cluster = await TestCluster.StartAsync();
        cluster.AddImage("seed", _ => new SimulatedImage
        {
            RunsFor = TimeSpan.Zero,
            ExitCode = 17,
            Output = ["no 42"],
        });

        var failed = await cluster.DeployAsync(
            "shop",
            "services: {db: {image: 'sim:runs', restart: 'no', pre_start: [{image: seed, command: fill}]}}",
            exitCode: ExitCode.DeploymentFailed
        );

        Assert.Contains("pre_start step 1 of 1 exited with code 17", failed.Error, StringComparison.Ordinal);
        Assert.Contains("no 42", failed.Error, StringComparison.Ordinal);
        Assert.Empty(cluster.RunningContainers());
        await AssertRemovalLeavesNoContainerAsync(cluster);
    }

    private static async Task AssertRemovalLeavesNoContainerAsync(TestCluster cluster)
    {
        await cluster.RunAsync("stack rm shop --volumes --yes");
        Assert.All(cluster.Nodes, node => Assert.Empty(node.Engine.ListContainers()));
    }
}
