using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Etcdserverpb;
using Gantry.Backup.Archive;
using Gantry.Model.Events;
using Gantry.Model.Ingress;
using Gantry.Model.Managers;
using Gantry.Model.Migrations;
using Gantry.Nodes.Settings;
using Gantry.Nodes.Storage;
using Gantry.Store;
using Gantry.Store.Etcd;
using Gantry.Store.Sqlite;
using Gantry.Store.Tables;
using Gantry.Testing;
using Gantry.UnitTests.Store;
using Gantry.Wire;
using Gantry.Worker.StateFiles;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.UnitTests.Migrations;

/// <summary>Tests that this build reads every member of what earlier builds have stored.</summary>
public sealed class FrozenObjectTests(EtcdCluster etcd) : IClassFixture<EtcdCluster>, IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public static TheoryData<string> Builds => [.. FrozenData.Builds];

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Each_kind_of_object_has_a_frozen_example()
    {
        var examples = ListSingleExamples();
        foreach (var build in FrozenData.Builds)
            examples.AddRange((await LoadSqliteAsync(new FrozenData(build))).Objects);

        var missing = ObjectTypeRegistry.All.Where(type => !examples.Exists(example => example.Kind == type.Kind));

        Assert.Empty(
            missing.Select(type => $"Add a {type.Name} as tests/Fixtures/frozen/objects/{(int)type.Kind}.json")
        );
    }

    [Fact]
    public void A_single_example_loses_no_member() => AssertNothingIsLost(ListSingleExamples(), version: 0);

    [Theory]
    [MemberData(nameof(Builds))]
    public async Task An_object_in_sqlite_loses_no_member(string build) =>
        AssertNothingIsLost(await LoadSqliteAsync(new FrozenData(build)));

    [Theory]
    [MemberData(nameof(Builds))]
    public async Task An_object_in_etcd_loses_no_member(string build)
    {
        var settings = etcd.CreateSettings();
        var puts = new FrozenData(build)
            .ReadEtcdKeys(settings.Prefix)
            .Select(put => new RequestOp { RequestPut = put });
        using (var connection = new EtcdConnection(settings, TimeProvider.System))
            await connection.SendAsync(new TxnRequest { Success = { puts } }, Ct);
        await using var backend = new EtcdBackend(settings, TimeProvider.System);

        var stored = await backend.LoadAsync(Ct);

        Assert.NotEmpty(stored.Objects);
        AssertNothingIsLost(stored);
    }

    [Theory]
    [MemberData(nameof(Builds))]
    public async Task An_object_or_event_in_a_cluster_backup_loses_no_member(string build)
    {
        var frozen = new FrozenData(build);
        var archive = await frozen.ReadClusterBackupAsync(Ct);

        var content = archive.Decrypt(RecoveryKey.ReadFile(frozen.RecoveryKey));

        AssertNothingIsLost(
            content.Objects.Select(o => new StoredObject((StoredObjectKind)o.Kind, o.ModifiedAt, o.Value)),
            archive.Manifest.DataVersion
        );
        var format = JsonWithoutDefaults.GetTypeInfo<EventBatch>();
        Assert.Empty(content.Events.SelectMany(events => ListLostMembers("events", events.Value, format)));
    }

    [Theory]
    [MemberData(nameof(Builds))]
    public void A_state_file_loses_no_member(string build)
    {
        var frozen = new FrozenData(build);
        foreach (var original in (string[])[frozen.Manager, frozen.Worker, frozen.GetEtcdManager("two")])
        {
            var copy = _folder.File(Path.GetFileName(original));
            FrozenData.CopyFolder(original, copy);

            new DataDirectoryMigrator(copy, DataFormat.Current, NullLogger.Instance).ConvertFiles();

            Assert.Empty(
                from path in Directory.GetFiles(copy, "*.json", SearchOption.AllDirectories)
                let name = Path.GetRelativePath(copy, path)
                let format = FindFormat(name)
                where format is not null
                from lost in ListLostMembers(name, File.ReadAllBytes(path), format)
                select lost
            );
        }
    }

    /// <returns>Null for a file that is not a node's own state. <c>FrozenClusterTests</c> uses those.</returns>
    private static JsonTypeInfo? FindFormat(string file)
    {
        var worker = WorkerStateJsonContext.Default;
        return file.Split('/') switch
        {
            ["addresses.json"] => worker.IReadOnlyListString,
            ["etcd.json"] => EtcdJsonContext.Default.EtcdStoreMarker,
            ["images.json"] => worker.IReadOnlyListPulledImage,
            ["ingress.json"] => JsonWithoutDefaults.GetTypeInfo<IngressConfig>(),
            ["node.json"] => JsonWithoutDefaults.GetTypeInfo<JoinResponse>(),
            ["revision.json"] => worker.FollowedRevision,
            ["routes.json"] => worker.StoredServiceDiscoveryState,
            ["saved-secrets.json"] => worker.IReadOnlyListSavedSecret,
            ["manager", "keys.json"] => JsonWithoutDefaults.GetTypeInfo<SharedKeyFiles>(),
            ["manager", "membership.json"] => JsonWithoutDefaults.GetTypeInfo<ManagerMembership>(),
            ["tasks", _] => JsonWithoutDefaults.GetOptions(worker).GetTypeInfo(typeof(SavedTask)),
            ["keys" or "project-files", ..] => null,
            _ => throw new InvalidOperationException($"Add the format of {file} to this test."),
        };
    }

    private static List<StoredObject> ListSingleExamples() =>
        [
            .. from path in Directory.GetFiles(Path.Combine(FrozenData.Root, "objects"))
            let kind = int.Parse(Path.GetFileNameWithoutExtension(path), CultureInfo.InvariantCulture)
            select new StoredObject((StoredObjectKind)kind, ModifiedAt: 1, File.ReadAllBytes(path)),
        ];

    private static void AssertNothingIsLost(StoredState stored) =>
        AssertNothingIsLost(stored.Objects, stored.ToSnapshot().DataVersion);

    // Only a migration may remove a member.
    private static void AssertNothingIsLost(IEnumerable<StoredObject> objects, int version) =>
        Assert.Empty(
            from stored in objects
            let type = ObjectTypeRegistry.GetDescriptor(stored.Kind)
            let json = DataFormat.Current.ConvertObject((int)stored.Kind, stored.Bytes, version) ?? stored.Bytes
            from lost in ListLostMembers(type.Name, json, type.JsonOptions.GetTypeInfo(type.Type))
            select lost
        );

    /// <summary>Reads JSON and writes it again. Returns the paths of the values that are then missing or different.</summary>
    private static IEnumerable<string> ListLostMembers(string name, byte[] json, JsonTypeInfo format)
    {
        var written = JsonSerializer.SerializeToNode(JsonSerializer.Deserialize(json, format), format);
        return ListValues(JsonNode.Parse(json)).Except(ListValues(written)).Select(value => $"{name}: {value}");
    }

    private static IEnumerable<string> ListValues(JsonNode? node) =>
        node switch
        {
            null => [],
            JsonObject members => members.SelectMany(member => ListValues(member.Value)),
            JsonArray items => items.SelectMany(ListValues),
            _ => [$"{node.GetPath()} = {JsonNode.Parse(node.ToJsonString())}"],
        };

    private async Task<StoredState> LoadSqliteAsync(FrozenData frozen)
    {
        var path = _folder.File($"{frozen.Build}.db");
        File.Copy(Path.Combine(frozen.Manager, ServerSettings.StoreFile), path);
        await using var backend = new SqliteBackend(path);
        return await backend.LoadAsync(Ct);
    }
}
