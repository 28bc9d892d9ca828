using Gantry.Backup.Archive;
using Gantry.Cli.Client;
using Gantry.Client.Routes;
using Gantry.Manager.Crypto;
using Gantry.Model.Api;
using Gantry.Model.Migrations;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing;

namespace Gantry.SimulatedTests.Frozen;

/// <summary>Tests that this build runs a cluster on what earlier builds have written.</summary>
[Trait(Needs.Name, Needs.Root)]
public sealed class FrozenClusterTests
{
    public static TheoryData<string> Builds => [.. FrozenData.Builds];

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [MemberData(nameof(Builds))]
    public async Task A_manager_and_its_worker_run_on_their_data_directories(string build)
    {
        var frozen = new FrozenData(build);
        await using var cluster = await FrozenCluster.CreateWithSqliteAsync(frozen);

        // Without a manager, the worker has only its own files.
        await cluster["two"].StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
        Assert.True(cluster["two"].Kernel.IsInMesh);
        await cluster["one"].StartAsync();

        await AssertWorksAsync(cluster, frozen);
        await cluster.AdvanceUntilAsync(() => cluster.RunningContainers("built_web").Count == 1);
        Assert.Equal(3, cluster["two"].GetBackends(ExampleCluster.Port).Count(backend => backend is not null));
    }

    [Theory]
    [MemberData(nameof(Builds))]
    public async Task Two_managers_run_on_their_etcd(string build)
    {
        var frozen = new FrozenData(build);
        await using var cluster = await FrozenCluster.CreateWithEtcdAsync(frozen);

        await cluster.StartNodesAsync();

        await AssertWorksAsync(cluster, frozen);
        var follower = cluster.Nodes.Single(node => node.State is null);
        await cluster.RunAsync($"cluster transfer-leader {follower}");
        Assert.Equal(DataFormat.Current.Version, follower.State!.DataVersion);
    }

    [Theory]
    [MemberData(nameof(Builds))]
    public async Task A_cluster_backup_is_restored_on_an_empty_machine(string build)
    {
        var frozen = new FrozenData(build);
        await using var cluster = await FrozenCluster.CreateEmptyAsync(frozen);

        await cluster["one"]
            .StartAsync(await frozen.ReadClusterBackupAsync(Ct), RecoveryKey.ReadFile(frozen.RecoveryKey));
        await cluster.RunAsync("cluster confirm-restore --force --yes");

        await AssertWorksAsync(cluster, frozen);
    }

    [Theory]
    [MemberData(nameof(Builds))]
    public async Task A_volume_is_restored_from_its_repository_and_from_its_archive(string build)
    {
        await Restic.SkipIfMissingAsync();
        var frozen = new FrozenData(build);
        await using var cluster = await FrozenCluster.CreateWithSqliteAsync(frozen);
        await cluster.StartNodesAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));

        await cluster.RunAsync("backup restore shop_db --yes");
        var database = await WaitForDatabaseAsync();
        Assert.Equal(ExampleCluster.Order, database.ReadFile("/data/order"));

        database.WriteFile("/data/order", "one pear");
        await cluster.RunAsync($"volume restore shop_data {frozen.VolumeArchive} --force --yes");
        Assert.Equal(ExampleCluster.Order, (await WaitForDatabaseAsync()).ReadFile("/data/order"));

        async Task<TestContainer> WaitForDatabaseAsync()
        {
            await cluster.AdvanceUntilAsync(() => cluster.RunningContainers("shop_db").Count == 1);
            return cluster.RunningContainers("shop_db")[0];
        }
    }

    private static async Task AssertWorksAsync(TestCluster cluster, FrozenData frozen)
    {
        await cluster.AdvanceUntilAsync(() => cluster.RunningContainers("shop_web").Count == 2);
        foreach (var web in cluster.RunningContainers("shop_web"))
        {
            Assert.Equal("live", web.GetVariable("MODE"));
            Assert.Equal(ExampleCluster.Secret, web.ReadFile("/run/secrets/password"));
            Assert.Equal(ExampleCluster.Page, web.ReadFile("/site/index.html"));
        }

        await cluster.CallAsync(LoginApi.LogIn.Bind(new LoginRequest("ana", ExampleCluster.Password)));
        await cluster.RunAsync("audit verify");

        // It decrypts every encrypted value.
        await cluster.RunAsync("secret rotate-key");
        await AssertContextWorksAsync(cluster, frozen);
        Assert.Equal(
            DataFormat.Current.Version,
            cluster.Nodes.Single(node => node.State is not null).State!.DataVersion
        );
    }

    // The command line cannot reach a simulated address, so its token goes to the manager's socket.
    private static async Task AssertContextWorksAsync(TestCluster cluster, FrozenData frozen)
    {
        var contexts = new CliContextFile(frozen.ContextFile).Load();
        var context = contexts.Find(contexts.Current!)!;
        var manager = cluster["one"].Settings;
        Assert.Equal([manager.ManagerAddress], context.Addresses);
        Assert.Equal(
            EncryptionKeyStore.FromDataDirectory(manager.DataDirectory).Read("ca.pem")!.Trim(),
            context.CertificateAuthority!.Trim()
        );

        cluster.Client["GANTRY_TOKEN"] = context.Token!;
        await cluster.RunAsync("service scale shop_web=3");
        cluster.Client["GANTRY_TOKEN"] = "";

        Assert.Equal(3, cluster.RunningContainers("shop_web").Count);
        Assert.Contains("ana scaled", (await cluster.RunAsync("events --since 5m")).Out, StringComparison.Ordinal);
    }
}
