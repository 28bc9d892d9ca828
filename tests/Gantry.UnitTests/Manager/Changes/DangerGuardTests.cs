using Gantry.Manager.Changes;
using Gantry.Manager.Orchestration.Dangers;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.UnitTests.Manager.State;

namespace Gantry.UnitTests.Manager.Changes;

public sealed class DangerGuardTests
{
    private static readonly SuspectedDanger Suspect = new(
        Danger.EmptyStart,
        SampleState.VolumeName,
        "It would be empty."
    );
    private static readonly RequestContext Call = new(new Actor("ann"));

    [Theory]
    [InlineData(true, typeof(StackChangeOutcome.NeedsInspection))]
    [InlineData(false, typeof(StackChangeOutcome.Dangerous))]
    public void The_nodes_are_asked_only_if_the_danger_depends_on_their_data(bool needsData, Type expected) =>
        Assert.IsType(expected, Check(Call, Suspect with { NeedsData = needsData }));

    [Fact]
    public void An_accepted_danger_is_named_as_accepted()
    {
        var outcome = Check(Call with { AcceptedKinds = [Danger.EmptyStart] }, Suspect);

        Assert.Equal("Accepted: It would be empty.", Assert.Single(outcome.Warnings));
    }

    private static StackChangeOutcome Check(RequestContext call, SuspectedDanger suspect) =>
        new DangerGuard(call, contents: null).Check(
            new SampleState().BeginChange(),
            new StackChangeOutcome.DeploymentStarted("shop", default) { Suspects = [suspect] }
        );
}
