using System.Text;
using Gantry.Manager.State.Tables;
using Gantry.Model.NodeOperations;

namespace Gantry.UnitTests.Manager.State;

public sealed class LegacyOperationTests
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
    public void The_stored_values_of_an_earlier_version_become_typed_input(
        NodeOperationType type,
        string values,
        string expected
    )
    {
        var bare = new NodeOperation(1, type, "subject", NodeId: null, TimeSpan.FromHours(1));
        var descriptor = ObjectTypeRegistry.GetDescriptor(bare);

        var read = descriptor.Read(Encoding.UTF8.GetBytes(Append($"'values':{{{values}}}")));

        Assert.Equal(Append(expected), Encoding.UTF8.GetString(descriptor.Write(read)));

        string Append(string members) =>
            $"{Encoding.UTF8.GetString(descriptor.Write(bare))[..^1]},{members.Replace('\'', '"')}}}";
    }
}
