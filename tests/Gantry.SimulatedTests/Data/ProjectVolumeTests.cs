using Gantry.Cli.Output;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing;
using Gantry.Worker.Volumes;

namespace Gantry.SimulatedTests.Data;

/// <summary>Writable relative mounts of a project without git.</summary>
[Trait(Needs.Name, Needs.Root)]
public sealed class ProjectVolumeTests
{
    private const string Folder = "./data:/data";
    private const string SingleFile = "./data/rows:/data/rows";
    private const string AsConfig = "--config-files data/rows";
    private const string Rows = "/data/rows";

    [Theory]
    [InlineData(Folder)]
    [InlineData(SingleFile)]
    public async Task An_edit_arrives_once_its_path_is_declared_configuration_also_after_a_move(string mount)
    {
        await using var cluster = await StartAsync(Compose(mount), nodes: 2);
        await MoveAsync(cluster);
        cluster.WriteFile("data/rows", "v2");
        await cluster.DeployAsync("shop", Compose(mount), exitCode: ExitCode.Error);
        await cluster.DeployAsync("shop", Compose(mount), AsConfig);
        Assert.Equal("v2", GetDatabase(cluster).ReadFile(Rows));

        GetDatabase(cluster).WriteFile(Rows, "db");
        await MoveAsync(cluster);
        cluster.WriteFile("data/rows", "v3");
        var plan = await cluster.RunAsync("plan shop", ExitCode.Error);
        await cluster.DeployAsync("shop", Compose(mount, "sim:v2"), "--data-files data/rows");

        Assert.Contains("--replace-files ./data/rows", plan.Error, StringComparison.Ordinal);
        Assert.Equal("db", GetDatabase(cluster).ReadFile(Rows));
    }

    [Theory]
    [InlineData(Folder)]
    [InlineData(SingleFile)]
    public async Task Data_survives_a_rollback_an_added_ro_a_missing_source_and_the_removal_of_the_stack(string mount)
    {
        await using var cluster = await StartAsync(Compose(mount));
        await cluster.DeployAsync("shop", Compose(mount, "sim:v2"));
        GetDatabase(cluster).WriteFile(Rows, "orders");
        cluster.Stepped += () =>
            Assert.All(cluster.RunningContainers(), db => Assert.Equal("orders", db.ReadFile(Rows)));

        await cluster.RunAsync("stack rollback shop");
        await cluster.DeployAsync("shop", Compose($"{mount}:ro"));
        Directory.Delete(cluster.GetClientPath("data"), recursive: true);
        await cluster.DeployAsync("shop", Compose(mount));
        await cluster.RunAsync("stack rm shop --yes");
        await cluster.DeployAsync("shop", Compose(mount));

        Assert.Single(cluster.RunningContainers());
    }

    [Fact]
    public async Task Replaced_data_is_kept_and_a_rollback_returns_to_it()
    {
        await using var cluster = await StartAsync(Compose(Folder));
        GetDatabase(cluster).WriteFile(Rows, "orders");

        await cluster.DeployAsync("shop", Compose(Folder), "--replace-files data");
        await cluster.RunAsync("plan shop --detailed-exitcode");
        Assert.Equal("v1", GetDatabase(cluster).ReadFile(Rows));

        await cluster.RunAsync("service rollback shop_db", ExitCode.Error);
        await cluster.RunAsync("stack rollback shop");
        await cluster.DeployAsync("shop", Compose(Folder, "sim:v2"));
        Assert.Equal("orders", GetDatabase(cluster).ReadFile(Rows));

        await cluster.RunAsync("stack rm shop --yes");
        await cluster.DeployAsync("shop", Compose(Folder), exitCode: ExitCode.Error);
        await cluster.RunAsync("volume rm shop_project-files-2.data --yes");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
        await cluster.DeployAsync("shop", Compose(Folder));
        Assert.Equal("orders", GetDatabase(cluster).ReadFile(Rows));
    }

    [Fact]
    public async Task Restored_data_stays_even_if_no_container_had_changed_it()
    {
        await using var cluster = await StartAsync(Compose(Folder));
        var arguments = $"shop_project-files.data {cluster.GetClientPath("backup.tar")}";
        await cluster.RunAsync($"volume backup {arguments} --pause");
        cluster.WriteFile("data/rows", "v2");
        await cluster.DeployAsync("shop", Compose(Folder), AsConfig);
        await cluster.DeployAsync("shop", Compose(Folder), "--data-files data/rows");

        await cluster.RunAsync("stack stop shop");
        await cluster.RunAsync($"volume restore {arguments} --yes");
        await cluster.RunAsync("stack start shop");

        Assert.Equal("v1", GetDatabase(cluster).ReadFile(Rows));
    }

    [Theory]
    [InlineData("./renamed:/data", "would start without its data")]
    [InlineData(".:/project", "a path in it has its data")]
    public async Task A_deploy_that_would_separate_a_service_from_its_data_is_refused(string mount, string reason)
    {
        await using var cluster = await StartAsync(Compose(Folder));
        GetDatabase(cluster).WriteFile(Rows, "orders");

        var refused = await cluster.DeployAsync("shop", Compose(mount), exitCode: ExitCode.Error);

        Assert.Contains(reason, refused.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_folder_keeps_its_data_when_the_compose_file_moves_to_another_level()
    {
        const string Moved = "deploy shop --yes -f deploy/compose.yaml --project-root .";
        await using var cluster = await StartAsync(Compose(Folder));
        GetDatabase(cluster).WriteFile(Rows, "orders");
        cluster.Stepped += () =>
            Assert.All(cluster.RunningContainers(), db => Assert.Equal("orders", db.ReadFile(Rows)));
        cluster.WriteFile("deploy/compose.yaml", Compose("../data:/data"));

        await cluster.RunAsync(Moved);
        await cluster.RunAsync("stack rm shop --yes");
        await cluster.RunAsync(Moved);
        cluster.WriteFile("deploy/compose.yaml", Compose("../data:/data', './data:/other"));
        await cluster.RunAsync(Moved);

        Assert.Empty(Directory.GetFiles(GetDatabase(cluster).Resolve("/other")));
    }

    [Theory]
    [InlineData("--replace-files data", "v1")]
    [InlineData("", "orders")]
    public async Task A_new_stack_mounts_at_a_read_only_path_what_the_removed_one_had(string options, string expected)
    {
        await using var cluster = await StartAsync(Compose(Folder));
        GetDatabase(cluster).WriteFile(Rows, "orders");
        await cluster.DeployAsync("shop", Compose($"{Folder}:ro"), options);
        await cluster.RunAsync("stack rm shop --yes");

        await cluster.DeployAsync("shop", Compose($"{Folder}:ro"));

        Assert.Equal(expected, GetDatabase(cluster).ReadFile(Rows));
    }

    [Fact]
    public async Task Only_a_command_that_names_its_volume_deletes_the_data_of_a_folder()
    {
        const string Removal = "volume rm shop_project-files.data";
        await using var cluster = await StartAsync(Compose(Folder));
        GetDatabase(cluster).WriteFile(Rows, "orders");

        var plan = await cluster.RunAsync("stack rm shop --volumes --dry-run");
        var removed = await cluster.RunAsync("stack rm shop --volumes --yes");
        var pruned = await cluster.RunAsync("volume prune --yes");
        await cluster.DeployAsync("shop", Compose(Folder));

        Assert.Equal("orders", GetDatabase(cluster).ReadFile(Rows));
        Assert.DoesNotContain("is deleted", plan.Out, StringComparison.Ordinal);
        Assert.All([removed, pruned], result => Assert.Contains(Removal, result.Error, StringComparison.Ordinal));
        await cluster.RunAsync("stack rm shop --yes");
        await cluster.RunAsync($"{Removal} --yes");
    }

    [Fact]
    public async Task An_added_ro_gives_a_volume_up_only_if_its_node_says_that_it_has_no_data()
    {
        await using var cluster = await StartAsync(
            Compose(Folder, more: "deploy: {placement: {constraints: [node.name == two]}}"),
            nodes: 2
        );
        cluster["two"].Disconnect();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(15));

        var deploy = await cluster.DeployAsync("shop", Compose($"{Folder}:ro"), "--detach");
        Assert.Contains("it may have data", deploy.Error, StringComparison.Ordinal);

        cluster["two"].Reconnect();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        await cluster.DeployAsync("shop", Compose($"{Folder}:ro", more: "deploy: {replicas: 2}"));
        Assert.Equal(2, cluster.RunningContainers().DistinctBy(container => container.Node).Count());
    }

    [Theory]
    [InlineData("", ExitCode.Ok, "v2")]
    [InlineData("", ExitCode.DeploymentFailed, "v1")]
    [InlineData("x-gantry: {release: {pre_deploy: migrate}}", ExitCode.Ok, "v2")]
    public async Task Tasks_that_share_a_folder_change_to_new_files_together_and_never_while_they_run(
        string more,
        int exitCode,
        string expected
    )
    {
        const string Reader =
            "\n  web: {image: 'sim:runs', volumes: ['./data:/data:ro'], depends_on: [db], deploy: {replicas: 2}}";
        await using var cluster = await StartAsync(Compose(Folder) + Reader, nodes: 2);
        var seen = new Dictionary<string, string>();
        cluster.Stepped += () =>
        {
            foreach (var container in cluster.RunningContainers())
            {
                seen.TryAdd(container.Id, container.ReadFile(Rows));
                Assert.Equal(seen[container.Id], container.ReadFile(Rows));
                if (container.Service is not ("shop_db" or "shop_web"))
                    container.Exit(0);
                else if (exitCode != ExitCode.Ok && (container.Service, seen[container.Id]) is ("shop_db", "v2"))
                    container.Exit(1);
            }
        };
        cluster.WriteFile("data/rows", "v2");

        await cluster.DeployAsync("shop", Compose(Folder, more: more) + Reader, AsConfig, exitCode);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(15));

        Assert.Equal(
            [expected, expected, expected],
            cluster.RunningContainers().Select(container => container.ReadFile(Rows))
        );
    }

    [Fact]
    public async Task A_link_in_place_of_a_single_file_is_not_mounted()
    {
        await using var cluster = await StartAsync(Compose(SingleFile, "sim:stops-after-5s"));
        var file = GetDatabase(cluster).GetPath(ProjectVolume.FileName);
        await cluster.RunAsync("service restart shop_db --detach");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(2));

        File.Delete(file);
        File.CreateSymbolicLink(file, "elsewhere");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));

        Assert.Empty(cluster.RunningContainers());
    }

    [Fact]
    public async Task A_stack_that_mounts_a_folder_of_its_node_keeps_the_folder_and_the_node()
    {
        await using var cluster = await StartAsync(Compose("/srv/shop/data:/data"), nodes: 2);
        var before = GetDatabase(cluster);

        await cluster.DeployAsync("shop", Compose(Folder), "--max-mount-size 1");
        Assert.Equal(before.Id, GetDatabase(cluster).Id);

        await cluster.DeployAsync("shop", Compose(Folder, "sim:v2", "deploy: {replicas: 2}"));
        Assert.All(cluster.RunningContainers(), db =>
            Assert.Equal((before.Node, "/srv/shop/data"), (db.Node, db.Resolve("/data")))
        );

        await cluster.DeployAsync("shop", Compose(Folder), "--replace-files ./data");
        Assert.Equal("v1", GetDatabase(cluster).ReadFile(Rows));
    }

    [Fact]
    public async Task A_project_folder_on_a_node_is_adopted_once()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        cluster.WriteFile("data/rows", "large");

        await cluster.DeployAsync("shop", Compose(Folder), "--max-mount-size 1 --in-place two");

        Assert.Equal(
            ("two", cluster.GetClientPath("data")),
            (GetDatabase(cluster).Node.Name, GetDatabase(cluster).Resolve("/data"))
        );
        await cluster.RunAsync("plan shop --detailed-exitcode");

        await cluster.DeployAsync("shop", Compose("./renamed:/data"), exitCode: ExitCode.Error);
        await cluster.DeployAsync("shop", Compose("/tmp:/tmp"));
        await cluster.DeployAsync("shop", Compose(Folder));
        Assert.Equal(
            ("two", cluster.GetClientPath("data")),
            (GetDatabase(cluster).Node.Name, GetDatabase(cluster).Resolve("/data"))
        );
    }

    [Fact]
    public async Task A_plan_warns_that_a_folder_of_the_node_keeps_the_service_there()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);

        var plan = await cluster.DeployAsync("shop", Compose("/srv/data:/data"), "--plan");

        Assert.Contains("writes to /srv/data of its node", plan.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_rollback_to_a_read_only_mount_keeps_the_data()
    {
        await using var cluster = await StartAsync(Compose($"{Folder}:ro"));
        await cluster.DeployAsync("shop", Compose(Folder));
        GetDatabase(cluster).WriteFile(Rows, "orders");

        await cluster.RunAsync("stack rollback shop -y");
        await cluster.DeployAsync("shop", Compose(Folder));

        Assert.Equal("orders", GetDatabase(cluster).ReadFile(Rows));
    }

    [Fact]
    public async Task Neither_new_files_nor_a_move_stop_all_members_of_a_store()
    {
        const string Members =
            "services: {db: {image: 'sim:v1', volumes: [/own, './data:/data'], deploy: {replicas: 3}}}";
        await using var cluster = await StartAsync(Members);
        await cluster.JoinAsync(cluster.AddMachine());
        await cluster.RunAsync("volume move shop_project-files.data --to two", ExitCode.Error);
        Assert.Contains(
            "write to the same folder",
            (await cluster.RunAsync("plan shop")).Out,
            StringComparison.Ordinal
        );
        cluster.WriteFile("data/rows", "v2");

        var refused = await cluster.DeployAsync("shop", Members, AsConfig, ExitCode.Error);

        Assert.Contains("gantry stack stop shop", refused.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_stale_copy_of_a_move_does_not_keep_a_removed_stack_from_its_data()
    {
        await using var cluster = await StartAsync(Compose(Folder), nodes: 2);
        GetDatabase(cluster).WriteFile(Rows, "orders");
        await MoveAsync(cluster);
        await MoveAsync(cluster);
        await cluster.RunAsync("stack rm shop --yes");

        await cluster.DeployAsync("shop", Compose(Folder));

        Assert.Equal("orders", GetDatabase(cluster).ReadFile(Rows));
    }

    [Fact]
    public async Task A_plan_warns_that_files_beside_a_single_file_are_not_kept()
    {
        await using var cluster = await TestCluster.StartAsync();
        cluster.WriteFile("data/rows", "v1");

        var plan = await cluster.DeployAsync("shop", Compose(SingleFile), "--plan");

        Assert.Contains("write-ahead log", plan.Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_mount_point_of_a_file_in_the_folder_is_no_change(bool hasPlaceholder)
    {
        await using var cluster = await TestCluster.StartAsync();
        cluster.WriteFile("data/rows", "v1");
        cluster.WriteFile("data/.gitkeep", "");
        cluster.WriteFile("c.json", "{}");
        if (hasPlaceholder)
            cluster.WriteFile("data/c.json", "");
        var nested = Compose($"{Folder}', './c.json:/data/c.json:ro");

        await cluster.DeployAsync("shop", nested);

        // As runc 1.3 creates it: empty, with mode 0644.
        await File.Create(GetDatabase(cluster).GetPath("c.json")).DisposeAsync();

        cluster.WriteFile("data/rows", "v2");
        await cluster.DeployAsync("shop", nested, AsConfig);

        Assert.Equal("v2", GetDatabase(cluster).ReadFile(Rows));
    }

    private static string Compose(string mount, string image = "sim:runs", string more = "") =>
        $"services:\n  db: {{image: '{image}', volumes: ['{mount}'], {more}}}";

    private static TestContainer GetDatabase(TestCluster cluster) => cluster.RunningContainers("shop_db").Single();

    private static async Task MoveAsync(TestCluster cluster)
    {
        var db = GetDatabase(cluster);
        var target = cluster.Nodes.Single(node => node != db.Node);
        await cluster.RunAsync($"volume move {db.Details.Mounts.Single().Name} --to {target}");
        await cluster.AdvanceUntilAsync(() =>
            cluster.RunningContainers().Exists(container => container.Node == target)
        );
    }

    private static async Task<TestCluster> StartAsync(string compose, int nodes = 1)
    {
        var cluster = await TestCluster.StartAsync(nodes);
        cluster.WriteFile("data/rows", "v1");
        await cluster.DeployAsync("shop", compose);
        return cluster;
    }
}
