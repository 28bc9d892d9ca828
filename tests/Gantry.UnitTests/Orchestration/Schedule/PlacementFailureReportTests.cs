using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Orchestration.Schedule;

namespace Gantry.UnitTests.Orchestration.Schedule;

/// <summary>Tests the exact report when no node fits, which users and scripts read.</summary>
public sealed class PlacementFailureReportTests
{
    [Fact]
    public void The_suggested_fix_is_the_smallest_across_all_nodes()
    {
        SchedulerNode[] nodes =
        [
            PlacementFixture.With(PlacementFixture.Node("a"), node => node with { State = NodeState.Down }),
            PlacementFixture.Node("b", memoryBytes: PlacementFixture.GiB, labels: "zone=us"),
            PlacementFixture.Node("c", memoryBytes: 2 * PlacementFixture.GiB, labels: "zone=eu"),
            PlacementFixture.Node("d", memoryBytes: 3 * PlacementFixture.GiB, labels: "zone=eu"),
        ];
        var request = PlacementFixture.Request(1) with
        {
            Placement = new Placement(["node.labels.zone == eu"], []),
            Reservation = new ComputeResources(MemoryBytes: 4 * PlacementFixture.GiB),
        };

        var unplaced = PlacementFixture.AssertUnschedulable(request, nodes);

        Assert.Equal("d: reserve at most 3 GiB of memory", unplaced.SuggestedChange?.Text);
        Assert.Equal(
            "0 of 4 nodes suitable (not ready 1, constraint 2, memory 3); closest match: d: reserve at most 3 GiB of memory",
            unplaced.Summary
        );
        Assert.Equal(
            [
                "d: memory: needs 4 GiB, 3 GiB of 3 GiB free",
                "c: memory: needs 4 GiB, 2 GiB of 2 GiB free",
                "b: constraint node.labels.zone == eu: the value is us",
                "b: memory: needs 4 GiB, 1 GiB of 1 GiB free",
                "a: down",
                "a: constraint node.labels.zone == eu: not set",
            ],
            unplaced.Refusals.Select(rejection => rejection.ToString())
        );
    }

    [Fact]
    public void Two_changes_are_suggested_together_when_neither_is_enough() =>
        Assert.Equal(
            "n1: reserve at most 1 GiB of memory and free port 8080/tcp, in use by shop_old.1",
            PlacementFixture
                .AssertUnschedulable(
                    PlacementFixture.Request(1) with
                    {
                        Reservation = new ComputeResources(MemoryBytes: 2 * PlacementFixture.GiB),
                        HostPorts = [new PublishedPort(80, 8080, Mode: PublishMode.Host)],
                    },
                    PlacementFixture.Node("n1", memoryBytes: PlacementFixture.GiB) with
                    {
                        HostPorts = [new PortInUse(null, 8080, "tcp", "shop_old.1")],
                    }
                )
                .SuggestedChange?.Text
        );

    [Fact]
    public void As_many_nodes_as_asked_for_are_explained_and_all_are_counted()
    {
        var request = PlacementFixture.Request(1) with
        {
            Reservation = new ComputeResources(CpuNanos: 5_000_000_000),
            ExplainedNodes = 3,
        };

        var unplaced = PlacementFixture.AssertUnschedulable(request, PlacementFixture.Nodes(20));

        Assert.Equal(["n1", "n10", "n11"], unplaced.Refusals.Select(rejection => rejection.Node));
        Assert.StartsWith("0 of 20 nodes suitable (cpu 20)", unplaced.Summary, StringComparison.Ordinal);
    }

    [Fact]
    public void A_cluster_without_nodes_says_so()
    {
        var unplaced = PlacementFixture.AssertUnschedulable(PlacementFixture.Request(1));

        Assert.Equal("the cluster has no nodes", unplaced.Summary);
        Assert.Empty(unplaced.Refusals);
        Assert.Null(unplaced.SuggestedChange);
    }
}
