using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.Model.Conditions;
using Gantry.SimulatedTests.Simulation;
using Gantry.Store;
using Gantry.Store.Sqlite;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.SimulatedTests.Data;

/// <summary>Services that write to a folder of their node.</summary>
public sealed class HostFolderTests
{
    private const string LeftBehind = "folder_left_behind shop_up TaskMoved";
    private const string Unprotected = "folder_unprotected shop_up NotDeclared";

    private static readonly TimeSpan Failover = TimeSpan.FromSeconds(30);

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("/srv/uploads:/d", true)]
    [InlineData("/etc/letsencrypt:/d", true)]
    [InlineData("/mnt/nas2:/d", true)]
    [InlineData("/mnt/nas/disk/uploads:/d", true)]
    [InlineData("/mnt/nas/uploads:/d", false)]
    [InlineData("/srv/link:/d", false)]
    [InlineData("/srv/app.conf:/d", false)]
    [InlineData("/srv/uploads:/d:ro", false)]
    [InlineData("/var/log/shop:/d", false)]
    public async Task Only_a_writable_folder_on_a_local_disk_makes_a_replica_wait_for_its_node(string mount, bool waits)
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        foreach (var node in cluster.Nodes)
        {
            Directory.CreateDirectory(node.GetPath("/srv/uploads"));
            Directory.CreateDirectory(node.GetPath("/mnt/nas/uploads"));
            File.CreateSymbolicLink(node.GetPath("/srv/link"), "../mnt/nas/uploads");
            await File.WriteAllTextAsync(node.GetPath("/srv/app.conf"), "", Ct);
            await File.WriteAllTextAsync(
                node.GetPath("/proc/self/mountinfo"),
                """
                1 0 8:1 / / rw - ext4 /dev/sda1 rw
                2 1 0:2 / /mnt/nas rw - autofs systemd-1 rw
                3 2 0:3 / /mnt/nas rw shared:1 - nfs4 nas:/export rw
                4 3 8:2 / /mnt/nas/disk rw - xfs /dev/sda2 rw
                """,
                Ct
            );
        }

        await cluster.DeployAsync("shop", Compose(mount));
        var home = await LoseNodeAsync(cluster);
        Assert.Equal(waits, cluster.RunningContainers() is []);

        await home.StartAsync();
        await cluster.AdvanceAsync(Failover);
        Assert.Equal(waits, GetNode(cluster) == home);
        Assert.Empty(await cluster.ListConditionsAsync());
    }

    [Fact]
    public async Task New_tasks_commands_and_a_stack_that_is_deployed_again_get_the_same_folder()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        await cluster.DeployAsync("shop", Compose());
        var home = GetNode(cluster);
        await cluster.RunAsync($"service create --name load --replicas 3 --constraint node.name=={home} sim:runs");

        await ReplaceTaskAsync(cluster);
        await cluster.RunAsync("stack rm shop --yes");
        await cluster.DeployAsync("shop", Compose());
        await cluster.RunAsync("run --detach shop_up ls");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));

        var started = cluster.History.Where(container =>
            container.IsRunning && container.Service.StartsWith("shop_", StringComparison.Ordinal)
        );
        Assert.Equal([home, home, home, home], started.Select(container => container.Node));
    }

    [Theory]
    [InlineData("resize", "/srv/uploads:/d")]
    [InlineData("resize", "/srv/uploads/thumbs:/d")]
    [InlineData("backup", "/srv:/d:ro")]
    [InlineData("web", "/srv/uploads:/d:ro")]
    public async Task Services_that_see_the_same_files_run_on_the_same_node(string name, string mount)
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        await cluster.DeployAsync(
            "shop",
            $$"""
            services:
              up: {image: 'sim:runs', volumes: ['/srv/uploads:/d']}
              {{name}}: {image: 'sim:runs', volumes: ['{{mount}}']}
            """
        );
        var first = cluster.RunningContainers($"shop_{name}").Single();
        Assert.Equal(GetNode(cluster), first.Node);

        await first.Node.Engine.Containers.RemoveAsync(first.Id, force: true, volumes: false, Ct);
        await cluster.AdvanceAsync(Failover);

        Assert.Equal(GetNode(cluster), cluster.RunningContainers($"shop_{name}").Single().Node);
    }

    [Fact]
    public async Task Replicas_that_a_scale_adds_get_the_same_folder()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        await cluster.DeployAsync("shop", Compose());
        var home = GetNode(cluster);

        await cluster.RunAsync("service scale shop_up=3");

        Assert.Equal([home, home, home], cluster.RunningContainers().Select(container => container.Node));
    }

    [Fact]
    public async Task A_volume_does_not_move_away_from_the_folder_of_its_service()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        await cluster.DeployAsync(
            "shop",
            "services: {up: {image: 'sim:runs', volumes: ['/srv/uploads:/d', 'db:/db']}}\nvolumes: {db: {}}"
        );
        var other = cluster.Nodes.Single(node => node != GetNode(cluster));

        var refused = await cluster.RunAsync($"volume move shop_db --to {other}", ExitCode.Error);

        Assert.Contains("/srv/uploads", refused.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_folder_of_a_sidecar_keeps_its_service_too()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        await cluster.DeployAsync(
            "shop",
            Compose("/dev/net/tun:/d")
                + "\n  side: {image: 'sim:runs', network_mode: 'service:up', volumes: ['/srv/downloads:/d']}"
        );

        await LoseNodeAsync(cluster);

        Assert.Empty(cluster.RunningContainers());
    }

    [Fact]
    public async Task Plan_explain_and_drain_name_the_folder_and_sharing_it_restarts_nothing()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        await cluster.DeployAsync("shop", Compose());
        var (home, before) = (GetNode(cluster), cluster.ListContainerIds());

        string[] texts =
        [
            (await cluster.DeployAsync("shop", Compose(), "--plan")).Out,
            string.Join(' ', (await cluster.GetAsync<Explanation>("explain shop_up")).Facts),
            (await cluster.RunAsync($"node drain {home}", ExitCode.Error)).Error,
        ];
        Assert.All(texts, text =>
            Assert.Matches($"/srv/uploads on node {home}, and runs only there.*shared_folders", text)
        );

        await cluster.DeployAsync("shop", Compose(shared: "/srv/uploads/"));
        Assert.Equal(before, cluster.ListContainerIds());
        await LoseNodeAsync(cluster);
        Assert.NotEqual(home, GetNode(cluster));
        Assert.DoesNotContain(LeftBehind, await cluster.ListConditionsAsync());
    }

    [Fact]
    public async Task A_shared_folder_that_is_not_mounted_is_refused()
    {
        await using var cluster = await TestCluster.StartAsync();
        cluster.WriteFile("compose.yaml", Compose(shared: "/d"));

        Assert.Matches("error.*shared_folders", (await cluster.TryRunAsync("deploy shop --yes")).Error);
        Assert.Empty(cluster.RunningContainers());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_constraint_that_names_another_node_moves_the_service_for_good(bool isRemoved)
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        await cluster.DeployAsync("shop", Compose());
        var home = await LoseNodeAsync(cluster);
        var other = cluster.Nodes.Last(node => node != home);
        if (isRemoved)
            await cluster.RunAsync($"node rm {home} --force");
        await cluster.AdvanceAsync(Failover);
        Assert.Empty(cluster.RunningContainers());

        await cluster.DeployAsync("shop", Compose(constraint: $"node.name == {other}"));
        await cluster.DeployAsync("shop", Compose());
        await ReplaceTaskAsync(cluster);

        Assert.Equal(other, GetNode(cluster));
        Assert.DoesNotContain(LeftBehind, await cluster.ListConditionsAsync());
    }

    [Fact]
    public async Task Each_replica_waits_for_the_node_of_its_folder_also_after_the_stack_was_removed()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        await cluster.DeployAsync("shop", Compose(replicas: 2));
        await cluster.RunAsync("stack rm shop --yes");
        await cluster.RunAsync("node cordon two");
        await cluster.DeployAsync("shop", Compose(replicas: 2), "--detach");
        await cluster.AdvanceAsync(Failover);
        Assert.Equal(["three"], ListNodes(cluster));
        await cluster.RunAsync("node uncordon two");
        await cluster.AdvanceAsync(Failover);
        await cluster.RunAsync("service restart shop_up");

        cluster["two"].PowerOff();
        await cluster.AdvanceAsync(Failover);
        Assert.Equal(["three"], ListNodes(cluster));

        await cluster["two"].StartAsync();
        await cluster.AdvanceAsync(Failover);
        Assert.Equal(["three", "two"], ListNodes(cluster));
        Assert.Empty(await cluster.ListConditionsAsync());
    }

    [Fact]
    public async Task A_replica_leaves_its_folder_only_by_the_constraint_that_a_refused_drain_names()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        await cluster.DeployAsync("shop", Compose(replicas: 2));

        var refused = await cluster.RunAsync("node drain two", ExitCode.Error);
        await cluster.DeployAsync("shop", Compose(replicas: 2, constraint: "node.name!=two"));
        await cluster.RunAsync("node drain two");

        Assert.Matches("/srv/uploads on node two.*node.name!=two", refused.Error);
        Assert.Equal(2, ListNodes(cluster).Count);
    }

    [Theory]
    [InlineData("local_folders", 1)]
    [InlineData("shared_folders", 2)]
    public async Task Replicas_of_an_earlier_version_have_a_condition_until_their_file_decides(string key, int running)
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        await cluster.DeployAsync("shop", Compose(replicas: 2));
        await ChangeStoreAsync(cluster, UnpinReplicas);
        var before = cluster.ListContainerIds();
        await cluster.DeployAsync("shop", Compose(replicas: 2));
        Assert.Equal([Unprotected], await cluster.ListConditionsAsync());

        var decided = Compose(replicas: 2, shared: "/srv/uploads")
            .Replace("shared_folders", key, StringComparison.Ordinal);
        await cluster.DeployAsync("shop", decided);

        Assert.Empty(await cluster.ListConditionsAsync());
        Assert.Equal(before, cluster.ListContainerIds());
        cluster["two"].PowerOff();
        await cluster.AdvanceAsync(Failover);
        Assert.Equal(running, ListNodes(cluster).Count);
    }

    [Fact]
    public async Task A_replica_of_an_earlier_version_moves_with_an_alert_and_returns_with_a_restart()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        await using var alerts = await AlertReceiver.StartAsync(cluster);
        await cluster.DeployAsync("shop", Compose(replicas: 2));
        await ChangeStoreAsync(cluster, UnpinReplicas);

        cluster["two"].PowerOff();
        await cluster.AdvanceAsync(Failover);
        await cluster["two"].StartAsync();
        await cluster.AdvanceAsync(Failover);

        Assert.Equal(["three", "three"], cluster.RunningContainers().Select(container => container.Node.Name));
        var condition = Assert.Single(await cluster.ListAsync<Condition>("conditions"), found =>
            found.Type == ConditionType.FolderLeftBehind
        );
        Assert.Contains("/srv/uploads on node two", condition.Message, StringComparison.Ordinal);
        Assert.Contains("folder_left_behind shop_up", alerts.Keys);

        await cluster.RunAsync("service restart shop_up");
        Assert.Equal([Unprotected], await cluster.ListConditionsAsync());
    }

    [Fact]
    public async Task A_service_of_an_earlier_version_moves_only_when_its_node_is_lost()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        await cluster.DeployAsync("shop", Compose());
        var (home, before) = (GetNode(cluster), cluster.ListContainerIds());
        await ForgetFoldersAsync(cluster);
        await cluster.DeployAsync("shop", Compose());
        Assert.Equal(before, cluster.ListContainerIds());

        await cluster.RunAsync("service restart shop_up");
        await ReplaceTaskAsync(cluster);
        Assert.Equal(home, await LoseNodeAsync(cluster));
        Assert.NotEqual(home, GetNode(cluster));
        Assert.Contains(LeftBehind, await cluster.ListConditionsAsync());

        await home.StartAsync();
        await cluster.DeployAsync("shop", Compose(constraint: $"node.name == {home}"));
        await cluster.AdvanceAsync(Failover);
        Assert.Equal(home, GetNode(cluster));
        Assert.Empty(await cluster.ListConditionsAsync());
    }

    private static string Compose(
        string mount = "/srv/uploads:/d",
        int replicas = 1,
        string shared = "",
        string constraint = "node.role == worker"
    ) =>
        $$"""
            services:
              up:
                image: sim:runs
                volumes: ['{{mount}}']
                deploy: { replicas: {{replicas}}, placement: {constraints: [{{constraint}}]} }
                x-gantry: {shared_folders: [{{shared}}]}
            """;

    private static TestNode GetNode(TestCluster cluster) => Assert.Single(cluster.RunningContainers("shop_up")).Node;

    private static List<string> ListNodes(TestCluster cluster) =>
        [
            .. cluster
                .RunningContainers("shop_up")
                .Select(container => container.Node.Name)
                .Order(StringComparer.Ordinal),
        ];

    private static void UnpinReplicas(Transaction tx) =>
        tx.Put(tx.State.Services.Single() with { PinsReplicas = false });

    private static async Task<TestNode> LoseNodeAsync(TestCluster cluster)
    {
        var node = GetNode(cluster);
        node.PowerOff();
        await cluster.AdvanceAsync(Failover);
        return node;
    }

    private static async Task ReplaceTaskAsync(TestCluster cluster)
    {
        var container = cluster.RunningContainers("shop_up").Single();
        await container.Node.Engine.Containers.RemoveAsync(container.Id, force: true, volumes: false, Ct);
        await cluster.AdvanceAsync(Failover);
    }

    /// <summary>Restarts Gantry on all nodes, with the records that a version without host folders has stored.</summary>
    private static Task ForgetFoldersAsync(TestCluster cluster) => ChangeStoreAsync(cluster, tx =>
        {
            tx.Put(tx.State.Services.Single() with { HostFolders = null, PinningPaths = null, PinsReplicas = false });
            var task = tx.State.Tasks.Single();
            tx.Put(task with { Observed = task.Observed with { LocalFolders = null } });
        });

    private static async Task ChangeStoreAsync(TestCluster cluster, Action<Transaction> change)
    {
        foreach (var node in cluster.Nodes)
            await node.StopAsync();
        var backend = new SqliteBackend(Path.Combine(cluster["one"].Settings.DataDirectory, "state.db"));
        await using (
            var store = await StateStore.OpenAsync(backend, cluster["one"].Clock, NullLogger<StateStore>.Instance, Ct)
        )
            await store.UpdateAsync(change, Ct);

        foreach (var node in cluster.Nodes)
            await node.StartAsync();
        await cluster.AdvanceAsync(Failover);
    }
}
