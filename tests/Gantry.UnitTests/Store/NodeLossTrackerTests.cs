using Gantry.Orchestration.Queries;

namespace Gantry.UnitTests.Store;

public sealed class NodeLossTrackerTests
{
    [Theory]
    [InlineData(0, true)]
    [InlineData(10, false)]
    [InlineData(3600, true)]
    public void A_flapping_node_settles_on_time_even_after_the_clock_is_set_back(int secondsAhead, bool hasSettled)
    {
        var node = new SampleObjects().Node("n1") with
        {
            SettledAt = SampleObjects.Time + TimeSpan.FromSeconds(secondsAhead),
        };

        Assert.Equal(hasSettled, NodeLossTracker.HasSettled(node, SampleObjects.Time));
    }
}
