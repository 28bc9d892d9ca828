using Gantry.Backup.Archive;
using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing;
using Gantry.Testing.Engine;

namespace Gantry.SimulatedTests.Backups;

/// <summary>The manager's part of <c>cluster init --restore</c>. A copy of the folder of backups stands for the bucket.</summary>
public sealed class DataRecoveryTests
{
    private const string Compose = """
        services:
          db: {image: 'redis:7', volumes: ['/srv/db:/data']}
          web: {image: 'sim:runs', volumes: ['uploads:/uploads']}
          cache: {image: 'sim:runs', volumes: ['cache:/cache'], x-gantry: {backup: {schedule: 'off'}}}
        volumes: {uploads: {}, cache: {}}
        """;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(-1)]
    [InlineData(0)]
    [InlineData(400)]
    [InlineData(1200)]
    public async Task No_service_starts_before_its_data_is_back_whenever_the_manager_is_killed(
        int killedAfterMilliseconds
    )
    {
        await using var cluster = await StartAsync();
        var server = await LoseServerAsync(cluster);
        List<string> seen = [];
        cluster.StartedOrEnded += _ => seen.Add(Read(server));

        await cluster.RunAsync("cluster confirm-restore --yes");
        if (killedAfterMilliseconds >= 0)
        {
            await cluster.AdvanceAsync(TimeSpan.FromMilliseconds(killedAfterMilliseconds));
            server.Kill();
            await server.StartAsync();
        }

        await cluster.AdvanceUntilAsync(() => cluster.RunningContainers().Count == 3);
        Assert.All(seen, data => Assert.Equal("rows logo", data));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
        Assert.Empty(await cluster.ListConditionsAsync());
    }

    [Fact]
    public async Task A_folder_that_has_files_is_not_replaced()
    {
        await using var cluster = await StartAsync();
        var server = await LoseServerAsync(cluster);
        Directory.CreateDirectory(server.GetPath("/srv/db"));
        await File.WriteAllTextAsync(server.GetPath("/srv/db/dump.rdb"), "newer", Ct);

        await cluster.RunAsync("cluster confirm-restore --yes");
        await cluster.AdvanceUntilAsync(() => cluster.RunningContainers().Count == 3);

        Assert.Equal("newer logo", Read(server));
    }

    [Fact]
    public async Task A_stopped_stack_gets_its_data_and_stays_stopped()
    {
        await using var cluster = await StartAsync();
        await cluster.RunAsync("stack stop shop");
        var server = await LoseServerAsync(cluster);

        // An empty folder is filled in place.
        Directory.CreateDirectory(server.GetPath("/srv/db"));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(60));

        Assert.Equal("rows logo", Read(server));
        Assert.Empty(cluster.RunningContainers());
        Assert.Empty(await cluster.ListConditionsAsync());
    }

    [Fact]
    public async Task A_stack_without_a_backup_waits_until_its_data_is_given_up()
    {
        await using var cluster = await StartAsync();
        await cluster.DeployAsync(
            "blog",
            "services: {web: {image: 'sim:runs', volumes: ['posts:/posts']}}\nvolumes: {posts: {}}"
        );
        await LoseServerAsync(cluster);

        await cluster.RunAsync("cluster confirm-restore --yes");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(60));

        Assert.Equal(3, cluster.RunningContainers().Count);
        var status = await cluster.GetAsync<StatusReport>("status blog");
        Assert.Contains(status.Conditions, condition =>
            condition.Fix == "To start without that data: gantry volume reset blog_posts"
        );
        Assert.Contains(
            "waits for its data",
            (await cluster.RunAsync("deploy blog --yes", ExitCode.Error)).Error,
            StringComparison.Ordinal
        );
        await cluster.RunAsync("volume reset blog_posts --yes");
        await cluster.AdvanceUntilAsync(() => cluster.RunningContainers("blog_web").Count == 1);
    }

    [Fact]
    public async Task The_data_of_a_lost_worker_comes_back_on_the_node_that_is_left()
    {
        await using var cluster = await StartAsync(nodes: 2);
        var server = await LoseServerAsync(cluster);

        await cluster.RunAsync("cluster confirm-restore --force --yes");
        await cluster.RunAsync("node uncordon one");
        await cluster.AdvanceUntilAsync(() => cluster.RunningContainers().Count == 3);

        Assert.Equal("rows logo", Read(server));
    }

    [Fact]
    public async Task A_machine_that_still_has_the_cluster_keeps_its_newer_state()
    {
        await using var cluster = await StartAsync();
        var backup = await cluster.BackUpAsync();
        await cluster.DeployAsync("blog", "services: {web: {image: 'sim:runs'}}");
        await cluster["one"].StopAsync();

        await cluster["one"].StartAsync(backup, recoversData: true);

        Assert.Equal(["blog", "shop"], (await cluster.ListAsync<StackItem>("stack ls")).Select(stack => stack.Name));
    }

    private static string Read(TestNode node) =>
        string.Join(
            ' ',
            ((string[])[node.GetPath("/srv/db/dump.rdb"), node.GetVolumePath("shop_uploads", "logo")])
                .Where(File.Exists)
                .Select(File.ReadAllText)
        );

    private static async Task<TestCluster> StartAsync(int nodes = 1)
    {
        await Restic.SkipIfMissingAsync();
        var cluster = await TestCluster.StartAsync(nodes);
        var home = cluster.Nodes[^1];
        cluster.AddImage("redis:7", _ => new SimulatedImage());
        if (nodes > 1)
            await cluster.RunAsync("node cordon one");
        Directory.CreateDirectory(home.GetPath("/srv/db"));
        await cluster.DeployAsync("shop", Compose);
        await File.WriteAllTextAsync(home.GetPath("/srv/db/dump.rdb"), "rows", Ct);
        await File.WriteAllTextAsync(home.GetVolumePath("shop_uploads", "logo"), "logo", Ct);
        await DefaultBackupTests.PassNightAsync(cluster);
        return cluster;
    }

    /// <returns>The new server, whose restore waits for its confirmation.</returns>
    private static async Task<TestNode> LoseServerAsync(TestCluster cluster)
    {
        var (backup, key) = (
            await cluster.BackUpAsync(),
            RecoveryKey.TryParse((await cluster.RunAsync("backup key")).Out)
        );
        foreach (var node in cluster.Nodes)
            node.PowerOff();
        var server = cluster.AddMachine();
        cluster.AddImage("redis:7", _ => new SimulatedImage());
        Directory.CreateDirectory(server.Settings.DataDirectory);
        new FolderSnapshot($"{cluster["one"].Settings.DataDirectory}/backups").WriteTo(
            $"{server.Settings.DataDirectory}/backups"
        );
        await server.StartAsync(backup, key, recoversData: true);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(2));
        return server;
    }
}
