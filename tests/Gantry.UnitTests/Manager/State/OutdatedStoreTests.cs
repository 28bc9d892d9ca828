using System.Text;
using Gantry.Backup.Archive;
using Gantry.Manager.Features.Backups;
using Gantry.Manager.State;
using Gantry.Manager.State.Sqlite;
using Gantry.Manager.State.Tables;
using Gantry.Model.NodeOperations;
using Gantry.Model.Sources;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.UnitTests.Manager.State;

/// <summary>Tests which objects of the builds before a920529f make a manager refuse a store or a backup.</summary>
public sealed class OutdatedStoreTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(NodeOperationType.RestoreVolumes, NodeOperationState.Running, true)]
    [InlineData(NodeOperationType.RestoreVolumes, NodeOperationState.Failed, true)]
    [InlineData(NodeOperationType.RestoreVolumes, NodeOperationState.Succeeded, false)]
    [InlineData(NodeOperationType.Import, NodeOperationState.Pending, true)]
    [InlineData(NodeOperationType.Import, NodeOperationState.Failed, false)]
    public void An_operation_with_untyped_input_is_refused_only_while_it_can_run(
        NodeOperationType type,
        NodeOperationState state,
        bool isRefused
    )
    {
        var operation = CreateOperation(1, type, state);

        var refusal = Record.Exception(() => Restore(Archive(operation, isUntyped: true)));

        Assert.Equal(isRefused, refusal is not null);
        Assert.True(refusal is null || refusal.Message.Contains("Go through build a920529f", StringComparison.Ordinal));
        Assert.Single(Restore(Archive(operation, isUntyped: false)).GetAll<NodeOperation>());
    }

    [Fact]
    public void A_failed_operation_is_harmless_once_its_command_was_repeated()
    {
        var failed = CreateOperation(1, NodeOperationType.RestoreVolumes, NodeOperationState.Failed);
        var repeated = CreateOperation(2, NodeOperationType.RestoreVolumes, NodeOperationState.Running);

        var state = Restore(Archive(failed, isUntyped: true), Archive(repeated, isUntyped: false));

        Assert.Equal(2, state.GetAll<NodeOperation>().Count());
    }

    [Fact]
    public async Task A_store_with_a_ref_that_was_never_pinned_is_refused_and_stays_as_it_is()
    {
        var folder = Directory.CreateTempSubdirectory("gantry-outdated-");
        var path = Path.Combine(folder.FullName, "state.db");
        try
        {
            await using (var store = await OpenAsync(path))
            {
                var source = new GitSource("shop", new GitSettings("https://git.example/shop") { Ref = "v1" }, []);
                await store.UpdateAsync(tx => tx.Put(source), Ct);
            }

            var before = await File.ReadAllBytesAsync(path, Ct);

            var refusal = await Assert.ThrowsAsync<StoreOpenException>(() => OpenAsync(path));

            Assert.Contains("gantry source update shop --ref v1", refusal.Message, StringComparison.Ordinal);
            Assert.Equal(before, await File.ReadAllBytesAsync(path, Ct));
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static Task<StateStore> OpenAsync(string path) =>
        StateStore.OpenAsync(new SqliteBackend(path), TimeProvider.System, NullLogger<StateStore>.Instance, Ct);

    private static NodeOperation CreateOperation(int id, NodeOperationType type, NodeOperationState state) =>
        new(id, type, "stack/shop", NodeId: null, TimeSpan.FromHours(1)) { Batch = id, State = state };

    private static ArchivedObject Archive(NodeOperation operation, bool isUntyped)
    {
        var type = ObjectTypeRegistry.GetDescriptor(operation);
        var json = Encoding.UTF8.GetString(type.Write(operation));
        if (isUntyped)
            json = json[..^1] + ""","values":{"backup":"b1"}}""";
        return new ArchivedObject((int)type.Kind, ModifiedAt: 1, Encoding.UTF8.GetBytes(json));
    }

    private static Snapshot Restore(params ArchivedObject[] objects) =>
        BackupContentMapper.ToSnapshot(
            new BackupContent(objects, [], new Dictionary<string, byte[]>()),
            new ClusterRevision(1, 1)
        );
}
