using Gantry.Compose;
using Gantry.Manager.Changes;
using Gantry.Model.Deployments;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Orchestration.Planning;
using Gantry.Testing.Compose;
using Gantry.UnitTests.Manager.Changes;

namespace Gantry.UnitTests.Orchestration.Planning;

public sealed class IsolatedRoundTests
{
    private static readonly string[] Stacks = ["a", "b", "c", "d", "e"];

    private readonly IdGenerator _ids = IdGenerator.CreateSeeded(3);

    [Theory]
    [InlineData("a")]
    [InlineData("e")]
    [InlineData("b", "d")]
    public async Task Only_the_stacks_that_throw_are_left_out_and_nothing_of_their_attempt_is_kept(
        params string[] damaged
    )
    {
        await using var rig = await DeployAsync();
        var tx = rig.Store.Begin();
        foreach (var service in tx.State.Services)
            tx.Put(service with { FileSpec = service.FileSpec with { Replicas = 2 } });

        // Placement throws, after the new tasks were created.
        foreach (var service in damaged.SelectMany(tx.State.GetServices))
        {
            var placement = service.FileSpec.Placement with { SpreadOver = [null!] };
            tx.Put(service with { FileSpec = service.FileSpec with { Placement = placement } });
        }

        var state = ClusterConvergenceSimulator.Simulate(tx, rig.Store.Limits, ConvergedCluster.Now, _ids);

        Assert.Equal(damaged, state.Stacks.Where(stack => stack.Failure is not null).Select(stack => stack.Name));
        Assert.All(state.Services, service =>
            Assert.Equal(damaged.Contains(service.Stack) ? 1 : 2, state.GetTasks(service.Id).Count())
        );
    }

    [Fact]
    public async Task A_stack_is_removed_even_if_its_ordinary_removal_throws()
    {
        await using var rig = await DeployAsync();
        var tx = rig.Store.Begin();
        var service = tx.State.FindService("c", "web")!;
        tx.Put(service with { FileSpec = service.FileSpec with { DependsOn = [null!] } });
        var later = ConvergedCluster.Now.AddSeconds(1);
        new ChangeContext(tx, new Actor("ann"), later, _ids).RemoveStack(tx.State.FindStack("c")!, volumes: false);

        var state = ClusterConvergenceSimulator.Simulate(tx, rig.Store.Limits, later, _ids);

        Assert.Equal(["a", "b", "d", "e"], state.Tasks.Select(task => task.Stack).Order());
        Assert.Null(state.FindStack("c"));
        Assert.Equal(DeploymentState.Succeeded, state.GetDeployments("c").Last().State);
    }

    private static async Task<ChangeRig> DeployAsync()
    {
        var rig = await ChangeRig.OpenAsync();
        await rig.AddNodeAsync("one", new ReportedNodeProperties("linux", "amd64", "26.1.0", "1.45", 4, 8L << 30, 0));
        foreach (var name in Stacks)
            await rig.DeployAsync(
                ComposeReader.Read(name, ComposeText.Bundle("services: {web: {image: app}}")).AssertAccepted()
            );
        return rig;
    }
}
