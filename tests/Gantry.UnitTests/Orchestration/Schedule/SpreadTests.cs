using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Orchestration.Schedule;

namespace Gantry.UnitTests.Orchestration.Schedule;

public sealed class SpreadTests
{
    [Fact]
    public void Spread_gives_every_node_as_many_replicas_as_the_others()
    {
        var nodes = PlacementFixture.Nodes(3);

        var names = PlacementFixture.GetNames(new TaskPlacer(nodes).Place(PlacementFixture.Request(9)), nodes);

        Assert.Equal([3, 3, 3], nodes.Select(node => names.Count(name => name == node.Node.Name)));
    }

    [Fact]
    public void Spread_counts_what_the_same_cycle_placed_before()
    {
        var nodes = PlacementFixture.Nodes(4);
        var placer = new TaskPlacer(nodes);

        var names = PlacementFixture
            .GetNames(placer.Place(PlacementFixture.Request(2)), nodes)
            .Concat(PlacementFixture.GetNames(placer.Place(PlacementFixture.Request(2)), nodes));

        Assert.Equal(4, names.Distinct().Count());
    }

    [Fact]
    public void Spread_prefers_few_tasks_of_the_service_to_an_empty_node()
    {
        SchedulerNode[] nodes =
        [
            PlacementFixture.Node("has-one"),
            PlacementFixture.Node("full") with
            {
                Tasks = 40,
                Held = new ComputeResources(CpuNanos: 3_900_000_000),
            },
        ];

        Assert.Equal(
            ["full"],
            PlacementFixture.GetNames(
                new TaskPlacer(nodes).Place(PlacementFixture.Request(1).Having((nodes[0], 1, 0))),
                nodes
            )
        );
    }

    [Fact]
    public void Spread_takes_the_node_with_fewer_failures_then_the_emptier_then_the_one_with_fewer_tasks()
    {
        SchedulerNode[] nodes =
        [
            PlacementFixture.Node("failed"),
            PlacementFixture.Node("full") with
            {
                Held = new ComputeResources(MemoryBytes: 4 * PlacementFixture.GiB),
            },
            PlacementFixture.Node("many") with
            {
                Tasks = 5,
            },
            PlacementFixture.Node("few") with
            {
                Tasks = 4,
            },
        ];

        Assert.Equal(
            ["few", "many", "full", "failed"],
            PlacementFixture.GetNames(
                new TaskPlacer(nodes).Place(PlacementFixture.Request(4).Having((nodes[0], 0, 2))),
                nodes
            )
        );
    }

    [Fact]
    public void Free_share_is_that_of_the_scarcer_resource()
    {
        SchedulerNode[] nodes =
        [
            PlacementFixture.Node("cpu-90") with
            {
                Held = new ComputeResources(CpuNanos: 3_600_000_000),
            },
            PlacementFixture.Node("both-50") with
            {
                Held = new ComputeResources(CpuNanos: 2_000_000_000, MemoryBytes: 4 * PlacementFixture.GiB),
            },
        ];

        Assert.Equal(
            ["both-50"],
            PlacementFixture.GetNames(new TaskPlacer(nodes).Place(PlacementFixture.Request(1)), nodes)
        );
    }

    [Fact]
    public void Spread_over_labels_balances_zones_then_racks_then_nodes()
    {
        SchedulerNode[] nodes =
        [
            PlacementFixture.Node("eu-a1", labels: ["zone=eu", "rack=a"]),
            PlacementFixture.Node("eu-a2", labels: ["zone=eu", "rack=a"]),
            PlacementFixture.Node("eu-b1", labels: ["zone=eu", "rack=b"]),
            PlacementFixture.Node("us-a1", labels: ["zone=us", "rack=a"]),
        ];
        var request = PlacementFixture.Request(8) with
        {
            Placement = new Placement([], ["node.labels.zone", "node.labels.rack"]),
        };

        var names = PlacementFixture.GetNames(new TaskPlacer(nodes).Place(request), nodes);

        Assert.Equal([1, 1, 2, 4], nodes.Select(node => names.Count(name => name == node.Node.Name)));
    }

    [Fact]
    public void A_zone_without_room_leaves_its_share_to_the_others()
    {
        SchedulerNode[] nodes =
        [
            PlacementFixture.Node("eu", cpus: 1, labels: "zone=eu"),
            PlacementFixture.Node("us", cpus: 8, labels: "zone=us"),
        ];
        var request = PlacementFixture.Request(6) with
        {
            Placement = new Placement([], ["node.labels.zone"]),
            Reservation = new ComputeResources(CpuNanos: 1_000_000_000),
        };

        var names = PlacementFixture.GetNames(new TaskPlacer(nodes).Place(request), nodes);

        Assert.Equal([1, 5], nodes.Select(node => names.Count(name => name == node.Node.Name)));
    }

    [Fact]
    public void Tasks_on_a_drained_node_still_count_for_its_zone()
    {
        var drained = PlacementFixture.Node("eu-old", labels: "zone=eu");
        SchedulerNode[] nodes =
        [
            drained with
            {
                Node = drained.Node with { Availability = NodeAvailability.Drain },
            },
            PlacementFixture.Node("eu", labels: "zone=eu"),
            PlacementFixture.Node("us", labels: "zone=us"),
        ];
        var request = PlacementFixture.Request(1) with { Placement = new Placement([], ["node.labels.zone"]) };

        Assert.Equal(
            ["us"],
            PlacementFixture.GetNames(
                new TaskPlacer(nodes).Place(request.Having((nodes[0], 2, 0), (nodes[2], 1, 0))),
                nodes
            )
        );
    }
}
