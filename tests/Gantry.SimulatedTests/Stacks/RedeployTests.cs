using Gantry.Cli.Output;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing.Engine;

namespace Gantry.SimulatedTests.Stacks;

/// <summary>A redeploy changes nothing but images.</summary>
public sealed class RedeployTests
{
    [Theory]
    [InlineData("stack stop shop", ExitCode.Error)]
    [InlineData("service scale shop_web=0", ExitCode.Ok)]
    [InlineData("service rollback shop_web", ExitCode.Ok)]
    public async Task What_an_operator_has_changed_is_not_undone(string command, int exitCode)
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", "services: {web: {image: 'sim:v1'}}");
        await cluster.DeployAsync("shop", "services: {web: {image: 'sim:v2'}}");
        await cluster.RunAsync(command);
        var containers = cluster.ListContainerIds();

        await cluster.RunAsync("stack redeploy shop", exitCode);

        Assert.Equal(containers, cluster.ListContainerIds());
    }

    [Fact]
    public async Task A_secret_that_was_set_by_hand_survives_every_redeploy()
    {
        await using var cluster = await TestCluster.StartAsync();
        cluster.WriteFile("key", "leaked");
        await cluster.DeployAsync(
            "shop",
            "{services: {web: {image: 'sim:v1', secrets: [key]}}, secrets: {key: {file: ./key}}}"
        );
        cluster.WriteFile("new", "rotated");
        await cluster.RunAsync("secret set shop_key new");

        await cluster.RunAsync("stack redeploy shop");
        await cluster.RunAsync("stack redeploy shop");

        Assert.Equal("rotated", cluster.RunningContainers().Single().ReadFile("/run/secrets/key"));
    }

    [Fact]
    public async Task A_stack_that_is_removed_while_the_registry_answers_does_not_come_back()
    {
        await using var cluster = await TestCluster.StartAsync();
        cluster.AddImage("web:1", _ => new SimulatedImage());
        await cluster.DeployAsync("shop", "services: {web: {image: 'web:1'}}");
        cluster["one"].Engine.Gate.Duration = call =>
            TimeSpan.FromSeconds(call.Operation.Contains("registry", StringComparison.Ordinal) ? 5 : 0);

        var redeploy = cluster.Client.RunAsync("stack", "redeploy", "shop");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
        await cluster.RunAsync("stack rm shop --yes");
        await cluster.AdvanceUntilAsync(() => redeploy.IsCompleted);

        Assert.NotEqual(ExitCode.Ok, (await redeploy).ExitCode);
        Assert.Empty(cluster.RunningContainers());
    }
}
