using Gantry.Nodes.Settings;
using Gantry.Nodes.Storage;
using Gantry.Orchestration.Queries;
using Gantry.SimulatedTests.Simulation;
using Gantry.Store;
using Gantry.Store.Sqlite;
using Gantry.Store.Tables;
using Gantry.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.SimulatedTests.Frozen;

/// <summary>Writes the frozen data of this build. See <c>tests/Fixtures/frozen/README.md</c>.</summary>
[Trait(Tier.Name, Tier.Release)]
public sealed class FreezeTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_data_of_this_build_is_frozen()
    {
        Assert.SkipUnless(Environment.GetEnvironmentVariable("UPDATE") == "1", "It writes a fixture: set UPDATE=1.");
        var frozen = new FrozenData("new");
        Assert.False(Directory.Exists(frozen.Folder), $"Rename {frozen.Folder}, or remove it.");

        // Some objects contain the path of a data directory. Tests that start this cluster must create other IDs.
        await using var cluster = new TestCluster("/dev/shm/example") { FirstSeed = 1000 };
        await ExampleCluster.FillAsync(cluster);
        Directory.CreateDirectory(frozen.Folder);
        await FreezeContextAsync(cluster, frozen);
        await cluster.RunAsync($"volume backup shop_data {frozen.VolumeArchive}");
        await File.WriteAllBytesAsync(frozen.ClusterBackup, (await cluster.BackUpAsync()).Bytes, Ct);

        await StopAsync(cluster);
        FrozenData.CopyFolder(cluster["one"].Settings.DataDirectory, frozen.Manager, IsLeftOut);
        FrozenData.CopyFolder(cluster["two"].Settings.DataDirectory, frozen.Worker, IsLeftOut);

        var replicated = await FreezeEtcdAsync(cluster, frozen);
        await AddMissingKindsAsync(frozen, replicated);
    }

    // They are empty or rebuilt, or are copies of what is frozen elsewhere.
    private static bool IsLeftOut(string file) =>
        Path.GetExtension(file) is ".lock" or ".reserve" or ".backup"
        || file.Split('/')[0] is "checkouts" or "restic-cache" or "restic-work"
        || file.StartsWith("before-etcd", StringComparison.Ordinal)
        || file.StartsWith($"{ManagerFolder.Name}/{ManagerFolder.EtcdDataName}/", StringComparison.Ordinal);

    private static async Task StopAsync(TestCluster cluster)
    {
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
        foreach (var node in cluster.Nodes)
            await node.StopAsync();
    }

    private static async Task FreezeContextAsync(TestCluster cluster, FrozenData frozen)
    {
        var manager = cluster["one"].Settings;
        cluster.WriteFile("token", (await cluster.RunAsync("token create ci --user ana --ttl 730d")).Out);
        await cluster.RunAsync("context add local --address unix:///run/gantry.sock");
        await cluster.RunAsync(
            $"context add production --address {manager.ManagerAddress} --token-file token --ca {manager.DataDirectory}/keys/ca.pem --use"
        );
        File.Move(cluster.GetClientPath(".config/gantry/config.yaml"), frozen.ContextFile);
    }

    private static async Task<Snapshot> FreezeEtcdAsync(TestCluster cluster, FrozenData frozen)
    {
        foreach (var node in cluster.Nodes)
            await node.StartAsync();
        await cluster.RunAsync("node promote two");
        var state = cluster["one"].State!;
        await StopAsync(cluster);

        foreach (var node in cluster.Nodes)
            FrozenData.CopyFolder(node.Settings.DataDirectory, frozen.GetEtcdManager(node.Name), file =>
                IsLeftOut(file) || file.StartsWith("backups/", StringComparison.Ordinal)
            );
        var keys = cluster.Etcd.ListKeys(new ManagerFolder(cluster["one"].Settings.DataDirectory));
        await File.WriteAllLinesAsync(
            frozen.EtcdKeys,
            keys.Select(pair => $"{pair.Key.ToStringUtf8()}\t{pair.Value.ToBase64()}"),
            Ct
        );
        return state;
    }

    /// <summary>Copies the objects that only several managers have into the SQLite database.</summary>
    private static async Task AddMissingKindsAsync(FrozenData frozen, Snapshot replicated)
    {
        var path = Path.Combine(frozen.Manager, ServerSettings.StoreFile);
        var self = replicated.Nodes.Single(node => node.Name == "one");
        var log = NullLogger<StateStore>.Instance;
        await using (var store = await StateStore.OpenAsync(new SqliteBackend(path), TimeProvider.System, log, Ct))
        {
            var tx = store.Begin();
            tx.Put(replicated.FindMember(self.Id)!);
            tx.Put(replicated.FindSharedKeys()!);
            var state = await store.CommitAsync(tx, Ct);
            Assert.Empty(
                ObjectTypeRegistry.All.Where(kind => !kind.GetTable(state.Tables).Rows.Any()).Select(kind => kind.Name)
            );
        }

        File.Delete($"{path}.lock");
    }
}
