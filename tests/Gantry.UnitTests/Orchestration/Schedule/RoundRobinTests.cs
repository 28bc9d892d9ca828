using Gantry.Model.Services;
using Gantry.Orchestration.Schedule;

namespace Gantry.UnitTests.Orchestration.Schedule;

public sealed class RoundRobinTests
{
    [Fact]
    public void Round_robin_goes_by_name_from_the_cursor_and_returns_where_it_stopped()
    {
        SchedulerNode[] nodes =
        [
            PlacementFixture.Node("c"),
            PlacementFixture.Node("a"),
            PlacementFixture.Node("d"),
            PlacementFixture.Node("b"),
        ];
        var request = PlacementFixture.Request(3) with
        {
            Strategy = SchedulingStrategy.RoundRobin,
            RoundRobinCursor = "b",
        };

        var result = new TaskPlacer(nodes).Place(request);

        Assert.Equal(["c", "d", "a"], PlacementFixture.GetNames(result, nodes));
        Assert.Equal("a", result.RoundRobinCursor);
    }

    [Fact]
    public void Round_robin_continues_after_a_node_that_is_gone_and_skips_what_does_not_fit()
    {
        SchedulerNode[] nodes =
        [
            PlacementFixture.Node("a"),
            PlacementFixture.Node("c", cpus: 1),
            PlacementFixture.Node("d"),
        ];
        var request = PlacementFixture.Request(2) with
        {
            Strategy = SchedulingStrategy.RoundRobin,
            RoundRobinCursor = "b",
            Reservation = new ComputeResources(CpuNanos: 2_000_000_000),
        };

        Assert.Equal(["d", "a"], PlacementFixture.GetNames(new TaskPlacer(nodes).Place(request), nodes));
    }

    [Fact]
    public void The_cursor_stays_when_another_strategy_places()
    {
        var result = new TaskPlacer(PlacementFixture.Nodes(2)).Place(
            PlacementFixture.Request(1) with
            {
                RoundRobinCursor = "n1",
            }
        );

        Assert.Equal("n1", result.RoundRobinCursor);
    }
}
