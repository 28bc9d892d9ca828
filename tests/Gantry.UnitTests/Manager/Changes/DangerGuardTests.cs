using Gantry.Manager.Changes;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Dangers;
using Gantry.UnitTests.Store;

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

    [Fact]
    public void The_nodes_are_asked_if_the_danger_depends_on_a_database() =>
        Assert.IsType<StackChangeOutcome.NeedsInspection>(Check(Call, Suspect with { NeedsDatabaseIn = "/" }));

    [Theory]
    [InlineData(0, typeof(StackChangeOutcome.DeploymentStarted))]
    [InlineData(1, typeof(StackChangeOutcome.Dangerous))]
    public void The_answer_of_the_nodes_decides_whether_a_danger_exists(int bytes, Type expected) =>
        Assert.IsType(
            expected,
            Check(Call, Suspect with { NeedsData = true }, [new(SampleState.VolumeName, bytes, 0)])
        );

    [Theory]
    [InlineData("empty-start:shop_data", false, typeof(StackChangeOutcome.DeploymentStarted))]
    [InlineData("empty-start:shop_other", false, typeof(StackChangeOutcome.Dangerous))]
    [InlineData("empty-start:shop_other", true, typeof(StackChangeOutcome.DeploymentStarted))]
    public void Only_its_own_name_or_a_dry_run_passes_a_danger(string accepted, bool isDryRun, Type expected) =>
        Assert.IsType(expected, Check(Call with { AcceptedDangers = [accepted], IsDryRun = isDryRun }, Suspect));

    private static StackChangeOutcome Check(
        RequestContext call,
        SuspectedDanger suspect,
        VolumeDiskUsage[]? contents = null
    ) =>
        new DangerGuard(call, contents).Check(
            new SampleState().BeginChange(),
            new StackChangeOutcome.DeploymentStarted("shop", default) { Suspects = [suspect] }
        );
}
