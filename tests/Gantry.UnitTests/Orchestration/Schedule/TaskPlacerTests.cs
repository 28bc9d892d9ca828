using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Orchestration.Schedule;

namespace Gantry.UnitTests.Orchestration.Schedule;

public sealed class TaskPlacerTests
{
    [Theory]
    [InlineData(SchedulingStrategy.Spread)]
    [InlineData(SchedulingStrategy.Binpack)]
    [InlineData(SchedulingStrategy.RoundRobin)]
    [InlineData(SchedulingStrategy.Epvm)]
    internal void A_node_with_five_recent_failures_comes_last(SchedulingStrategy strategy)
    {
        SchedulerNode[] nodes =
        [
            PlacementFixture.Node("a"),
            PlacementFixture.Node("b") with
            {
                Tasks = 30,
                Held = new ComputeResources(CpuNanos: 3_000_000_000),
            },
        ];
        var request = PlacementFixture.Request(2) with
        {
            Strategy = strategy,
            Reservation = new ComputeResources(CpuNanos: 1_000_000_000),
        };

        var names = PlacementFixture.GetNames(
            new TaskPlacer(nodes).Place(request.Having((nodes[0], 0, 5), (nodes[1], 3, 0))),
            nodes
        );

        Assert.Equal(["b", "a"], names);
    }

    [Fact]
    public void Tasks_get_their_preferred_node_before_other_tasks_fill_it()
    {
        var nodes = PlacementFixture.Nodes(2);
        var preferred = PlacementFixture.Slot(2) with { Preferred = nodes[0].Node.Id };
        var request = PlacementFixture.Request(0) with
        {
            Slots = [PlacementFixture.Slot(1), preferred],
            Reservation = new ComputeResources(CpuNanos: 4_000_000_000),
        };

        Assert.Equal(["n2", "n1"], PlacementFixture.GetNames(new TaskPlacer(nodes).Place(request), nodes));
    }

    [Fact]
    public void A_preferred_node_where_the_revision_keeps_failing_is_avoided()
    {
        SchedulerNode[] nodes = [PlacementFixture.Node("bad"), PlacementFixture.Node("good")];
        var request = PlacementFixture.Request(0) with
        {
            Slots = [PlacementFixture.Slot(1) with { Preferred = nodes[0].Node.Id }],
        };

        Assert.Equal(
            ["good"],
            PlacementFixture.GetNames(new TaskPlacer(nodes).Place(request.Having((nodes[0], 0, 5))), nodes)
        );
    }

    [Fact]
    public void A_task_bound_to_one_node_is_placed_nowhere_else()
    {
        var nodes = PlacementFixture.Nodes(3);
        var full = nodes[1] with { Held = new ComputeResources(CpuNanos: 4_000_000_000) };
        var request = PlacementFixture.Request(0) with
        {
            Slots = [new PendingTask(default, 0) { Only = full.Node.Id }],
            Reservation = new ComputeResources(CpuNanos: 1_000_000_000),
        };

        var unplaced = PlacementFixture.AssertUnschedulable(request, nodes[0], full, nodes[2]);

        Assert.Equal("n2: cpu: needs 1, 0 of 4 cores free", Assert.Single(unplaced.Refusals).ToString());
    }

    [Fact]
    public void A_replacement_may_use_the_room_and_the_port_of_its_predecessor_and_nobody_else_may()
    {
        var reservation = new ComputeResources(CpuNanos: 4_000_000_000);
        var empty = PlacementFixture.Node("n1");
        var old = PlacementFixture.Held(empty, "shop_web", reservation) with
        {
            HostPorts = [new PublishedPort(80, 8080, Mode: PublishMode.Host)],
        };
        var node = SchedulerNode.Create(empty.Node, [old]);
        var request = PlacementFixture.Request(2) with { Reservation = reservation, HostPorts = old.HostPorts };
        var replacing = request with
        {
            Slots = [PlacementFixture.Slot(1) with { Replaces = [old] }, PlacementFixture.Slot(2)],
        };

        Assert.Equal(["n1", "-"], PlacementFixture.GetNames(new TaskPlacer([node]).Place(replacing), node));
        Assert.Equal(["-", "-"], PlacementFixture.GetNames(new TaskPlacer([node]).Place(request), node));
    }

    [Fact]
    public void Two_replacements_on_a_full_node_use_their_own_predecessors_room()
    {
        var half = new ComputeResources(CpuNanos: 2_000_000_000);
        var empty = PlacementFixture.Node("n1");
        var first = PlacementFixture.Held(empty, "shop_web", half);
        var second = PlacementFixture.Held(empty, "shop_web", half);
        var node = SchedulerNode.Create(empty.Node, [first, second]);
        var request = PlacementFixture.Request(0) with
        {
            Reservation = half,
            Slots =
            [
                PlacementFixture.Slot(1) with
                {
                    Replaces = [first],
                },
                PlacementFixture.Slot(2) with
                {
                    Replaces = [second],
                },
                PlacementFixture.Slot(3),
            ],
        };

        Assert.Equal(["n1", "n1", "-"], PlacementFixture.GetNames(new TaskPlacer([node]).Place(request), node));
    }

    [Fact]
    public void Eligible_lists_the_nodes_of_a_global_service_and_why_others_are_not()
    {
        SchedulerNode[] nodes =
        [
            PlacementFixture.Node("d") with
            {
                Node = PlacementFixture.Node("d").Node with { Availability = NodeAvailability.Drain },
            },
            PlacementFixture.Node("b", cpus: 1),
            PlacementFixture.Node("a"),
            PlacementFixture.Node("c"),
        ];

        var eligible = new TaskPlacer(nodes).FindEligibleNodes(
            PlacementFixture.Request(0) with
            {
                Reservation = new ComputeResources(CpuNanos: 2_000_000_000),
            }
        );

        Assert.Equal([nodes[2].Node.Id, nodes[3].Node.Id], eligible.Nodes);
        Assert.Equal(
            ["b: cpu: needs 2, 1 of 1 cores free", "d: drained"],
            eligible.Refusals.Select(rejection => rejection.ToString())
        );
    }

    [Fact]
    public void A_global_task_stays_on_a_full_paused_or_unresponsive_node_but_not_on_a_drained_one()
    {
        SchedulerNode[] nodes =
        [
            Having("full", node => node),
            Having("paused", node => node with { Availability = NodeAvailability.Pause }),
            Having("silent", node => node with { State = NodeState.Down }),
            Having("drained", node => node with { Availability = NodeAvailability.Drain }),
        ];

        var request = PlacementFixture.Request(0, "shop_agent") with
        {
            Reservation = new ComputeResources(CpuNanos: 4_000_000_000),
        };
        var eligible = new TaskPlacer(nodes).FindEligibleNodes(request.Having([.. nodes.Select(node => (node, 1, 0))]));

        Assert.Equal(nodes.Take(3).Select(node => node.Node.Id), eligible.Nodes);
        Assert.Equal("drained: drained", Assert.Single(eligible.Refusals).ToString());

        SchedulerNode Having(string name, Func<Node, Node> change)
        {
            var empty = PlacementFixture.Node(name);
            return SchedulerNode.Create(
                change(empty.Node),
                [PlacementFixture.Held(empty, "shop_agent", new ComputeResources(CpuNanos: 4_000_000_000))]
            );
        }
    }

    [Fact]
    public void The_score_table_shows_the_winner_and_the_runners_up_with_what_was_compared()
    {
        SchedulerNode[] nodes =
        [
            PlacementFixture.Node("third", labels: "zone=us") with
            {
                Tasks = 2,
            },
            PlacementFixture.Node("second", labels: "zone=eu") with
            {
                Tasks = 4,
            },
            PlacementFixture.Node("first", labels: "zone=eu") with
            {
                Held = new ComputeResources(CpuNanos: 1_000_000_000),
            },
            PlacementFixture.Node("unfit", cpus: 1, labels: "zone=ap"),
        ];
        var request = PlacementFixture.Request(1) with
        {
            Placement = new Placement([], ["node.labels.zone"]),
            Reservation = new ComputeResources(CpuNanos: 2_000_000_000),
            RunnersUp = 5,
        };

        var placed = Assert.IsType<PlacementDecision.Scheduled>(
            Assert.Single(new TaskPlacer(nodes).Place(request.Having((nodes[0], 2, 1), (nodes[1], 1, 0))).Decisions)
        );

        Assert.Equal(["first", "second", "third"], placed.Scores.Select(score => score.Node));
        Assert.Equal([0, 1, 2], placed.Scores.Select(score => score.ServiceTasks));
        Assert.Equal([1, 1, 2], placed.Scores.Select(score => Assert.Single(score.Branches).Tasks));
        Assert.Equal(0.25, placed.Scores[0].ReservedShare);
        Assert.Equal(0.75, placed.Scores[0].HeldShareAfter);
        Assert.Equal(placed.Node, placed.Scores[0].NodeId);
    }
}
