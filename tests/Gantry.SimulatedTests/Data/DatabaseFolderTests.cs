using Gantry.Cli.Output;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing.Engine;

namespace Gantry.SimulatedTests.Data;

/// <summary>Two servers never run on one database, whatever order the file asks for.</summary>
public sealed class DatabaseFolderTests
{
    private const string StartFirst = "deploy: {update_config: {order: start-first}}";
    private const string Notice = "stop before the new ones start";

    [Theory]
    [InlineData("postgres", "volumes: ['/srv/db:/var/lib/postgresql/data']")]
    [InlineData("postgres", "volumes: ['/tmp/db:/var/lib/postgresql/data/']")]
    [InlineData("app", "volumes: ['/srv/db:/var/lib']")]
    [InlineData("app", "volumes: ['/srv/db:/pg'], environment: {PGDATA: /pg/16}")]
    [InlineData("mongo", "volumes: ['/srv/db:/data']")]
    [InlineData("redis", "volumes: ['/srv/db:/data']")]
    [InlineData("mariadb", "volumes: ['/srv/db:/db'], command: [--datadir=/db]")]
    [InlineData("app", "volumes: ['/srv/db:/db'], command: [redis-server, --dir, /db]")]
    [InlineData("postgres", "volumes: ['bound:/var/lib/postgresql/data']")]
    [InlineData("postgres", "volumes: ['./db:/var/lib/postgresql/data']")]
    public async Task A_database_stops_first_in_a_release_a_restart_and_a_rollback(string image, string settings)
    {
        await using var cluster = await StartClusterAsync(image);
        Directory.CreateDirectory(cluster["one"].GetPath("/srv/db"));
        await cluster.DeployAsync("shop", Compose($"{image}:1", $"{settings}, {StartFirst}"));
        var getMostAtOnce = CountContainers(cluster);

        var plan = await cluster.DeployAsync("shop", Compose($"{image}:2", $"{settings}, {StartFirst}"), "--dry-run");
        await cluster.DeployAsync("shop", Compose($"{image}:2", $"{settings}, {StartFirst}"));
        await cluster.RunAsync("service restart shop_db");
        await cluster.RunAsync("service rollback shop_db");

        Assert.Contains(Notice, plan.Out + plan.Error, StringComparison.Ordinal);
        Assert.Equal(1, getMostAtOnce());
    }

    [Theory]
    [InlineData(StartFirst)]
    [InlineData($"{StartFirst}, x-gantry: {{release: {{strategy: blue-green}}}}")]
    public async Task A_database_that_only_its_files_show_stops_first_also_when_the_release_fails(string order)
    {
        var settings = $"volumes: ['/srv/db:/app/state'], {order}";
        await using var cluster = await StartClusterAsync("app");
        await cluster.DeployAsync("shop", Compose("app:1", settings));
        var folder = Directory.CreateDirectory(cluster.Nodes[0].GetPath("/srv/db/postgres"));
        await File.WriteAllTextAsync(
            Path.Join(folder.FullName, "PG_VERSION"),
            "15",
            TestContext.Current.CancellationToken
        );
        var getMostAtOnce = CountContainers(cluster);

        await cluster.DeployAsync("shop", Compose("app:2", settings));
        await cluster.RunAsync("service restart shop_db");
        await cluster.DeployAsync(
            "shop",
            Compose("sim:exit-3-after-1s", settings),
            exitCode: ExitCode.DeploymentFailed
        );
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        Assert.Equal(1, getMostAtOnce());
        Assert.Single(cluster.RunningContainers());
    }

    [Theory]
    [InlineData("/srv/db", "/srv/db/pg", "/srv/db/pg")]
    [InlineData("/srv/db/pg", "/srv", "/srv/db/pg")]
    [InlineData("/srv/db", "/srv/db", "/srv/db/var/lib/postgresql/15/main")]
    [InlineData("/tmp/db", "/tmp/db", "/tmp/db/pg")]
    public async Task The_files_of_a_database_are_found_at_any_level_and_under_a_new_mount(
        string before,
        string after,
        string data
    )
    {
        await using var cluster = await StartClusterAsync("app");
        await cluster.DeployAsync("shop", Compose("app:1", $"volumes: ['{before}:/store'], {StartFirst}"));
        foreach (var number in Enumerable.Range(0, 30))
            Directory.CreateDirectory(cluster.Nodes[0].GetPath($"{after}/{number}"));
        var folder = Directory.CreateDirectory(cluster.Nodes[0].GetPath(data));
        await File.WriteAllTextAsync(
            Path.Join(folder.FullName, "PG_VERSION"),
            "15",
            TestContext.Current.CancellationToken
        );
        var getMostAtOnce = CountContainers(cluster);

        await cluster.DeployAsync("shop", Compose("app:2", $"volumes: ['{after}:/store'], {StartFirst}"));

        Assert.Equal(1, getMostAtOnce());
    }

    [Fact]
    public async Task A_database_in_a_shared_folder_stops_before_it_starts_on_another_node()
    {
        const string Settings =
            $"volumes: ['/mnt/nas/db:/var/lib/postgresql/data'], x-gantry: {{shared_folders: [/mnt/nas/db]}}, {StartFirst}";
        await using var cluster = await StartClusterAsync("postgres", nodes: 2);
        await cluster.DeployAsync("shop", Compose("postgres:1", Settings));
        var home = cluster.RunningContainers()[0].Node;
        var getMostAtOnce = CountContainers(cluster);

        await cluster.RunAsync($"node drain {home.Name}");
        await cluster.AdvanceUntilAsync(() => cluster.RunningContainers() is [var only] && only.Node != home);

        Assert.Equal(1, getMostAtOnce());
    }

    [Theory]
    [InlineData("app", "/srv/uploads:/data")]
    [InlineData("app", "/srv/db:/var/lib/postgresql/data:ro")]
    [InlineData("redis", "/srv/logs:/var/log/redis")]
    public async Task A_folder_without_a_database_still_starts_first(string image, string mount)
    {
        var settings = $"volumes: ['{mount}'], {StartFirst}";
        await using var cluster = await StartClusterAsync(image);
        await cluster.DeployAsync("shop", Compose($"{image}:1", settings));
        var getMostAtOnce = CountContainers(cluster);

        var result = await cluster.DeployAsync("shop", Compose($"{image}:2", settings));

        Assert.DoesNotContain(Notice, result.Out + result.Error, StringComparison.Ordinal);
        Assert.Equal(2, getMostAtOnce());
    }

    private static async Task<TestCluster> StartClusterAsync(string image, int nodes = 1)
    {
        var cluster = await TestCluster.StartAsync(nodes);
        foreach (var tag in (int[])[1, 2])
            cluster.AddImage($"{image}:{tag}", _ => new SimulatedImage { StopsAfter = TimeSpan.FromSeconds(2) });
        return cluster;
    }

    private static Func<int> CountContainers(TestCluster cluster)
    {
        var most = 0;
        cluster.Stepped += () => most = Math.Max(most, cluster.RunningContainers().Count);
        return () => most;
    }

    private static string Compose(string image, string settings) =>
        $$$"""
            services:
              db: {image: '{{{image}}}', {{{settings}}} }
            volumes:
              bound: {driver_opts: {type: none, o: bind, device: /srv/db}}
            """;
}
