using Gantry.Model.Backups;
using Gantry.Model.Nodes;
using Gantry.Orchestration.Planning.Conditions;
using Gantry.UnitTests.Store;

namespace Gantry.UnitTests.Orchestration.Planning.Conditions;

public sealed class VolumeConditionsTests
{
    private readonly SampleState _sample = new();

    [Theory]
    [InlineData("one confirmed 1", NodeState.Down, false, "NodeUnreachable Unknown")]
    // A node that is held back would be down, if it were the only silent one.
    [InlineData("one confirmed 1", NodeState.Suspected, true, "NodeUnreachable Unknown")]
    [InlineData("one confirmed 1", NodeState.Suspected, false, null)]
    // Nobody needs the data on the node.
    [InlineData("one stale, two confirmed 1", NodeState.Down, false, null)]
    [InlineData("one confirmed 1, removed", NodeState.Down, false, null)]
    // A loss comes first.
    [InlineData("one confirmed 1, gone confirmed 2", NodeState.Down, false, "DataInDoubt True")]
    public void A_volume_is_unavailable_while_its_home_is_unreachable(
        string record,
        NodeState state,
        bool isHeldBack,
        string? expected
    )
    {
        var volume = _sample.AddVolume(record);
        _sample.ChangeNode("one", node => node with { State = state, IsHeldBack = isHeldBack });

        var conditions = VolumeConditions.Derive(_sample.State, volume);

        Assert.Equal(
            expected,
            conditions.Select(condition => $"{condition.Reason} {condition.Status}").SingleOrDefault()
        );
    }

    [Theory]
    [InlineData("shop_data", 1, false, "gantry volume failover")]
    [InlineData("shop_db", 1, true, "gantry backup cat")]
    [InlineData("shop_data", 0, false, "gantry volume restore")]
    [InlineData("shop_logs", 1, false, "gantry volume restore")]
    public void The_fix_names_only_a_backup_that_has_the_data(string name, int files, bool isDump, string command)
    {
        var volume = _sample.AddVolume("one confirmed 1");
        var service = _sample.EnsureService("db");
        var snapshot = new BackupSnapshot(name, "a", files, 0, 0) { IsDump = isDump };
        _sample.Put(new VolumeBackup("b", "shop.1", "shop", service.FullName, SampleObjects.Time, "one", [snapshot]));
        _sample.ChangeNode("one", node => node with { State = NodeState.Down });

        var condition = Assert.Single(VolumeConditions.Derive(_sample.State, volume));

        Assert.Contains(command, condition.Fix, StringComparison.Ordinal);
    }
}
