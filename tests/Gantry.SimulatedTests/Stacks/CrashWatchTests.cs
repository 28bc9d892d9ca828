using Gantry.Cli.Output;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Stacks;

/// <summary>The watch for early crashes of new tasks that have no health check.</summary>
public sealed class CrashWatchTests
{
    [Theory]
    [InlineData("", 6)]
    [InlineData("update_config: {parallelism: 1}", 5)]
    [InlineData("resources: {reservations: {memory: 10M}}", 5)]
    public async Task One_more_task_starts_while_another_is_watched_unless_the_file_sets_limits(
        string deploy,
        int expected
    )
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Compose("sim:v1", deploy));

        await cluster.DeployAsync("shop", Compose("sim:v2", deploy), "--detach");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(1.5));

        Assert.Equal(expected, cluster.RunningContainers().Count);
    }

    [Fact]
    public async Task A_version_that_exits_in_its_first_second_replaces_no_task()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Compose("sim:v1"));
        var before = cluster.ListContainerIds();

        await cluster.DeployAsync("shop", Compose("sim:exit-1-after-900ms"), exitCode: ExitCode.DeploymentFailed);

        Assert.Equal(before, cluster.ListContainerIds());
    }

    private static string Compose(string image, string deploy = "") =>
        $"services: {{web: {{image: '{image}', deploy: {{replicas: 4, {deploy} }} }} }}";
}
