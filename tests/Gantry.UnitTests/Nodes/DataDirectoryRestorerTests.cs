using System.Security.Cryptography;
using System.Text;
using Gantry.Backup.Archive;
using Gantry.Backup.Recovery;
using Gantry.Cli.Client;
using Gantry.Manager.Features.Data.Backups;
using Gantry.Model.Migrations;
using Gantry.Nodes;
using Gantry.Nodes.Storage;
using Gantry.Store;
using Gantry.Store.Sqlite;
using Gantry.UnitTests.Manager.Transport;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.UnitTests.Nodes;

public sealed class DataDirectoryRestorerTests : IAsyncLifetime
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gantry-restore-");
    private readonly RecoveryKey _key = RecoveryKey.Create();
    private Snapshot _state = null!;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        await using var rig = await ApiRig.StartAsync();
        await rig.DeployShopAsync();
        _state = rig.Store.Current;
    }

    public ValueTask DisposeAsync()
    {
        _folder.Delete(recursive: true);
        return ValueTask.CompletedTask;
    }

    [Fact]
    public async Task The_restored_store_has_the_same_objects_in_a_later_epoch()
    {
        await RestoreAsync(CreateArchive(), _key);

        await using var store = await OpenAsync();
        Assert.Equal(Describe(_state), Describe(store.Current));
        Assert.True(store.Current.Revision.Epoch > _state.Revision.Epoch);

        static List<string> Describe(Snapshot state) =>
            [
                .. StoredState
                    .FromSnapshot(state)
                    .Objects.Where(o => o.Kind != StoredObjectKind.Settings)
                    .Select(o => Encoding.UTF8.GetString(o.Bytes)),
            ];
    }

    [Fact]
    public async Task Repeating_a_restore_keeps_later_changes_and_another_backup_keeps_the_old_database()
    {
        var archive = CreateArchive();
        await RestoreAsync(archive, _key);
        await using (var store = await OpenAsync())
            await store.UpdateAsync(tx => tx.Put(tx.State.Settings with { ImageRateMbits = 7 }), Ct);

        await RestoreAsync(archive, _key);
        Assert.Equal(7, await ReadRateAsync(""));

        await RestoreAsync(CreateArchive(), _key);
        Assert.Equal(0, await ReadRateAsync(""));
        Assert.Equal(7, await ReadRateAsync(_folder.GetDirectories("before-restore-*").Single().Name));

        async Task<int> ReadRateAsync(string folder)
        {
            await using var store = await OpenAsync(folder);
            return store.Current.Settings.ImageRateMbits;
        }
    }

    [Fact]
    public async Task A_refused_restore_changes_no_file()
    {
        await RestoreAsync(CreateArchive(), _key);
        var before = HashFiles();

        await AssertRefusedAsync("Wrong recovery key", CreateArchive(), RecoveryKey.Create());
        await AssertRefusedAsync("--recovery-key-file", CreateArchive(), key: null);
        await AssertRefusedAsync("999.0.0", CreateArchive(version: "999.0.0"), _key);
        await AssertRefusedAsync("data version", CreateArchive(dataVersion: DataFormat.Current.Version + 1), _key);
        await AssertRefusedAsync("belongs to cluster", CreateArchive(cluster: "other"), _key);
        await using (await OpenAsync())
            await AssertRefusedAsync("in use", CreateArchive(), _key);

        Assert.Equal(before, HashFiles());

        async Task AssertRefusedAsync(string reason, ClusterArchive archive, RecoveryKey? key) =>
            Assert.Contains(
                reason,
                (await Assert.ThrowsAsync<NodeException>(() => RestoreAsync(archive, key))).Message,
                StringComparison.Ordinal
            );

        Dictionary<string, string> HashFiles() =>
            Directory
                .GetFiles(_folder.FullName, "*", SearchOption.AllDirectories)
                .ToDictionary(file => file, file => Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(file))));
    }

    private ClusterArchive CreateArchive(string version = "0.0.0", string? cluster = null, int dataVersion = 0) =>
        ClusterArchive.Create(
            new BackupManifest(
                cluster ?? $"{_state.Settings.ClusterId}",
                version,
                _state.Revision.Epoch,
                _state.Revision.Number,
                DateTimeOffset.UnixEpoch,
                _key.Id,
                HasPassphrase: false
            )
            {
                DataVersion = dataVersion,
            },
            BackupContentMapper.ToContent(
                StoredState.FromSnapshot(_state),
                [],
                new Dictionary<string, byte[]> { ["ca.key"] = RandomNumberGenerator.GetBytes(8) }
            ),
            _key
        );

    private Task RestoreAsync(ClusterArchive archive, RecoveryKey? key) =>
        new DataDirectoryRestorer(
            _folder.FullName,
            ProductVersion.Text,
            TimeProvider.System,
            NullLogger.Instance
        ).RestoreAsync(new RestoreSource(archive), key, Ct);

    private Task<StateStore> OpenAsync(string folder = "") =>
        StateStore.OpenAsync(
            new SqliteBackend(Path.Combine(_folder.FullName, folder, "state.db")),
            TimeProvider.System,
            NullLogger<StateStore>.Instance,
            Ct
        );
}
