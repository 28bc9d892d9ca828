using System.Text;
using System.Text.Json.Nodes;
using Gantry.Model.Migrations;
using Gantry.Nodes;
using Gantry.Nodes.Storage;
using Gantry.Store;
using Gantry.Store.Etcd;
using Gantry.Store.Sqlite;
using Gantry.Testing;
using Gantry.UnitTests.Store;
using Gantry.Wire;
using Gantry.Worker.Upgrades;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.UnitTests.Migrations;

/// <summary>Tests which migrations run on data of a version, and that newer data is refused.</summary>
public sealed class DataVersionTests(EtcdCluster etcd) : IClassFixture<EtcdCluster>, IDisposable
{
    private static readonly int Next = DataFormat.Current.Version + 1;

    /// <summary>Renames a member from <c>a</c> to <c>b</c>, and then to <c>c</c>.</summary>
    private static readonly DataFormat TwoRenames = new([CreateRename("a", "b"), CreateRename("b", "c")]);

    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(0, "a", "c")]
    [InlineData(1, "a", "a")]
    [InlineData(1, "b", "c")]
    [InlineData(2, "b", "b")]
    public void The_migrations_after_a_version_run_in_order_on_objects_and_files(int version, string from, string to)
    {
        var json = Encoding.UTF8.GetBytes($$"""{"{{from}}":1}""");
        var task = Path.Combine(Directory.CreateDirectory(_folder.File("tasks")).FullName, "one.json");
        File.WriteAllBytes(task, json);
        File.WriteAllText(_folder.File("tasks/damaged.json"), "{");
        File.WriteAllText(_folder.File(DataDirectoryMigrator.VersionFile), $"{version}\n");

        var converted = TwoRenames.ConvertObject(kind: 1, json, version) ?? json;
        new DataDirectoryMigrator(_folder.Path, TwoRenames, NullLogger.Instance).ConvertFiles();

        Assert.Equal($$"""{"{{to}}":1}""", Encoding.UTF8.GetString(converted));
        Assert.Equal(converted, File.ReadAllBytes(task));
    }

    [Fact]
    public void A_damaged_version_of_a_data_directory_is_not_taken_for_an_old_one()
    {
        File.WriteAllText(_folder.File(DataDirectoryMigrator.VersionFile), "two");

        var migrator = new DataDirectoryMigrator(_folder.Path, TwoRenames, NullLogger.Instance);

        Assert.Equal(NodeFailure.StoreRefused, Assert.Throws<NodeException>(migrator.ConvertFiles).Failure);
    }

    [Fact]
    public async Task A_newer_store_in_sqlite_is_refused_and_stays_as_it_is()
    {
        var path = _folder.File("state.db");
        await SaveNextVersionAsync(new SqliteBackend(path));
        var before = await File.ReadAllBytesAsync(path, Ct);

        await AssertRefusedAsync(new SqliteBackend(path));

        Assert.Equal(before, await File.ReadAllBytesAsync(path, Ct));
    }

    [Fact]
    public async Task A_newer_store_in_etcd_is_refused_and_stays_as_it_is()
    {
        var settings = etcd.CreateSettings();
        var before = await SaveNextVersionAsync(new EtcdBackend(settings, TimeProvider.System));

        await AssertRefusedAsync(new EtcdBackend(settings, TimeProvider.System));

        await using var after = new EtcdBackend(settings, TimeProvider.System);
        Assert.Equal(before, (await after.LoadAsync(Ct)).Revision);
    }

    [Fact]
    public void An_upgrade_accepts_only_a_binary_that_reads_the_data_of_the_node()
    {
        Assert.Null(UpgradeProtocolCheck.FindProblem($"{WorkerProtocolVersion.Newest}"));
        Assert.Null(UpgradeProtocolCheck.FindProblem(UpgradeProtocolCheck.Argument));
        Assert.NotNull(UpgradeProtocolCheck.FindProblem(null));
        Assert.Contains(
            $"data version {Next}",
            UpgradeProtocolCheck.FindProblem($"{WorkerProtocolVersion.Newest}/{Next}"),
            StringComparison.Ordinal
        );
    }

    private static DataMigration CreateRename(string from, string to)
    {
        return new DataMigration
        {
            ObjectConverters = new Dictionary<int, Action<JsonObject>> { [1] = Rename },
            FileConverters = new Dictionary<string, Action<JsonNode>> { ["tasks/*.json"] = Rename },
        };

        void Rename(JsonNode json)
        {
            if (json[from] is { } value && json.AsObject().Remove(from))
                json[to] = value;
        }
    }

    private static Task<StateStore> OpenAsync(IStateBackend backend) =>
        StateStore.OpenAsync(backend, TimeProvider.System, NullLogger<StateStore>.Instance, Ct);

    private static async Task<ClusterRevision> SaveNextVersionAsync(IStateBackend backend)
    {
        await using var store = await OpenAsync(backend);
        Assert.Equal(DataFormat.Current.Version, store.Current.DataVersion);
        await store.UpdateAsync(tx => tx.Put(new StoredDataVersion(Next)), Ct);
        return store.Current.Revision;
    }

    private static async Task AssertRefusedAsync(IStateBackend backend)
    {
        var refusal = await Assert.ThrowsAsync<StoreOpenException>(() => OpenAsync(backend));
        Assert.Contains($"data version {Next}", refusal.Message, StringComparison.Ordinal);
    }
}
