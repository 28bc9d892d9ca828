using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Orchestration.Schedule;

namespace Gantry.UnitTests.Orchestration.Schedule;

public sealed class EpvmTests
{
    [Fact]
    public void Epvm_sees_the_cpu_that_the_task_itself_will_use()
    {
        // Equal in memory and count. With the load before placing, as in Poseidon, both would cost the same.
        SchedulerNode[] nodes =
        [
            PlacementFixture.Node("busy") with
            {
                Node = PlacementFixture.Node("busy").Node with { Usage = new NodeResourceUsage(0.9, 0) },
            },
            PlacementFixture.Node("idle") with
            {
                Node = PlacementFixture.Node("idle").Node with { Usage = new NodeResourceUsage(0.1, 0) },
            },
        ];
        var request = PlacementFixture.Request(1) with
        {
            Strategy = SchedulingStrategy.Epvm,
            Reservation = new ComputeResources(CpuNanos: 1_000_000_000),
        };

        Assert.Equal(["idle"], PlacementFixture.GetNames(new TaskPlacer(nodes).Place(request), nodes));
    }

    [Fact]
    public void Epvm_cost_matches_the_formula()
    {
        var node = PlacementFixture.Node("n1") with
        {
            Node = PlacementFixture.Node("n1").Node with
            {
                Usage = new NodeResourceUsage(0.5, 2 * PlacementFixture.GiB),
            },
            Held = new ComputeResources(MemoryBytes: PlacementFixture.GiB),
            Tasks = 3,
        };
        var request = PlacementFixture.Request(1) with
        {
            Strategy = SchedulingStrategy.Epvm,
            Reservation = new ComputeResources(CpuNanos: 1_000_000_000, MemoryBytes: PlacementFixture.GiB),
            RunnersUp = 0,
        };

        var placed = Assert.IsType<PlacementDecision.Scheduled>(
            Assert.Single(new TaskPlacer([node]).Place(request).Decisions)
        );

        const double Base = 1.53960071783900203869;
        var jobs = Math.Pow(Base, 4 / 4.0) - Math.Pow(Base, 3 / 4.0);
        var memory = Math.Pow(Base, 4 / 8.0) - Math.Pow(Base, 3 / 8.0) + jobs;
        var cpu = Math.Pow(Base, 0.75 / Math.Pow(2, 0.8)) - Math.Pow(Base, 0.5 / Math.Pow(2, 0.8)) + jobs;
        var cost = Assert.Single(placed.Scores).Epvm;
        Assert.Equal(memory, cost?.Memory ?? 0, precision: 12);
        Assert.Equal(cpu, cost?.Cpu ?? 0, precision: 12);
    }

    [Fact]
    public void Epvm_counts_the_cpu_of_tasks_placed_in_the_same_cycle()
    {
        var nodes = PlacementFixture.Nodes(4);
        var request = PlacementFixture.Request(4) with
        {
            Strategy = SchedulingStrategy.Epvm,
            Reservation = new ComputeResources(CpuNanos: 2_000_000_000),
        };

        Assert.Equal(4, PlacementFixture.GetNames(new TaskPlacer(nodes).Place(request), nodes).Distinct().Count());
    }
}
