using Gantry.Model.Tasks;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Volumes;
using Gantry.UnitTests.Store;

namespace Gantry.UnitTests.Orchestration.Volumes;

/// <summary>
/// <see cref="SampleState.AddVolume"/> explains the records and the copies. A user of the volume is a service without tasks,
/// or <c>SLOT on NODE</c>.
/// </summary>
public sealed class VolumeHomeDecisionTests
{
    private readonly SampleState _sample = new();

    [Theory]
    // The only copy, with its slots and a higher generation.
    [InlineData("", "one unmarked", "", "one chosen 1")]
    [InlineData("", "one current 4 db.1", "", "one chosen 5 db.1")]
    // The store knows that the copy is stale, although its node does not.
    [InlineData("one stale", "one current 1", "", "one stale")]
    [InlineData("one stale", "one current 1", "global", "one stale")]
    // The node knows that its copy is not current.
    [InlineData("", "one stale 1", "", "")]
    [InlineData("", "one incomplete 1", "", "")]
    // The target of a move, as long as the move runs.
    [InlineData("move two one copying", "one unmarked", "", "")]
    [InlineData("move two one failed", "one unmarked", "", "one chosen 1")]
    [InlineData("move one two copying", "one unmarked", "", "one chosen 1")]
    // Of several copies, only the one that is in use.
    [InlineData("", "one unmarked, two unmarked", "", "")]
    [InlineData("", "one unmarked, two unmarked", "db.1 on two", "one stale, two chosen 1 db.1")]
    [InlineData("", "one unmarked, two unmarked", "db.1 on one, db.2 on two", "")]
    // The only usable copy, unless another one was the home later.
    [InlineData("", "one current 2, two stale 1", "", "one chosen 3, two stale")]
    [InlineData("", "one current 1, two incomplete 2", "", "")]
    // A home is not replaced.
    [InlineData("one confirmed 1", "two unmarked", "", "one confirmed 1, two stale")]
    // Each node has a volume of its own.
    [InlineData("one confirmed 3", "two unmarked", "global", "one confirmed 3, two chosen 4")]
    // Of two copies of one slot, the newer one.
    [InlineData("", "one current 1 spread.1, two current 2 spread.1", "spread", "one stale, two chosen 3 spread.1")]
    public void A_copy_becomes_a_home_only_if_it_has_the_current_data(
        string record,
        string copies,
        string users,
        string expected
    ) => Assert.Equal(expected, _sample.Format(Decide(_sample.AddVolume(record, copies), users)));

    [Theory]
    // There is no data, or only stale data on another node.
    [InlineData("", "", "db.1 on one", "one new 1 db.1")]
    [InlineData("two stale", "two stale 1", "db.1 on one", "one new 1 db.1, two stale")]
    // Gantry does not create an external volume.
    [InlineData("external", "", "db.1 on one", "")]
    // The node has a stale copy.
    [InlineData("one stale", "one stale 1", "db.1 on one", "one stale")]
    // A user has yet to choose a copy.
    [InlineData("", "two unmarked, three unmarked", "db.1 on one", "")]
    // The data is on other nodes.
    [InlineData("two confirmed 1 db.1", "", "db.1 on one", "two confirmed 1 db.1")]
    [InlineData("two confirmed 1, three confirmed 2", "", "db.1 on one", "two confirmed 1, three confirmed 2")]
    [InlineData("two confirmed 1 spread.1", "", "spread.1 on one", "two confirmed 1 spread.1")]
    // The data on the other node is that of another slot.
    [InlineData("two confirmed 1 spread.1", "", "spread.2 on one", "one new 2 spread.2, two confirmed 1 spread.1")]
    // The node is a home, but does not report its copy.
    [InlineData("one confirmed 1", "", "global.0 on one", "one confirmed 1")]
    public void A_slot_gets_an_empty_volume_only_if_no_copy_has_its_data(
        string record,
        string copies,
        string users,
        string expected
    ) => Assert.Equal(expected, _sample.Format(Decide(_sample.AddVolume(record, copies), users)));

    [Theory]
    // A home on a removed node stays while its data is needed.
    [InlineData("gone confirmed 1", "", "", "gone confirmed 1")]
    [InlineData("gone confirmed 1 spread.1", "", "spread", "gone confirmed 1 spread.1")]
    [InlineData("gone confirmed 1", "", "global", "")]
    // A home without data goes with its node.
    [InlineData("gone new 1", "", "", "")]
    [InlineData("one new 1", "", "", "one new 1")]
    // So does a node that is no home.
    [InlineData("one listed, gone listed", "", "", "one listed")]
    // A stale copy is remembered until it is deleted.
    [InlineData("one stale, two stale", "two stale 1", "", "two stale")]
    public void A_node_is_forgotten_only_if_it_has_no_needed_data(
        string record,
        string copies,
        string users,
        string expected
    ) => Assert.Equal(expected, _sample.Format(Decide(_sample.AddVolume(record, copies), users)));

    [Theory]
    // A stopped service has its data in the only home.
    [InlineData("one confirmed 1", "db, global.0 on two", "one confirmed 1 db.1, two new 2")]
    [InlineData("one confirmed 1, two confirmed 2", "db", "one confirmed 1, two confirmed 2")]
    // A slot with data of its own is bound by its task.
    [InlineData("one confirmed 1", "spread", "one confirmed 1")]
    [InlineData("one confirmed 1", "spread.2 on one", "one confirmed 1 spread.2")]
    // A one-off command has no slot.
    [InlineData("one confirmed 1", "oneoff.1 on one", "one confirmed 1")]
    // The home has no room for a second slot.
    [InlineData("one confirmed 1 spread.1", "spread.2 on one", "one confirmed 1 spread.1")]
    // After the limit was lowered, the lowest slot stays.
    [InlineData("one confirmed 1 spread.10 spread.3 spread.2", "spread", "one confirmed 1 spread.2")]
    public void A_slot_is_bound_to_the_home_of_its_data(string record, string users, string expected) =>
        Assert.Equal(expected, _sample.Format(Decide(_sample.AddVolume(record), users)));

    [Theory]
    [InlineData("one current 2", "one confirmed 2")]
    [InlineData("one current 1", "one chosen 2")]
    [InlineData("one incomplete 2", "one chosen 2")]
    [InlineData("two current 2", "one chosen 2, two stale")]
    public void A_home_is_confirmed_by_its_own_copy_of_the_same_generation(string copies, string expected) =>
        Assert.Equal(expected, _sample.Format(Decide(_sample.AddVolume("one chosen 2", copies), users: "")));

    [Theory]
    [InlineData("one confirmed 2", "two current 1", true)]
    // The store was restored from a backup.
    [InlineData("one confirmed 2", "two current 3", false)]
    [InlineData("one confirmed 2", "two incomplete 3", true)]
    // The machine of a removed home has joined again.
    [InlineData("gone confirmed 2", "two current 2", false)]
    [InlineData("gone confirmed 2", "two current 1", true)]
    public void Another_copy_is_stale_unless_it_may_have_the_newest_data(string record, string copies, bool isStale) =>
        Assert.Equal(isStale, Decide(_sample.AddVolume(record, copies), users: "").StaleNodes.Contains(_sample["two"]));

    [Theory]
    [InlineData("one confirmed 2 db.1, two stale", "one current 2, two stale 1", "db.1 on one")]
    [InlineData("one confirmed 1 spread.1", "one current 1", "spread.1 on one")]
    public void A_record_that_is_up_to_date_is_not_written_again(string record, string copies, string users)
    {
        var volume = _sample.AddVolume(record, copies);

        Assert.Same(volume, Decide(volume, users));
    }

    [Theory]
    [InlineData("", "one unmarked", "")]
    [InlineData("", "one unmarked, two unmarked", "one two")]
    [InlineData("one stale", "one unmarked, two incomplete 1", "two")]
    public void A_user_chooses_between_the_copies_that_are_in_doubt(string record, string copies, string expected)
    {
        var volume = _sample.AddVolume(record, copies);

        var undecided = VolumeHomeDecision.FindUndecided(
            volume,
            _sample.State.FindCopies(volume.Name),
            isPerNode: false
        );

        Assert.Equal(expected, string.Join(' ', undecided.Select(copy => copy.Node.Name)));
    }

    [Theory]
    // The home is here, nowhere yet, or elsewhere.
    [InlineData("one confirmed 1", "", "db.1", TaskState.Running, false)]
    [InlineData("", "", "db.1", TaskState.Running, false)]
    [InlineData("two confirmed 1", "", "db.1", TaskState.Running, true)]
    [InlineData("two confirmed 1", "", "global.0", TaskState.Running, false)]
    // A move stops the tasks of its source, after the first copy.
    [InlineData("one confirmed 1, move one two stopping", "", "db.1", TaskState.Running, true)]
    [InlineData("one confirmed 1, move one two copying", "", "db.1", TaskState.Running, false)]
    [InlineData("one confirmed 1, move three two stopping", "", "db.1", TaskState.Running, false)]
    // During a restore, a task without a container may wait.
    [InlineData("one confirmed 1", "one incomplete 1", "db.1", TaskState.Ready, true)]
    [InlineData("one confirmed 1", "one incomplete 1", "db.1", TaskState.Assigned, false)]
    // On a stale copy, only a global task without a container may wait.
    [InlineData("one stale", "", "db.1", TaskState.Assigned, true)]
    [InlineData("one stale", "", "global.0", TaskState.Ready, true)]
    [InlineData("one stale", "", "global.0", TaskState.Assigned, false)]
    public void A_task_on_node_one_stops_if_it_must_not_write_there(
        string record,
        string copies,
        string slot,
        TaskState state,
        bool mustStop
    )
    {
        _sample.AddVolume(record, copies);
        var task = _sample.AddTask(slot, "one", state);
        var use = _sample.State.GetUses(task).Single();

        Assert.Equal(mustStop, VolumeHomeDecision.MustStop(_sample.State, use, task, _sample["one"]));
    }

    private Volume Decide(Volume volume, string users)
    {
        foreach (var words in SampleState.ParseEntries(users))
        {
            if (words is [var slot, "on", var node])
                _sample.AddTask(slot, node);
            else
                _sample.EnsureService(words.Single());
        }

        var state = _sample.State;
        var holders = state.Tasks.Select(task => (state.GetUses(task).Single(), task.NodeId!.Value));
        return VolumeHomeDecision.Decide(state, volume, state.FindUses(volume.Name), [.. holders]);
    }
}
