using System.Text;
using Gantry.Model.Conditions;
using Gantry.Model.Migrations;
using Gantry.Model.NodeOperations;
using Gantry.Model.Sources;
using Gantry.Orchestration.Planning.Conditions;
using Gantry.Store;
using Gantry.Store.Tables;
using Gantry.Worker.Volumes;

namespace Gantry.UnitTests.Migrations;

/// <summary>Tests the first migration. <c>NodeProblemTests</c> and <c>CredentialRulesTests</c> have its other cases.</summary>
public sealed class UnversionedDataMigrationTests
{
    [Theory]
    [InlineData(
        NodeOperationType.RestoreVolumes,
        "'repository':'shop','backup':'b1','snapshots':'s1 s2','volumes':'a b'",
        "'repositoryStack':'shop','restore':{'backup':'b1','snapshots':['s1','s2'],'volumes':['a','b']}"
    )]
    [InlineData(
        NodeOperationType.RestoreVolumes,
        "'backup':'b1','snapshots':'s1','volumes':'a','path':'my file','installed':''",
        "'restore':{'backup':'b1','snapshots':['s1'],'volumes':['a'],'path':'my file','isInstalled':true}"
    )]
    [InlineData(
        NodeOperationType.FailOverVolume,
        "'volumes':'a b','sync':'2030-01-01T00:00:01.1234567+00:00'",
        "'failover':{'volumes':['a','b'],'syncedAt':'2030-01-01T00:00:01.1234567+00:00'}"
    )]
    [InlineData(
        NodeOperationType.Import,
        "'source':'Compose','stacks':'a b','fingerprint':'f'",
        "'import':{'source':'compose','stacks':['a','b'],'fingerprint':'f'}"
    )]
    [InlineData(
        NodeOperationType.Reboot,
        "'bootId':'b','availability':'Pause'",
        "'reboot':{'bootId':'b','availability':'pause'}"
    )]
    [InlineData(NodeOperationType.DrillBackup, "'repository':'shop'", "'repositoryStack':'shop'")]
    [InlineData(NodeOperationType.DrillBackup, "'backup':'b1','name':'n'", "'drill':{'backup':'b1','name':'n'}")]
    [InlineData(NodeOperationType.RemoveSwarmNode, "'member':'bbbbbbbbbbbbbbbb'", "'member':'bbbbbbbbbbbbbbbb'")]
    [InlineData(NodeOperationType.DeploySwarmStack, "'swarm':'edge'", "'swarm':'edge'")]
    public void The_values_of_an_operation_become_its_typed_input(
        NodeOperationType type,
        string values,
        string expected
    )
    {
        var operation = CreateOperation(type, NodeOperationState.Running);

        var converted = Load(operation, $"'values':{{{values}}}").GetAll<NodeOperation>().Single();

        Assert.Equal(Serialize(operation, expected), Serialize(converted));
    }

    [Theory]
    [InlineData(NodeOperationState.Pending, NodeOperationState.Failed)]
    [InlineData(NodeOperationState.Running, NodeOperationState.Failed)]
    [InlineData(NodeOperationState.Succeeded, NodeOperationState.Succeeded)]
    public void An_operation_with_a_part_of_its_input_is_kept_and_does_not_run(
        NodeOperationState state,
        NodeOperationState expected
    )
    {
        var operation = CreateOperation(NodeOperationType.RestoreVolumes, state);

        var converted = Load(operation, "'values':{'backup':'b1'}").GetAll<NodeOperation>().Single();

        Assert.Equal(expected, converted.State);
        Assert.Equal(state != expected, converted.Problem?.Contains("Repeat the command") is true);
    }

    [Fact]
    public void A_source_whose_ref_may_be_a_branch_or_a_tag_is_paused_with_a_condition()
    {
        var state = Load(CreateSource("v1"));

        var source = state.GetAll<GitSource>().Single();
        Assert.True(source.IsPaused);
        Assert.Null(source.PinnedRef);
        var condition = Assert.Single(SourceConditions.Derive(state));
        Assert.Equal(ConditionType.SourcePaused, condition.Type);
        Assert.Contains("gantry source update shop --ref v1", condition.Message, StringComparison.Ordinal);
        Assert.Contains("gantry source resume shop", condition.Fix, StringComparison.Ordinal);
    }

    [Fact]
    public void A_source_that_was_paused_before_keeps_that_reason()
    {
        var paused = CreateSource("v1") with { IsPaused = true, PauseReason = new("Rolled back.", default) };

        var reason = Load(paused).GetAll<GitSource>().Single().PauseReason!.Message;

        Assert.StartsWith("Rolled back. New commits", reason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(null, null, null)]
    [InlineData("refs/tags/v1", null, "refs/tags/v1")]
    [InlineData("v1", "refs/tags/v1", "refs/tags/v1")]
    public void A_source_whose_ref_is_known_keeps_running(string? name, string? pinned, string? expected)
    {
        var source = Load(CreateSource(name) with { PinnedRef = pinned }).GetAll<GitSource>().Single();

        Assert.False(source.IsPaused);
        Assert.Equal(expected, source.PinnedRef);
    }

    [Fact]
    public void A_member_of_the_wrong_type_is_reported_as_damage()
    {
        var operation = CreateOperation(NodeOperationType.FailOverVolume, NodeOperationState.Running);

        Assert.Throws<StoreOpenException>(() => Load(operation, "'values':{'volumes':1,'sync':''}"));
    }

    [Fact]
    public void The_old_record_in_a_volume_names_the_tree_that_it_has_received()
    {
        var record = DeliveryRecord.Parse("sha256:aa 12 true");

        Assert.Equal(new DeliveryRecord("sha256:aa") { Handled = DeliveryRecord.FormatKey("sha256:aa", null) }, record);
    }

    private static NodeOperation CreateOperation(NodeOperationType type, NodeOperationState state) =>
        new(1, type, "stack/shop", NodeId: null, TimeSpan.FromHours(1)) { State = state };

    private static GitSource CreateSource(string? name) =>
        new("shop", new GitSettings("https://git.example/shop") { Ref = name }, []);

    /// <param name="members">Further members, with single quotes.</param>
    private static string Serialize(object value, string? members = null)
    {
        var json = Encoding.UTF8.GetString(ObjectTypeRegistry.GetDescriptor(value).Write(value));
        return members is null ? json : $"{json[..^1]},{members.Replace('\'', '"')}}}";
    }

    /// <summary>Loads a store without a data version, and checks that a second conversion changes nothing.</summary>
    private static Snapshot Load(object value, string? members = null)
    {
        var kind = ObjectTypeRegistry.GetDescriptor(value).Kind;
        var stored = new StoredObject(kind, ModifiedAt: 1, Encoding.UTF8.GetBytes(Serialize(value, members)));
        var state = new StoredState(ClusterRevision.First, [stored]).ToSnapshot();
        var saved = StoredState.FromSnapshot(state).Objects.Single();
        Assert.Null(DataFormat.Current.ConvertObject((int)kind, saved.Bytes, version: 0));
        return state;
    }
}
