using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Orchestration.Schedule;

namespace Gantry.UnitTests.Orchestration.Schedule;

public sealed class AllocatedNodeResourcesTests
{
    private static readonly IdGenerator Ids = IdGenerator.CreateSeeded(11);
    private static readonly NodeId Node = Ids.CreateNodeId();

    [Theory]
    [InlineData(3, 3)]
    [InlineData(2, 2)]
    [InlineData(1, 2)]
    public void A_replacement_counts_for_what_it_needs_beyond_its_predecessor(long need, long held)
    {
        var old = Task(2);
        var allocated = Having(old);

        allocated.Add(new ResourceAmount(need, 0), [old]);

        Assert.Equal(held, allocated.Held.CpuNanos);
    }

    [Fact]
    public void Resources_credited_to_one_replacement_are_not_credited_to_another()
    {
        var old = Task(2);
        var allocated = Having(old);
        allocated.Add(new ResourceAmount(2, 0), [old]);

        Assert.Equal(0, allocated.GetReleased([old]).CpuNanos);
    }

    [Fact]
    public void Credit_left_by_a_smaller_replacement_is_available_to_another()
    {
        var old = Task(3);
        var allocated = Having(old);
        allocated.Add(new ResourceAmount(1, 0), [old]);

        Assert.Equal(2, allocated.GetReleased([old]).CpuNanos);
        allocated.Add(new ResourceAmount(2, 0), [old]);
        Assert.Equal(3, allocated.Held.CpuNanos);
    }

    [Fact]
    public void A_replacement_for_two_tasks_is_credited_the_resources_of_both()
    {
        var (one, two) = (Task(2), Task(2));
        var allocated = Having(one, two);

        allocated.Add(new ResourceAmount(5, 0), [one, two]);

        Assert.Equal(5, allocated.Held.CpuNanos);
        Assert.Equal(0, allocated.GetReleased([one, two]).CpuNanos);
    }

    [Fact]
    public void Tasks_of_other_nodes_give_no_credit() =>
        Assert.Equal(0, Having().GetReleased([Task(2) with { Node = Ids.CreateNodeId() }]).CpuNanos);

    private static PlacedTask Task(long cpuNanos) =>
        new(Ids.CreateTaskId(), "shop_web", Node, new ComputeResources(cpuNanos));

    private static AllocatedNodeResources Having(params PlacedTask[] tasks) =>
        new(Node, new ResourceAmount(tasks.Sum(task => task.Reservation.CpuNanos), 0));
}
