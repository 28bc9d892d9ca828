using Gantry.Model.Api;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing.Engine;
using Gantry.Worker.Docker;

namespace Gantry.SimulatedTests.Nodes;

public sealed class InterruptedImageTransferTests
{
    [Fact]
    public async Task A_task_waits_for_a_local_image_that_its_node_cannot_send_for_a_while()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        var source = cluster["two"].Engine;
        source.AddLocalImage("built", new SimulatedImage());
        await source.Images.TagAsync("built", "shop/web:1", TestContext.Current.CancellationToken);
        source.Gate.Fault = call =>
            call.Operation == "save image" ? EngineException.CreateRefused(null, call, "the disk is full") : null;
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));

        await cluster.DeployAsync(
            "shop",
            "services: {web: {image: 'shop/web:1', deploy: {placement: {constraints: [node.hostname == one]}}}}",
            "--detach"
        );
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));
        var waiting = Assert.Single(await cluster.ListAsync<TaskItem>("ps --all"));
        Assert.Contains("node two has it, but cannot send it now", waiting.Observed.Message, StringComparison.Ordinal);

        source.Gate.Fault = _ => null;
        await cluster.AdvanceUntilAsync(() => cluster.RunningContainers().Count == 1);
        Assert.Equal(waiting.Id, Assert.Single(await cluster.ListAsync<TaskItem>("ps --all")).Id);
    }
}
