using Gantry.Model.Services;
using Gantry.Orchestration.Schedule;

namespace Gantry.UnitTests.Orchestration.Schedule;

public sealed class BinpackTests
{
    [Fact]
    public void Binpack_fills_one_node_before_the_next()
    {
        var nodes = PlacementFixture.Nodes(3);
        var request = PlacementFixture.Request(6) with
        {
            Strategy = SchedulingStrategy.Binpack,
            Reservation = new ComputeResources(CpuNanos: 1_000_000_000),
        };

        var names = PlacementFixture.GetNames(new TaskPlacer(nodes).Place(request), nodes);

        Assert.Equal([4, 2], names.GroupBy(name => name).Select(group => group.Count()));
    }

    [Fact]
    public void Binpack_leaves_the_large_node_empty()
    {
        SchedulerNode[] nodes = [PlacementFixture.Node("large", cpus: 32), PlacementFixture.Node("small", cpus: 2)];
        var request = PlacementFixture.Request(1) with
        {
            Strategy = SchedulingStrategy.Binpack,
            Reservation = new ComputeResources(CpuNanos: 1_000_000_000),
        };

        Assert.Equal(["small"], PlacementFixture.GetNames(new TaskPlacer(nodes).Place(request), nodes));
    }

    [Fact]
    public void Binpack_packs_tasks_that_reserve_nothing()
    {
        var nodes = PlacementFixture.Nodes(5);

        var names = PlacementFixture.GetNames(
            new TaskPlacer(nodes).Place(PlacementFixture.Request(5) with { Strategy = SchedulingStrategy.Binpack }),
            nodes
        );

        Assert.Single(names.Distinct());
    }
}
