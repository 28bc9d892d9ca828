using System.Runtime.Versioning;
using Gantry.Backup.Archive;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Host.Files;
using Gantry.Model.Api;
using Gantry.Model.ProjectFiles;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Data;

/// <summary>Read-only relative mounts, whose files belong to a revision.</summary>
public sealed class ProjectContentTests
{
    private const string Compose = """
        services:
          web: {image: 'sim:runs', volumes: ['./site:/site:ro'], deploy: {replicas: 2}}
          api: {image: 'sim:runs', volumes: ['./api/page:/app.conf:ro']}
        """;

    [Fact]
    public async Task Files_and_folders_reach_every_node_with_their_modes_and_links()
    {
        await using var cluster = await StartAsync(nodes: 2);
        var large = new string('x', (2 * ProjectFile.ChunkBytes) + 1);
        cluster.WriteFile("site/.größe/large", large);
        cluster.WriteFile("site/empty", "");
        File.SetUnixFileMode(cluster.GetClientPath("site/page"), UnixFileMode.UserRead);
        File.CreateSymbolicLink(cluster.GetClientPath("site/link"), "page");

        await cluster.DeployAsync("shop", Compose);

        Assert.Equal("api", cluster.RunningContainers("shop_api").Single().ReadFile("/app.conf"));
        Assert.All(cluster.Nodes, node =>
        {
            var web = cluster.RunningContainers("shop_web").Single(container => container.Node == node);
            Assert.StartsWith(node.Settings.DataDirectory, web.Resolve("/site"), StringComparison.Ordinal);
            Assert.Equal(
                ("v1", "", large),
                (web.ReadFile("/site/page"), web.ReadFile("/site/empty"), web.ReadFile("/site/.größe/large"))
            );
            Assert.Equal(UnixFileMode.UserRead, File.GetUnixFileMode(web.Resolve("/site/page")));
            Assert.Equal("page", new FileInfo(web.Resolve("/site/link")).LinkTarget);
        });
        Assert.DoesNotContain(
            cluster.Client.WorkingDirectory,
            (await cluster.RunAsync("service inspect shop_web -o json")).Out,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_change_replaces_only_the_tasks_that_mount_it_and_a_rollback_brings_the_old_files_back()
    {
        await using var cluster = await StartAsync();
        cluster.WriteFile("site/same", "same");
        await cluster.DeployAsync("shop", Compose);
        var (api, old) = (cluster.RunningContainers("shop_api").Single(), cluster.RunningContainers("shop_web"));
        cluster.Stepped += () =>
            Assert.All(old.IntersectBy(cluster.ListContainerIds(), web => web.Id), web =>
                Assert.Equal("v1", web.ReadFile("/site/page"))
            );
        cluster.WriteFile("site/page", "v2");

        var plan = (await cluster.GetAsync<StackChangeResponse>("plan shop")).Plan;
        await cluster.DeployAsync("shop", Compose);

        Assert.Contains("files: ~./site/page", plan.Services.Single(service => service.Service == "web").Reasons);
        Assert.Equal([ProjectFile.ComputeDigest("v2"u8)], plan.MissingChunks);
        Assert.Equal(["v2", "v2"], ReadPages(cluster));
        Assert.Contains(api.Id, cluster.ListContainerIds());

        await cluster.RunAsync("stack rollback shop");

        Assert.Equal(["v1", "v1"], ReadPages(cluster));
    }

    [Fact]
    public async Task A_deploy_from_another_checkout_changes_nothing()
    {
        await using var cluster = await StartAsync();
        await cluster.DeployAsync("shop", Compose);
        foreach (var file in (string[])["compose.yaml", "site/page", "api/page"])
            cluster.WriteFile(
                $"other/{file}",
                await File.ReadAllTextAsync(cluster.GetClientPath(file), TestContext.Current.CancellationToken)
            );

        await cluster.RunAsync("plan shop -f other/compose.yaml --detailed-exitcode");
    }

    [Theory]
    [InlineData("./nothing", "", "It does not exist")]
    [InlineData("../one", "", "It leads out of the project")]
    [InlineData("./linked", "", "The link out leads out of the project")]
    [InlineData("./site", "--max-mount-size 1", "It is larger than")]
    [InlineData("./api", "", "page has the setuid")]
    public async Task A_source_that_cannot_be_sent_is_refused_before_anything_changes(
        string source,
        string options,
        string reason
    )
    {
        await using var cluster = await StartAsync();
        cluster.WriteFile("linked/file", "");
        File.CreateSymbolicLink(cluster.GetClientPath("linked/out"), "../../one");
        File.SetUnixFileMode(cluster.GetClientPath("api/page"), UnixFileMode.UserRead | UnixFileMode.SetUser);

        var refused = await cluster.DeployAsync(
            "shop",
            Compose.Replace("./site", source, StringComparison.Ordinal),
            options,
            ExitCode.Error
        );

        Assert.Contains($"Cannot mount {source}: {reason}", refused.Error, StringComparison.Ordinal);
        Assert.Empty((await cluster.RunAsync("stack ls -q")).Out);
    }

    [Fact]
    public async Task A_compose_file_in_a_subfolder_mounts_from_its_git_checkout()
    {
        await using var cluster = await StartAsync();
        cluster.Client["HOME"] = "/nowhere";
        cluster.WriteFile(".git/HEAD", "");
        cluster.WriteFile("deploy/compose.yaml", Compose.Replace("./", "../", StringComparison.Ordinal));

        await cluster.RunAsync("deploy shop -f deploy/compose.yaml");

        Assert.Equal(["v1", "v1"], ReadPages(cluster));
    }

    [Fact]
    public async Task The_files_survive_the_loss_of_the_leader_that_received_them()
    {
        await using var cluster = await StartAsync(nodes: 3, managers: 3);
        await cluster.DeployAsync(
            "shop",
            Compose.Replace("replicas: 2", "replicas: 0", StringComparison.Ordinal),
            "--detach"
        );
        cluster["one"].PowerOff();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        await cluster.RunAsync("service scale shop_web=2");

        Assert.Equal(["v1", "v1"], ReadPages(cluster));
    }

    [Fact]
    public async Task A_cluster_backup_brings_the_files_to_an_empty_disk()
    {
        await using var cluster = await StartAsync();
        await cluster.DeployAsync("shop", Compose.Replace("replicas: 2", "replicas: 0", StringComparison.Ordinal));
        cluster.WriteFile("key", (await cluster.RunAsync("backup key")).Out);
        var key = RecoveryKey.ReadFile(cluster.GetClientPath("key"));
        await cluster.RunAsync($"cluster backup {cluster.GetClientPath("all")}");
        await cluster["one"].StopAsync();
        Directory.Delete(cluster["one"].Settings.DataDirectory, recursive: true);

        await using var file = File.OpenRead(cluster.GetClientPath("all"));
        await cluster["one"]
            .StartAsync(await ClusterArchive.ReadAsync(file, TestContext.Current.CancellationToken), key);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
        await cluster.RunAsync("service scale shop_web=2");

        Assert.Equal(["v1", "v1"], ReadPages(cluster));
    }

    [Fact]
    [SupportedOSPlatform("linux")]
    public async Task A_large_folder_follows_edits_additions_and_removals_and_keeps_the_files_that_are_unchanged()
    {
        await using var cluster = await StartAsync();
        var expected = Enumerable.Range(0, 600).ToDictionary(number => $"many/{number}", number => $"file {number}");
        foreach (var (path, text) in expected)
            cluster.WriteFile($"site/{path}", text);
        await cluster.DeployAsync("shop", Compose);
        var old = cluster.RunningContainers("shop_web")[0];
        var inode = UnixFileSystem.GetLinkStatus(old.Resolve("/site/many/5")).Inode;
        await File.WriteAllTextAsync(
            old.Resolve("/site/many/6"),
            "edited on the node",
            TestContext.Current.CancellationToken
        );

        cluster.WriteFile("site/many/300", expected["many/300"] = "edited");
        cluster.WriteFile("site/many/new", expected["many/new"] = expected["many/7"]);
        File.Delete(cluster.GetClientPath("site/many/450"));
        expected.Remove("many/450");
        await cluster.DeployAsync("shop", Compose);

        var web = cluster.RunningContainers("shop_web")[0];
        Assert.Equal(
            expected,
            Directory
                .GetFiles(web.Resolve("/site/many"))
                .ToDictionary(file => $"many/{Path.GetFileName(file)}", File.ReadAllText)
        );
        Assert.Equal(inode, UnixFileSystem.GetLinkStatus(web.Resolve("/site/many/5")).Inode);
        Assert.NotEmpty(
            (await new PageUser(cluster).GetAsync(StackApi.GetInputs.Bind("shop").WithQuery("trees", true))).Trees!
        );
    }

    [Fact]
    public async Task Files_stay_as_long_as_their_stack_and_no_longer()
    {
        await using var cluster = await StartAsync();
        await cluster.DeployAsync("shop", Compose.Replace("replicas: 2", "replicas: 0", StringComparison.Ordinal));
        await cluster.SkipAsync(TimeSpan.FromHours(1));
        await cluster.RunAsync("image prune --yes");
        await cluster.RunAsync("service scale shop_web=2");
        Assert.Equal(["v1", "v1"], ReadPages(cluster));

        await cluster.RunAsync("stack rm shop --yes");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(15));

        foreach (var folder in (string[])["registry/sha256", "project-files"])
            Assert.Empty(Directory.GetFileSystemEntries($"{cluster["one"].Settings.DataDirectory}/{folder}"));
    }

    [Fact]
    public async Task The_files_of_git_are_not_part_of_the_project()
    {
        await using var cluster = await TestCluster.StartAsync();
        cluster.WriteFile(".git/config", "");

        await cluster.DeployAsync(
            "shop",
            "services: {web: {image: 'sim:v1', volumes: ['./.git/config:/config:ro']}}",
            exitCode: ExitCode.Error
        );
    }

    private static List<string> ReadPages(TestCluster cluster) =>
        cluster.RunningContainers("shop_web").ConvertAll(web => web.ReadFile("/site/page"));

    private static async Task<TestCluster> StartAsync(int nodes = 1, int managers = 1)
    {
        var cluster = await TestCluster.StartAsync(nodes, managers);
        cluster.WriteFile("site/page", "v1");
        cluster.WriteFile("api/page", "api");
        return cluster;
    }
}
