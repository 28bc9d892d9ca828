using Gantry.Manager.Features.Cluster.Nodes;
using Gantry.Manager.Transport;
using Gantry.Model.Backups;
using Gantry.Model.Managers;
using Gantry.Model.Nodes;
using Gantry.Model.Volumes;
using Gantry.UnitTests.Store;

namespace Gantry.UnitTests.Manager.Features.Cluster.Nodes;

/// <summary>Node <c>two</c> is down, and is removed without force.</summary>
public sealed class RemoveNodeOperationTests
{
    private static readonly Dictionary<string, Action<SampleState>> Facts = new()
    {
        ["nothing"] = _ => { },
        ["a manager"] = s => s.Put(new ManagerMember(s["two"], "member", ManagerPhase.Active, SampleObjects.Time)),
        ["a volume"] = s => s.AddVolume("two confirmed 1 db.1"),
        ["a removed volume"] = s => s.AddVolume("two confirmed 1 db.1, removed"),
        ["a bound copy"] = s => s.AddVolume("one confirmed 1 db.1, two confirmed 2 db.2"),
        ["an unbound copy"] = s => s.AddVolume("one confirmed 1 db.1, two confirmed 2"),
        ["a shared volume"] = s => s.Put(new Volume("shop", new VolumeSpec("shop_shared") { SharedOn = "two" }, [])),
        ["backups"] = s => AddBackup(s, "two"),
        ["backups elsewhere"] = s => AddBackup(s, "one"),
    };

    private readonly SampleState _sample = new();

    public RemoveNodeOperationTests() => _sample.ChangeNode("two", node => node with { State = NodeState.Down });

    [Theory]
    [InlineData("nothing", null)]
    [InlineData("a manager", "gantry node demote two")]
    [InlineData("a volume", "Move the data first")]
    [InlineData("a removed volume", null)]
    [InlineData("a bound copy", "only copy")]
    [InlineData("an unbound copy", null)]
    [InlineData("a shared volume", "shared volume shop_shared")]
    [InlineData("backups", "newest backups of shop_db")]
    [InlineData("backups elsewhere", null)]
    public void A_node_stays_if_data_would_go_with_it(string fact, string? refusal)
    {
        Facts[fact](_sample);

        var error = Record.Exception(() => Remove(NodeEtagPrecondition.None));

        Assert.Equal(refusal is null, error is null);
        Assert.Contains(refusal ?? "", error?.Message ?? "", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("nothing", NodeState.Suspected, false, null)]
    [InlineData("nothing", NodeState.Down, true, null)]
    [InlineData("nothing", NodeState.Suspected, true, "may run beside their replacements")]
    [InlineData("a volume", NodeState.Down, false, "join the machine again")]
    [InlineData("backups", NodeState.Down, false, "cannot be restored")]
    public void A_forced_removal_says_what_it_leaves_behind(
        string fact,
        NodeState state,
        bool hasTask,
        string? expected
    )
    {
        Facts[fact](_sample);
        _sample.ChangeNode("two", node => node with { State = state });
        if (hasTask)
            _sample.AddTask("web.1", "two");

        var warnings = RemoveNodeOperation.FindWarnings(_sample.State, _sample.State.Find(_sample["two"])!).ToList();

        Assert.Equal(expected is null ? 0 : 1, warnings.Count);
        Assert.All(warnings, warning => Assert.Contains(expected!, warning, StringComparison.Ordinal));
    }

    [Fact]
    public void A_drained_node_stays_until_its_last_task_has_left()
    {
        _sample.ChangeNode("two", node => node with { State = NodeState.Ready, Availability = NodeAvailability.Drain });
        _sample.AddTask("web.1", "two");

        var refusal = Assert.Throws<ApiProblemException>(() => Remove(NodeEtagPrecondition.None));

        Assert.Contains("still has a task", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_that_has_changed_since_the_user_saw_it_stays() =>
        Assert.Throws<ApiProblemException>(() => Remove(new("earlier")));

    private static void AddBackup(SampleState sample, string manager)
    {
        sample.Put(new BackupRepository("shop.1", "shop", "location", []) { Manager = sample[manager] });
        sample.Put(SampleState.CreateBackup());
    }

    private Node Remove(NodeEtagPrecondition condition)
    {
        var change = _sample.BeginChange();
        return RemoveNodeOperation.Apply(change.Tx, _sample["two"], force: false, condition, change.Actor, change.Now);
    }
}
