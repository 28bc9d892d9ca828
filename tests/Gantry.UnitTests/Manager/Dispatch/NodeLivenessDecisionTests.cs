using Gantry.Manager.Dispatch;
using Gantry.Model.Nodes;
using Gantry.Model.Settings;
using SampleObjects = Gantry.UnitTests.Store.SampleObjects;

namespace Gantry.UnitTests.Manager.Dispatch;

public sealed class NodeLivenessDecisionTests
{
    private readonly SampleObjects _samples = new();

    [Theory]
    [InlineData(14.9, null)]
    [InlineData(15, NodeState.Suspected)]
    [InlineData(19.9, NodeState.Suspected)]
    [InlineData(20, NodeState.Down)]
    internal void A_node_that_was_not_heard_since_the_manager_started_has_the_longer_grace(
        double secondsSinceStart,
        NodeState? expected
    )
    {
        var changes = Turns(heartbeatAge: null, secondsSinceStart);

        Assert.Equal(expected, changes.Count == 0 ? null : changes[0].To);
    }

    [Theory]
    [InlineData(2.9, null)]
    [InlineData(3, NodeState.Suspected)]
    [InlineData(8, NodeState.Down)]
    internal void One_that_was_heard_has_the_usual_time(double silentSeconds, NodeState? expected)
    {
        var changes = Turns(TimeSpan.FromSeconds(silentSeconds), secondsSinceStart: 1_000);

        Assert.Equal(expected, changes.Count == 0 ? null : changes[0].To);
    }

    private IReadOnlyList<NodeStateChange> Turns(TimeSpan? heartbeatAge, double secondsSinceStart) =>
        NodeLivenessDecision
            .Decide(
                [_samples.Node("n1") with { State = NodeState.Ready }],
                _ => heartbeatAge,
                TimeSpan.FromSeconds(secondsSinceStart),
                sinceMassSilence: TimeSpan.MaxValue,
                HeartbeatSettings.Default
            )
            .Turns;
}
