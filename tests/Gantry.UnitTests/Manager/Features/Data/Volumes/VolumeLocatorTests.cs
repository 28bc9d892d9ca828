using Gantry.Manager.Features.Data.Volumes;
using Gantry.Manager.Transport;
using Gantry.Model.Nodes;
using Gantry.Model.Tasks;
using Gantry.UnitTests.Store;

namespace Gantry.UnitTests.Manager.Features.Data.Volumes;

/// <summary>Records and copies are written as <see cref="SampleState.AddVolume"/> reads them.</summary>
public sealed class VolumeLocatorTests
{
    private const string Name = SampleState.VolumeName;

    private readonly SampleState _sample = new();

    [Theory]
    [InlineData("two confirmed 2", "one current 1", null, "two")]
    [InlineData("two confirmed 2", "one current 1", "one", "one")]
    [InlineData("", "one stale 1, two current 2", null, "two")]
    [InlineData("", "one current 1, two current 2", null, null)]
    [InlineData("", "one stale 1", null, null)]
    [InlineData("three confirmed 1", "", null, null)]
    public void Without_a_named_node_only_the_one_current_copy_is_used(
        string record,
        string copies,
        string? named,
        string? expected
    )
    {
        _sample.AddVolume(record, copies);
        _sample.ChangeNode("three", node => node with { State = NodeState.Down });

        Assert.Equal(expected, TryLocate(() => VolumeLocator.ToRead(_sample.State, Name, named)));
        Assert.Equal(expected, TryLocate(() => VolumeLocator.ToWrite(_sample.State, Name, named)));
    }

    [Theory]
    [InlineData(null, "one two")]
    [InlineData("one", "one")]
    public void A_removal_is_limited_to_the_named_node(string? named, string expected)
    {
        _sample.AddVolume("two confirmed 2, one stale");

        Assert.Equal(expected.Split(' '), VolumeLocator.ToRemove(_sample.State, Name, named).Select(node => node.Name));
    }

    [Theory]
    [InlineData("one confirmed 1", "db.1", "one", TaskState.Running, false, true)]
    [InlineData("one confirmed 1", "db.1", "one", TaskState.Running, true, false)]
    [InlineData("one confirmed 1", "db.1", "two", TaskState.Running, false, false)]
    [InlineData("one confirmed 1", "db.1", "one", TaskState.Assigned, false, false)]
    [InlineData("one confirmed 1", "db.1", "one", TaskState.Failed, false, false)]
    [InlineData("one confirmed 1", "zk1.1", "one", TaskState.Running, false, false)]
    // A node cannot stop the tasks of another.
    [InlineData("remote", "db.1", "two", TaskState.Running, true, true)]
    [InlineData("removed", "web.1", "one", TaskState.Running, true, true)]
    public void A_restore_on_node_one_waits_for_the_users_and_the_removal_of_its_volume(
        string record,
        string slot,
        string node,
        TaskState state,
        bool isForced,
        bool isRefused
    )
    {
        _sample.AddVolume(record);
        _sample.AddTask(slot, node, state);

        var obstacle = VolumeLocator.FindRestoreObstacle(_sample.State, Name, _sample.State.FindNode("one"), isForced);

        Assert.Equal(isRefused, obstacle is not null);
    }

    [Theory]
    [InlineData("two confirmed 1", "db", true)]
    [InlineData("one confirmed 1", "db", false)]
    [InlineData("", "db", false)]
    [InlineData("two confirmed 1", "global", false)]
    public void Data_that_is_restored_beside_the_home_is_stale(string record, string service, bool isStale)
    {
        _sample.AddVolume(record);
        _sample.EnsureService(service);

        var spec = VolumeLocator.GetSpecToRestore(_sample.State, Name, _sample.State.FindNode("one")!);

        Assert.Equal(isStale, spec.StaleUpTo is not null);
    }

    private static string? TryLocate(Func<Node> locate)
    {
        try
        {
            return locate().Name;
        }
        catch (ApiProblemException)
        {
            return null;
        }
    }
}
