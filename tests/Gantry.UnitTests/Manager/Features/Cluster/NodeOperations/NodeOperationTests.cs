using System.Net;
using Gantry.Manager.Changes;
using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.Leadership;
using Gantry.Model.Api;
using Gantry.Model.NodeOperations;
using Gantry.Model.Nodes;
using Gantry.UnitTests.Manager.Transport;
using Gantry.Wire;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.UnitTests.Manager.Features.Cluster.NodeOperations;

/// <summary>The queue, with a simulated worker. The cluster tests run real ones.</summary>
public sealed class NodeOperationTests
{
    private const string Volume = "/v1/shared-volumes/media";
    private const string OnN1 = """{"nodes":["n1"]}""";

    private static readonly NodeCommandResponse Done = new();

    [Fact]
    public async Task A_temporary_error_is_retried_and_a_lasting_one_waits_for_the_user()
    {
        var answers = new Queue<NodeCommandResponse>([
            new() { Problem = "Busy.", IsTransient = true },
            new() { Problem = "A package is missing." },
            Done,
        ]);
        await using var rig = await StartAsync(_ => answers.Dequeue());

        await SendAsync(rig, HttpMethod.Put, Volume, OnN1);
        await WaitAsync(rig, 1, NodeOperationState.Failed);

        var failed = await rig.GetAsync(Volume, ApiJsonContext.Default.ResourceItem);
        Assert.Equal(ResourceItem.Failed, failed.State);
        Assert.Contains("Node n1: A package is missing.", failed.Problem, StringComparison.Ordinal);

        await SendAsync(rig, HttpMethod.Post, "/v1/operations/1/retry");
        await WaitAsync(rig, 1, NodeOperationState.Succeeded);
        Assert.Equal(ResourceItem.Ready, (await rig.GetAsync(Volume, ApiJsonContext.Default.ResourceItem)).State);
    }

    [Fact]
    public async Task An_operation_waits_for_its_node_until_its_deadline_or_until_it_is_cancelled()
    {
        await using var rig = await ApiRig.StartAsync();
        await SendAsync(rig, HttpMethod.Put, Volume, OnN1);
        var tx = rig.Store.Begin();
        tx.Put(tx.State.FindNode("n1")! with { State = NodeState.Down });
        var operation = tx.State.FindOperation(1)!;

        Assert.IsType<NodeOperationDecision.Wait>(
            NodeOperationDecision.Decide(tx.State, operation, operation.QueuedAt)
        );
        Assert.Matches(
            "timed out.*Waiting for node n1",
            Assert
                .IsType<NodeOperationDecision.Fail>(
                    NodeOperationDecision.Decide(tx.State, operation, operation.QueuedAt + operation.Timeout)
                )
                .Problem
        );

        await SendAsync(rig, HttpMethod.Post, "/v1/operations/1/cancel");
        Assert.Contains(
            "cancelled",
            (await rig.GetAsync(Volume, ApiJsonContext.Default.ResourceItem)).Problem,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData(NodeOperationState.Running, "Wait", "Wait")]
    [InlineData(NodeOperationState.Succeeded, "Run", "Delete")]
    [InlineData(NodeOperationState.Failed, "Fail", "Run")]
    [InlineData(NodeOperationState.Cancelled, "Fail", "Run")]
    public async Task The_outcome_of_an_operation_decides_between_its_successor_and_its_rollback(
        NodeOperationState outcome,
        string successor,
        string rollback
    )
    {
        await using var rig = await ApiRig.StartAsync();
        await SendAsync(rig, HttpMethod.Put, Volume, OnN1);
        var tx = rig.Store.Begin();
        var first = tx.State.FindOperation(1)!;
        tx.Put(first with { State = outcome });
        var next = first with { Id = 2, DependsOn = [1] };

        Assert.Equal((successor, rollback), (Decide(next), Decide(next with { IsRollback = true })));

        string Decide(NodeOperation operation) =>
            NodeOperationDecision.Decide(tx.State, operation, first.QueuedAt).GetType().Name;
    }

    [Fact]
    public async Task A_node_is_drained_before_it_reboots_and_gets_its_tasks_back()
    {
        var tasksAtReboot = new List<int>();
        await using var rig = await StartAsync(_ => Done);
        await rig.DeployShopAsync();
        var node = rig.Store.Current.FindNode("n1")!.Id;
        rig.Worker = command =>
        {
            if (command is not NodeCommand.Reboot)
                return "boot";

            tasksAtReboot.Add(rig.Store.Current.CountReservingTasks(node));
            return tasksAtReboot.Count == 1 ? throw new IOException("The machine reboots.") : Done;
        };

        var before = rig.Store.Current.Revision;
        await SendAsync(rig, HttpMethod.Post, "/v1/nodes/n1/reboot", "{}");
        await WaitAsync(rig, 1, NodeOperationState.Succeeded);

        Assert.Equal([0, 0], tasksAtReboot);
        Assert.Contains(rig.Store.GetChangesAfter(before).SelectMany(change => change.Events), e =>
            e is { Type: "node.reboot_requested", Actor: "ann" }
        );
        await rig.WhenInServiceAsync("shop", 1);
    }

    [Fact]
    public async Task A_node_whose_reboot_fails_gets_its_tasks_back()
    {
        await using var rig = await StartAsync(_ => Done);
        await rig.DeployShopAsync();
        rig.Worker = command => command is NodeCommand.Reboot ? throw new IOException("No answer.") : "boot";

        await SendAsync(rig, HttpMethod.Post, "/v1/nodes/n1/reboot", "{}");
        await rig.WaitUntilAsync(state => state.CountReservingTasks(state.FindNode("n1")!.Id) == 0);
        await SendAsync(rig, HttpMethod.Post, "/v1/operations/1/cancel", "{}");

        await rig.WhenInServiceAsync("shop", 1);
    }

    [Fact]
    public async Task A_shared_volume_is_created_by_its_stack_but_not_by_a_deployer()
    {
        const string Compose =
            "{services: {web: {image: web:1, volumes: ['files:/files']}}, volumes: {files: {x-gantry: {shared: {node: n1}}}}}";
        await using var rig = await StartAsync(_ => Done);

        rig.Rights = AccessLevel.Write;
        using var refused = await rig.DeployAsync("shop", Compose);
        rig.Rights = AccessLevel.Admin;
        using var accepted = await rig.DeployAsync("shop", Compose);

        Assert.Equal((false, HttpStatusCode.Accepted), (refused.IsSuccessStatusCode, accepted.StatusCode));
        await rig.WhenInServiceAsync("shop", 1);
        await WaitAsync(rig, 1, NodeOperationState.Succeeded);
        using var removal = await rig.SendAsync(HttpMethod.Delete, "/v1/shared-volumes/shop_files?deleteData=true");
        Assert.False(removal.IsSuccessStatusCode);
    }

    private static async Task<ApiRig> StartAsync(Func<NodeCommand, NodeCommandResponse> answer)
    {
        var rig = await ApiRig.StartAsync();
        rig.Worker = command => command is IOperationCommand ? answer(command) : Stream.Null;
        rig.StartLoop(rig.App.Services.GetServices<LeaderLoop>().OfType<NodeOperationLoop>().Single());
        return rig;
    }

    private static async Task SendAsync(ApiRig rig, HttpMethod method, string path, string? body = null)
    {
        using var response = await rig.SendAsync(method, path, body);
        Assert.True(
            response.IsSuccessStatusCode,
            await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken)
        );
    }

    private static Task WaitAsync(ApiRig rig, int id, NodeOperationState expected) =>
        rig.WaitUntilAsync(state => state.FindOperation(id)?.State == expected);
}
