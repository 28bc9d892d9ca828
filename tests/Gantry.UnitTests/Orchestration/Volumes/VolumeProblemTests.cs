using Gantry.Model.Tasks;
using Gantry.Orchestration.Volumes;
using Gantry.UnitTests.Store;

namespace Gantry.UnitTests.Orchestration.Volumes;

/// <summary><see cref="SampleState.AddVolume"/> explains the records and the copies.</summary>
public sealed class VolumeProblemTests
{
    private readonly SampleState _sample = new();

    [Theory]
    [InlineData("one confirmed 2", "one current 2, two current 1", null)]
    // The data is lost.
    [InlineData("gone confirmed 2", "", "has been removed")]
    [InlineData("one confirmed 2", "one missing 2", "is missing")]
    [InlineData("one confirmed 2", "one replaced 2", "created again")]
    [InlineData("one confirmed 2", "one incomplete 2", "has not finished")]
    // The node has reported the loss before the volume was reset.
    [InlineData("one new 3", "one missing 2", null)]
    // Nobody needs the data on a node.
    [InlineData("gone confirmed 2, removed", "", null)]
    [InlineData("gone confirmed 2, remote", "", null)]
    // There is no home yet.
    [InlineData("", "one unmarked", null)]
    [InlineData("", "one unmarked, two unmarked", "unknown which copy")]
    [InlineData("", "one stale 1", "only stale")]
    // A copy is newer than the store knows.
    [InlineData("one confirmed 2", "two current 3", "newer copy")]
    [InlineData("one confirmed 2", "one current 3", null)]
    public void A_volume_needs_a_user_if_its_data_is_lost_or_in_doubt(string record, string copies, string? reason)
    {
        var volume = _sample.AddVolume(record, copies);

        AssertReason(reason, VolumeProblem.Find(_sample.State, volume));
    }

    [Theory]
    [InlineData("one confirmed 1, two confirmed 2", "db", "unknown which copy")]
    [InlineData("one confirmed 1 db.1, two confirmed 2", "db", null)]
    [InlineData("one confirmed 1, two confirmed 2", "global", null)]
    [InlineData("one confirmed 1, two confirmed 2", "job", null)]
    [InlineData("one confirmed 1, two confirmed 2", "sidecar", null)]
    public void A_user_chooses_the_home_of_a_service_that_needs_one_of_several(
        string record,
        string service,
        string? reason
    )
    {
        var volume = _sample.AddVolume(record, "one current 1, two current 2");
        _sample.EnsureService(service);

        AssertReason(reason, VolumeProblem.Find(_sample.State, volume));
    }

    [Theory]
    [InlineData("", "", null, null)]
    [InlineData("one confirmed 1, move one two stopping", "", null, "is moving")]
    [InlineData("one confirmed 1, move one two copying", "", null, null)]
    [InlineData("one confirmed 1, move three two stopping", "", null, null)]
    [InlineData("one confirmed 1, two stale", "", "two", "is stale")]
    [InlineData("one confirmed 1, two stale", "", "one", null)]
    [InlineData("one confirmed 1", "two current 2", null, "newer copy")]
    [InlineData("one confirmed 1", "one missing 1", null, "is missing")]
    [InlineData("one confirmed 1, two confirmed 2", "one current 1", null, "unknown which copy")]
    public void A_task_waits_while_its_data_is_not_usable(string record, string copies, string? node, string? reason)
    {
        _sample.AddVolume(record, copies);
        var task = _sample.AddTask("db.1", node, TaskState.Pending);

        AssertReason(reason, VolumeProblem.Find(_sample.State, task));
    }

    private static void AssertReason(string? expected, VolumeProblem? problem)
    {
        if (expected is null)
            Assert.Null(problem);
        else
            Assert.Contains(expected, problem?.Reason, StringComparison.Ordinal);
    }
}
