using Gantry.Cli.Output;
using Gantry.Orchestration.Endpoints;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing.Cli;

namespace Gantry.SimulatedTests.Stacks;

/// <summary>When the ingress is told to let requests wait for a service with one replica and a volume.</summary>
public sealed class ExpectedTaskTests
{
    [Fact]
    public async Task Requests_wait_throughout_an_update_a_rollback_a_restart_and_a_first_crash()
    {
        await using var cluster = await TestCluster.StartAsync();
        await DeployAsync(cluster, "sim:runs.v1");
        HashSet<bool> seen = [];
        cluster.Stepped += () => seen.Add(ExpectsTask(cluster));

        await DeployAsync(cluster, "sim:healthy-after-3s");
        await DeployAsync(cluster, "sim:exit-1", ExitCode.DeploymentFailed);
        await cluster.RunAsync("service restart shop_web");
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(2));
        Assert.Single(cluster.RunningContainers()).Exit(1);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));

        Assert.Equal([true], seen);
    }

    [Fact]
    public async Task Requests_wait_neither_for_a_crash_loop_nor_for_a_stopped_service()
    {
        await using var cluster = await TestCluster.StartAsync();
        await DeployAsync(cluster, "sim:exit-1-after-8s");

        await cluster.AdvanceUntilAsync(() => !ExpectsTask(cluster));
        Assert.Empty(cluster.RunningContainers());

        await DeployAsync(cluster, "sim:runs");
        await cluster.RunAsync("stack stop shop");
        Assert.False(ExpectsTask(cluster));
    }

    private static bool ExpectsTask(TestCluster cluster) =>
        ExpectedTaskRules.ExpectsTask(cluster.Nodes[0].State!, cluster.Nodes[0].State!.FindService("shop", "web")!);

    private static Task<CliResult> DeployAsync(TestCluster cluster, string image, int exitCode = ExitCode.Ok) =>
        cluster.DeployAsync(
            "shop",
            $"services: {{web: {{image: '{image}', restart: always, volumes: [/uploads]}}}}",
            exitCode: exitCode
        );
}
