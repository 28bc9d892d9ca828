using System.Net;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Tasks;
using Gantry.Model.Volumes;
using Gantry.UnitTests.Manager.Transport;

namespace Gantry.UnitTests.Manager.Features.Cluster.Nodes;

/// <summary>Tests the loss and removal of nodes.</summary>
public sealed class NodeLifeTests
{
    private static readonly NodeId Other = NodeId.Parse("bbbbbbbbbbbbbbbb");

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(NodeState.Down, NodeAvailability.Active)]
    [InlineData(NodeState.Ready, NodeAvailability.Drain)]
    [InlineData(NodeState.Unknown, NodeAvailability.Active)]
    public async Task A_node_that_is_down_or_has_nothing_to_do_is_removed(
        NodeState state,
        NodeAvailability availability
    )
    {
        await using var rig = await StartAsync(state, availability);

        using var response = await rig.SendAsync(NodeApi.Remove.Bind("n2"));

        Assert.Equal("n2", (await ApiRig.ReadAsync(response, ApiJsonContext.Default.NodeItem)).Name);
        Assert.Null(rig.Store.Current.Find(Other));
        var removed = Assert.Single(await EventsAsync(rig), e => e.Type == EventType.NodeRemoved);
        Assert.Equal(("ann removed node n2.", Other), (removed.Message, removed.NodeId));
    }

    [Theory]
    [InlineData("n1")]
    [InlineData("n2")]
    public async Task A_node_that_is_needed_is_not_removed(string node)
    {
        await using var rig = await StartAsync(NodeState.Ready, NodeAvailability.Active);

        using var response = await rig.SendAsync(NodeApi.Remove.Bind(node));

        Assert.Equal(HttpStatusCode.UnprocessableEntity, response.StatusCode);
        var problem = await ApiRig.ReadAsync(response, ApiJsonContext.Default.ApiProblem);
        Assert.Contains($"gantry node drain {node}", problem.Detail, StringComparison.Ordinal);
        Wording.Check(problem.Detail);
        Assert.Equal(2, rig.Store.Current.Nodes.Count());
    }

    [Fact]
    public async Task Removing_a_node_replaces_its_tasks_and_frees_its_allocations()
    {
        await using var rig = await StartAsync(NodeState.Ready, NodeAvailability.Active);
        (await rig.SendAsync(NodeApi.Update.Bind("n1", new(Availability: NodeAvailability.Pause)))).Dispose();
        (await rig.DeployAsync("shop", "services: {web: {image: web:1}}")).Dispose();
        await rig.WhenInServiceAsync("shop", 1);
        (await rig.SendAsync(NodeApi.Update.Bind("n1", new(Availability: NodeAvailability.Active)))).Dispose();

        await rig.CallAsync(NodeApi.Remove.Bind("n2").WithQuery("force", true));

        await rig.WaitUntilAsync(state =>
            state.Tasks.Any(t => t.IsInService && state.Find(t.NodeId!.Value)?.Name == "n1")
        );
        Assert.Matches(
            "node .*removed",
            Assert.Single(rig.Store.Current.Tasks, t => t.State == TaskState.Orphaned).Observed.Message
        );
        await rig.WaitUntilAsync(state => state.Networks.All(n => !n.Subnets.ContainsKey(Other)));
        Assert.Contains(await EventsAsync(rig), e =>
            e.Message == "ann removed node n2. Its task is replaced on other nodes."
        );
    }

    [Fact]
    public async Task Removing_the_only_node_that_holds_a_volume_requires_force()
    {
        await using var rig = await StartAsync(NodeState.Down, NodeAvailability.Active);
        await rig.Store.UpdateAsync(
            tx =>
                tx.Put(
                    new Volume("shop", new VolumeSpec("shop_data"), []).AddHome(Other, VolumeHomeState.Confirmed, [])
                ),
            Ct
        );

        using var response = await rig.SendAsync(NodeApi.Remove.Bind("n2"));
        using var forced = await rig.SendAsync(NodeApi.Remove.Bind("n2").WithQuery("force", true));

        Assert.StartsWith(
            "Node n2 has the only copy of the data of volume shop_data:",
            (await ApiRig.ReadAsync(response, ApiJsonContext.Default.ApiProblem)).Detail,
            StringComparison.Ordinal
        );
        Assert.Equal((HttpStatusCode.UnprocessableEntity, HttpStatusCode.OK), (response.StatusCode, forced.StatusCode));
        Assert.Contains(
            "gantry volume reset shop_data",
            (await rig.CallAsync(VolumeApi.Get.Bind("shop_data"))).Problem,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData(NodeState.Suspected, null)]
    [InlineData(NodeState.Down, null)]
    public async Task A_silent_node_that_is_declared_lost_is_down(NodeState state, string? problem)
    {
        await using var rig = await StartAsync(state, NodeAvailability.Active, problem);

        using var response = await rig.SendAsync(NodeApi.DeclareLost.Bind("n2"));

        Assert.Equal(NodeState.Down, (await ApiRig.ReadAsync(response, ApiJsonContext.Default.NodeItem)).State);
        var reported = (await EventsAsync(rig)).Where(e => e.Type == EventType.NodeDown).Select(e => e.Message);
        Assert.Equal(
            state == NodeState.Down ? [] : ["ann declared node n2 lost: its tasks are replaced on other nodes."],
            reported
        );
    }

    [Theory]
    [InlineData(NodeState.Ready, "Node n2 has responded within the last 3 s, so it cannot be declared lost")]
    [InlineData(NodeState.EngineDown, "Node n2 has responded within the last 3 s, so it cannot be declared lost")]
    [InlineData(NodeState.Unknown, "Node n2 has never connected")]
    public async Task A_node_that_answers_cannot_be_declared_lost(NodeState state, string reason)
    {
        await using var rig = await StartAsync(state, NodeAvailability.Active);

        using var response = await rig.SendAsync(NodeApi.DeclareLost.Bind("n2"));

        Assert.Equal(HttpStatusCode.UnprocessableEntity, response.StatusCode);
        Assert.StartsWith(
            reason,
            (await ApiRig.ReadAsync(response, ApiJsonContext.Default.ApiProblem)).Detail,
            StringComparison.Ordinal
        );
        Assert.Equal(state, rig.Store.Current.Find(Other)!.State);
    }

    private static async Task<ApiRig> StartAsync(NodeState state, NodeAvailability availability, string? problem = null)
    {
        var rig = await ApiRig.StartAsync();
        await rig.Store.UpdateAsync(
            tx =>
                tx.Put(
                    tx.State.FindNode("n1")! with
                    {
                        Id = Other,
                        Name = "n2",
                        Index = 1,
                        State = state,
                        Availability = availability,
                        Problem = problem,
                        KeyHash = "ab",
                    }
                ),
            Ct
        );
        return rig;
    }

    private static async Task<IReadOnlyList<ClusterEvent>> EventsAsync(ApiRig rig) =>
        [.. (await rig.Store.ReadEventsAsync(new(default, 1_000), Ct)).Select(e => e.Event)];
}
