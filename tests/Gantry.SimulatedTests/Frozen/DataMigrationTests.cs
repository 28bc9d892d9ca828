using System.Text;
using Gantry.Backup.Archive;
using Gantry.Model.Migrations;
using Gantry.Nodes;
using Gantry.Nodes.Storage;
using Gantry.SimulatedTests.Simulation;
using Gantry.Store;
using Gantry.Store.Sqlite;
using Gantry.Testing;

namespace Gantry.SimulatedTests.Frozen;

/// <summary>Tests when a cluster of the last build without a data version gets one.</summary>
[Trait(Needs.Name, Needs.Root)]
public sealed class DataMigrationTests
{
    /// <summary>A member of a frozen credential, which the first migration removes.</summary>
    private const string OldMember = "isFromLogin";

    private static readonly FrozenData Frozen = new("89e05f815");
    private static readonly int Newest = DataFormat.Current.Version;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_manager_backs_up_the_old_objects_and_then_saves_the_new_ones()
    {
        await using var cluster = await FrozenCluster.CreateWithSqliteAsync(Frozen);
        var manager = cluster["one"];

        await manager.StartAsync();
        var events = await cluster.RunAsync("events --since 5m");
        await manager.StopAsync();

        var file = Assert.Single(ListBackups(manager));
        Assert.Contains(file, events.Out, StringComparison.Ordinal);
        await using var stream = File.OpenRead(file);
        var backup = await ClusterArchive.ReadAsync(stream, Ct);
        var objects = backup.Decrypt(RecoveryKey.ReadFile(Frozen.RecoveryKey)).Objects;
        Assert.Equal(0, backup.Manifest.DataVersion);
        Assert.Contains(objects, archived => HasOldMember(archived.Value));

        var stored = await LoadStoreAsync(manager);
        Assert.Equal(Newest, stored.ToSnapshot().DataVersion);
        Assert.DoesNotContain(stored.Objects, row => HasOldMember(row.Bytes));
        await manager.StartAsync();
        Assert.Single(ListBackups(manager));
        Assert.Equal(Newest, (await cluster.BackUpAsync()).Manifest.DataVersion);
    }

    [Fact]
    public async Task A_binary_on_trial_works_and_writes_no_version()
    {
        await using var cluster = await FrozenCluster.CreateWithSqliteAsync(Frozen);
        foreach (var node in cluster.Nodes)
            node.IsOnTrial = true;

        await cluster.StartNodesAsync();
        await cluster.RunAsync("service scale shop_web=3");
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.Equal(0, cluster["one"].State!.DataVersion);
        Assert.Equal(0, (await cluster.BackUpAsync()).Manifest.DataVersion);
        Assert.All(cluster.Nodes, node => Assert.False(File.Exists(GetVersionPath(node))));

        foreach (var node in cluster.Nodes)
            await InstallAsync(node);
        Assert.Equal(Newest, cluster["one"].State!.DataVersion);
        Assert.All(cluster.Nodes, node => Assert.Equal($"{Newest}\n", File.ReadAllText(GetVersionPath(node))));
    }

    [Fact]
    public async Task The_store_keeps_its_version_while_a_follower_is_on_trial()
    {
        await using var cluster = await FrozenCluster.CreateWithEtcdAsync(Frozen);
        cluster["two"].IsOnTrial = true;
        await cluster.StartNodesAsync();
        await cluster.RunAsync("cluster transfer-leader one");

        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(0, cluster["one"].State!.DataVersion);

        await InstallAsync(cluster["two"]);
        await cluster.AdvanceUntilAsync(() => cluster.Nodes.Any(node => node.State?.DataVersion == Newest));
    }

    [Fact]
    public async Task The_store_keeps_its_version_while_a_manager_is_down()
    {
        await using var cluster = await FrozenCluster.CreateWithEtcdAsync(Frozen);
        cluster["two"].IsOnTrial = true;
        await cluster.StartNodesAsync();
        await cluster.JoinAsync(cluster.AddMachine());
        await cluster.RunAsync("node promote three");

        cluster["two"].PowerOff();
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(0, cluster.Nodes.Single(node => node.State is not null).State!.DataVersion);

        await cluster.RunAsync("node demote two");
        await cluster.AdvanceUntilAsync(() => cluster.Nodes.Any(node => node.State?.DataVersion == Newest));
    }

    [Fact]
    public async Task Without_a_backup_the_manager_works_and_does_not_migrate()
    {
        await using var cluster = await FrozenCluster.CreateWithSqliteAsync(Frozen);
        var manager = cluster["one"];
        var clusterId = (await Frozen.ReadClusterBackupAsync(Ct)).Manifest.ClusterId;
        var obstacle = Path.Combine(manager.Settings.DataDirectory, "backups", clusterId);
        await File.WriteAllTextAsync(obstacle, "not a folder", Ct);

        await manager.StartAsync();
        await cluster.RunAsync("cluster update --name renamed");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
        Assert.Equal(0, manager.State!.DataVersion);

        File.Delete(obstacle);
        await cluster.AdvanceUntilAsync(() => manager.State!.DataVersion == Newest);
    }

    [Theory]
    [InlineData("one")]
    [InlineData("two")]
    public async Task A_newer_data_directory_is_refused_and_stays_as_it_is(string name)
    {
        await using var cluster = await FrozenCluster.CreateWithSqliteAsync(Frozen);
        var node = cluster[name];
        await File.WriteAllTextAsync(GetVersionPath(node), $"{Newest + 1}\n", Ct);
        var before = ReadFiles();

        var refusal = await Assert.ThrowsAsync<NodeException>(() => node.StartAsync());

        Assert.Contains($"data version {Newest + 1}", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(before, ReadFiles());

        Dictionary<string, byte[]> ReadFiles() =>
            Directory
                .GetFiles(node.Settings.DataDirectory, "*", SearchOption.AllDirectories)
                .ToDictionary(path => path, File.ReadAllBytes);
    }

    private static bool HasOldMember(byte[] json) =>
        Encoding.UTF8.GetString(json).Contains(OldMember, StringComparison.Ordinal);

    private static string GetVersionPath(TestNode node) =>
        Path.Combine(node.Settings.DataDirectory, DataDirectoryMigrator.VersionFile);

    private static string[] ListBackups(TestNode manager) =>
        Directory.GetFiles(manager.Settings.DataDirectory, $"*{ClusterArchive.Extension}", SearchOption.AllDirectories);

    private static async Task InstallAsync(TestNode node)
    {
        await node.StopAsync();
        node.IsOnTrial = false;
        await node.StartAsync();
    }

    private static async Task<StoredState> LoadStoreAsync(TestNode manager)
    {
        await using var backend = new SqliteBackend(manager.Settings.StorePath);
        return await backend.LoadAsync(Ct);
    }
}
