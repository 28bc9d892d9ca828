using Gantry.Manager.State;

namespace Gantry.Tests.Manager.State;

public sealed class NodeLossTrackerTests
{
    [Theory]
    [InlineData(0, true)]
    [InlineData(10, false)]
    [InlineData(3600, true)]
    public void A_node_that_comes_and_goes_has_settled_in_time_also_when_the_clock_was_set_back_since(
        int secondsAhead,
        bool hasSettled
    )
    {
        var node = new SampleObjects().Node("n1") with
        {
            SettledAt = SampleObjects.Time + TimeSpan.FromSeconds(secondsAhead),
        };

        Assert.Equal(hasSettled, NodeLossTracker.HasSettled(node, SampleObjects.Time));
    }
}
