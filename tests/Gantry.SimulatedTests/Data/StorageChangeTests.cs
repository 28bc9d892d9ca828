using System.Text.RegularExpressions;
using Gantry.Cli.Output;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing;

namespace Gantry.SimulatedTests.Data;

/// <summary>A release that gives a service other storage is judged by the files in both.</summary>
public sealed partial class StorageChangeTests
{
    private const string Database = "/var/lib/postgresql/data";
    private const string Warning = "would start without its data";

    public enum Verdict
    {
        Quiet,
        Warned,
        Refused,
    }

    /// <param name="filled">The storage that has the file, separated by spaces.</param>
    [Theory]
    [InlineData($"/srv/a:{Database}", $"data:{Database}", "/srv/a", "rows", Verdict.Refused)]
    [InlineData($"/srv/a:{Database}", $"/srv/b:{Database}", "/srv/a", "rows", Verdict.Refused)]
    [InlineData($"/srv/a:{Database}", "data:/var/lib/postgresql", "/srv/a", "rows", Verdict.Refused)]
    [InlineData($"/srv/a:{Database}", "data:/other", "/srv/a", "rows", Verdict.Refused)]
    [InlineData($"data:{Database}", $"/srv/b:{Database}", "shop_data", "rows", Verdict.Refused)]
    [InlineData($"/srv/a:{Database}", $"bound:{Database}", "/srv/a", "rows", Verdict.Refused)]
    [InlineData("/srv/a:/state", "data:/state", "/srv/a", "PG_VERSION", Verdict.Refused)]
    [InlineData("/srv/a:/uploads", "data:/uploads", "/srv/a", "photo", Verdict.Refused)]
    [InlineData("/srv/a:/uploads", "/srv/b:/uploads", "/srv/a", "photo", Verdict.Refused)]
    [InlineData("data:/uploads", "/srv/b:/uploads", "shop_data", "photo", Verdict.Refused)]
    [InlineData("data:/app/uploads", "other:/app", "shop_data", "photo", Verdict.Refused)]
    [InlineData("/srv/a:/uploads", "/srv/b:/uploads", "/srv/a /srv/b", "photo", Verdict.Quiet)]
    [InlineData("data:/uploads", "bound:/uploads", "shop_data /srv/b", "photo", Verdict.Quiet)]
    [InlineData("data:/uploads", "bound:/uploads", "shop_data", "photo", Verdict.Refused)]
    [InlineData("/srv/a:/var/cache/app", "data:/var/cache/app", "/srv/a", "page", Verdict.Quiet)]
    [InlineData("/srv/a:/app/logs", "/srv/b:/app/logs", "/srv/a", "today", Verdict.Quiet)]
    [InlineData("/srv/a:/uploads", "data:/other", "/srv/a", "photo", Verdict.Quiet)]
    [InlineData($"/srv/a:{Database}", $"data:{Database}", "", "rows", Verdict.Quiet)]
    [InlineData($"/srv/a:{Database}", $"/srv/b:{Database}", "/srv/a /srv/b", "rows", Verdict.Quiet)]
    [InlineData($"/srv/a:{Database}", $"/srv/./a/:{Database}", "/srv/a", "rows", Verdict.Quiet)]
    [InlineData($"/srv/b:{Database}", $"bound:{Database}", "/srv/b", "rows", Verdict.Quiet)]
    [InlineData($"bound:{Database}", $"/srv/b:{Database}", "/srv/b", "rows", Verdict.Quiet)]
    [InlineData($"bound:{Database}", $"renamed:{Database}", "/srv/b", "rows", Verdict.Quiet)]
    public async Task Files_that_would_be_left_for_empty_storage_stop_the_deploy(
        string before,
        string after,
        string filled,
        string file,
        Verdict expected
    )
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Compose(before));
        foreach (var place in filled.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            Write(cluster["one"], place, file);

        var result = await cluster.DeployAsync(
            "shop",
            Compose(after),
            exitCode: expected == Verdict.Refused ? ExitCode.Error : ExitCode.Ok
        );

        Assert.Equal(expected != Verdict.Quiet, result.Error.Contains(Warning, StringComparison.Ordinal));
        await cluster.DeployAsync("shop", Compose(after), "--allow-empty-volumes");
    }

    [Theory]
    [InlineData($"/srv/a:{Database}", $"data:{Database}", "/srv/a", Verdict.Refused)]
    [InlineData($"/srv/a:{Database}", $"./pg:{Database}", "/srv/a", Verdict.Refused)]
    [InlineData($"data:{Database}", $"/srv/a:{Database}", "shop_data", Verdict.Refused)]
    [InlineData($"data:{Database}", $"other:{Database}", "shop_data", Verdict.Refused)]
    [InlineData($"data:{Database}", "data:/var/lib/postgresql", "shop_data", Verdict.Refused)]
    [InlineData("data:/uploads", "other:/uploads", "shop_data", Verdict.Refused)]
    [InlineData("data:/var/cache/app", "other:/var/cache/app", "shop_data", Verdict.Quiet)]
    [InlineData($"data:{Database}", $"data:{Database}", "shop_data", Verdict.Quiet)]
    [InlineData($"bound:{Database}", $"/srv/b:{Database}", "/srv/b", Verdict.Quiet)]
    [InlineData($"/srv/a:{Database}", $"/srv/b:{Database}", "/srv/a /srv/b", Verdict.Quiet)]
    [Trait(Needs.Name, Needs.Root)]
    public async Task The_storage_of_a_removed_stack_counts_for_its_next_deploy(
        string before,
        string after,
        string filled,
        Verdict expected
    )
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Compose(before));
        foreach (var place in filled.Split(' '))
            Write(cluster["one"], place, before.EndsWith(Database, StringComparison.Ordinal) ? "PG_VERSION" : "photo");
        await cluster.RunAsync("stack rm shop --yes");

        var result = await cluster.DeployAsync(
            "shop",
            Compose(after),
            exitCode: expected == Verdict.Refused ? ExitCode.Error : ExitCode.Ok
        );

        Assert.Equal(
            expected == Verdict.Warned,
            result.ExitCode == ExitCode.Ok && result.Error.Contains(Warning, StringComparison.Ordinal)
        );
        Assert.DoesNotContain("service scale", result.Error, StringComparison.Ordinal);
        await cluster.DeployAsync("shop", Compose(after), "--allow-empty-volumes");
    }

    [Fact]
    public async Task A_stack_that_was_removed_with_its_volumes_starts_with_any_other()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Compose($"data:{Database}"));
        Write(cluster["one"], "shop_data", "PG_VERSION");
        await cluster.RunAsync("stack rm shop --volumes --yes");

        await cluster.DeployAsync("shop", Compose($"other:{Database}"));
    }

    [Fact]
    public async Task A_database_leaves_an_unnamed_volume_as_the_refusal_says()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Compose(Database));
        var server = Assert.Single(cluster.RunningContainers());
        server.WriteFile($"{Database}/rows", "x");

        var refused = await cluster.DeployAsync("shop", Compose($"/srv/a:{Database}"), exitCode: ExitCode.Error);

        var volume = server.Details.Mounts.Single().Name;
        Assert.Contains($"{volume})\"/. /srv/a`", refused.Error, StringComparison.Ordinal);
        Assert.Contains($"--accept empty-start:{volume}@", refused.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_refusal_offers_the_files_of_the_project_only_if_there_are_some()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Compose($"/srv/a:{Database}"));
        Write(cluster["one"], "/srv/a", "rows");

        var refused = await cluster.DeployAsync("shop", Compose($"./pg:{Database}"), exitCode: ExitCode.Error);

        Assert.DoesNotContain("--replace-files", refused.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_database_moves_from_a_host_folder_to_a_volume_as_the_refusal_says()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Compose($"/srv/a:{Database}"));
        Write(cluster["one"], "/srv/a", "rows");
        var refused = await cluster.DeployAsync("shop", Compose($"data:{Database}"), exitCode: ExitCode.Error);
        Assert.Contains(
            "'gantry service scale shop_db=0', then on node one `docker volume create shop_data && cp -a /srv/a/. ",
            refused.Error,
            StringComparison.Ordinal
        );

        await cluster.RunAsync("service scale shop_db=0");
        await cluster["one"].Engine.Volumes.CreateAsync(new("shop_data"), TestContext.Current.CancellationToken);
        await cluster.RunAsync("deploy shop --yes", ExitCode.Error);
        Write(cluster["one"], "shop_data", "rows");
        await cluster.RunAsync("deploy shop --yes");

        Assert.Equal("x", Assert.Single(cluster.RunningContainers()).ReadFile($"{Database}/rows"));
    }

    [Theory]
    [InlineData(".gitkeep", ExitCode.Error)]
    [InlineData("rows", ExitCode.Ok)]
    [Trait(Needs.Name, Needs.Root)]
    public async Task A_database_leaves_its_volume_only_for_a_project_folder_with_files(string file, int exitCode)
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Compose($"data:{Database}"));
        Write(cluster["one"], "shop_data", "rows");
        cluster.WriteFile($"pg/{file}", "x");

        await cluster.DeployAsync("shop", Compose($"./pg:{Database}"), exitCode: exitCode);
    }

    [Theory]
    [InlineData("/srv/a")]
    [InlineData("./uploads")]
    [Trait(Needs.Name, Needs.Root)]
    public async Task A_strict_deploy_accepts_storage_that_keeps_its_service_on_a_node(string source)
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        var compose = $"services: {{db: {{image: 'sim:runs', volumes: ['{source}:/uploads']}}}}";
        Array.ForEach([.. cluster.Nodes], node => Write(node, "/srv/a", "photo"));

        await cluster.DeployAsync("shop", compose, "--strict");
        await cluster.DeployAsync("shop", compose.Replace("sim:runs", "sim:v2", StringComparison.Ordinal), "--strict");
    }

    [Theory]
    [InlineData(Database)]
    [InlineData("/uploads")]
    public async Task Data_does_not_leave_its_volume_for_memory_unasked(string path)
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Compose($"data:{path}"));
        Write(cluster["one"], "shop_data", "rows");
        var next = $"services: {{db: {{image: 'sim:runs', tmpfs: [{path}]}}}}";

        var refused = await cluster.DeployAsync("shop", next, exitCode: ExitCode.Error);

        Assert.Contains(Warning, refused.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_database_follows_a_constraint_to_another_node_once_its_folder_is_there()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        Write(cluster["one"], "/srv/a", "rows");
        await cluster.DeployAsync("shop", ComposeOn("one"));

        var refused = await cluster.DeployAsync("shop", ComposeOn("two"), exitCode: ExitCode.Error);
        await cluster.RunAsync("service scale shop_db=0");
        await cluster.DeployAsync("shop", ComposeOn("two"), exitCode: ExitCode.Error);
        Write(cluster["two"], "/srv/a", "rows");
        await cluster.DeployAsync("shop", ComposeOn("two"));

        Assert.Contains("copy that folder to the new node", refused.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("one")]
    [InlineData("two")]
    public async Task A_stack_with_a_new_name_starts_where_the_removed_one_had_its_host_folder(string node)
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        Write(cluster[node], "/srv/a", "rows");
        await cluster.DeployAsync("shop", ComposeOn(node));
        await cluster.RunAsync("stack rm shop --yes");
        await cluster.DeployAsync("other", ComposeOn(node).Replace("/srv/a", "/srv/b", StringComparison.Ordinal));

        await cluster.DeployAsync("webshop", Compose($"/srv/a:{Database}"));

        Assert.Equal(node, Assert.Single(cluster.RunningContainers("webshop_db")).Node.Name);
    }

    [Theory]
    [InlineData("/srv/b", "PG_VERSION", ExitCode.Ok)]
    [InlineData("/srv/b", ".gitkeep", ExitCode.Error)]
    [InlineData("/srv/b/a", "PG_VERSION", ExitCode.Error)]
    public async Task New_storage_must_have_the_database_in_the_same_place(string folder, string file, int exitCode)
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Compose($"/srv/a:{Database}"));
        Write(cluster["one"], "/srv/a", "PG_VERSION");
        Write(cluster["one"], folder, file);

        await cluster.DeployAsync("shop", Compose($"/srv/b:{Database}"), exitCode: exitCode);
    }

    [Theory]
    [InlineData("stack rollback shop --yes")]
    [InlineData("deploy shop --yes")]
    public async Task A_database_returns_to_earlier_storage_only_with_its_later_writes(string command)
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Compose($"data:{Database}"));
        Write(cluster["one"], "shop_data", "rows");
        Write(cluster["one"], "/srv/a", "rows");
        await cluster.DeployAsync("shop", Compose($"/srv/a:{Database}"));
        File.SetLastWriteTimeUtc(cluster["one"].GetVolumePath("shop_data", "rows"), DateTime.UnixEpoch);
        cluster.WriteFile("compose.yaml", Compose($"data:{Database}"));

        var refused = await cluster.RunAsync(command, ExitCode.Error);
        Write(cluster["one"], "shop_data", "rows");
        await cluster.RunAsync(command);

        Assert.Contains("lacks the writes since", refused.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData($"volumes: ['/srv/a:{Database}'], environment: {{PGDATA: {Database}/pgdata}}", "/srv/a/pgdata")]
    [InlineData("volumes: ['/srv/a:/var/lib/postgresql']", "/srv/a/data")]
    public async Task A_database_in_a_host_folder_gets_another_data_directory_once_its_files_are_there(
        string keys,
        string folder
    )
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Compose($"/srv/a:{Database}"));
        Write(cluster["one"], "/srv/a", "PG_VERSION");
        var next = $"services: {{db: {{image: 'sim:runs', {keys}}}}}";

        await cluster.DeployAsync("shop", next, exitCode: ExitCode.Error);
        File.Delete(cluster["one"].GetPath("/srv/a/PG_VERSION"));
        Write(cluster["one"], folder, "PG_VERSION");
        await cluster.DeployAsync("shop", next);
    }

    [Fact]
    public async Task Another_device_for_a_volume_that_exists_is_no_change_of_storage()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Compose($"bound:{Database}"));
        Write(cluster["one"], "/srv/b", "rows");

        var result = await cluster.DeployAsync("shop", Compose($"bound:{Database}", device: "/srv/c"));

        Assert.Contains("is used unchanged", result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData($"bound:{Database}", "stack rm shop --volumes --yes")]
    [InlineData($"/srv/c:{Database}", "stack ls")]
    public async Task A_device_that_never_took_effect_does_not_pass_for_the_place_of_the_data(
        string mount,
        string command
    )
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Compose($"bound:{Database}"));
        Write(cluster["one"], "/srv/b", "rows");
        await cluster.DeployAsync("shop", Compose($"bound:{Database}", device: "/srv/c"));
        await cluster.RunAsync(command);

        var refused = await cluster.DeployAsync("shop", Compose(mount, device: "/srv/c"), exitCode: ExitCode.Error);
        Write(cluster["one"], "/srv/c", "rows");
        await cluster.DeployAsync("shop", Compose(mount, device: "/srv/c"));

        Assert.Contains("cp -a /srv/b/. /srv/c", refused.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", ExitCode.Ok)]
    [InlineData("--strict", ExitCode.Error)]
    public async Task A_return_to_older_uploads_is_a_warning_that_only_a_strict_deploy_refuses(
        string options,
        int exitCode
    )
    {
        await using var cluster = await TestCluster.StartAsync();
        const string First = "services: {db: {image: 'sim:runs', volumes: ['/srv/a:/uploads']}}";
        Write(cluster["one"], "/srv/a", "photo");
        Write(cluster["one"], "/srv/b", "photo");
        await cluster.DeployAsync("shop", First);
        await cluster.DeployAsync("shop", First.Replace("/srv/a", "/srv/b", StringComparison.Ordinal));
        File.SetLastWriteTimeUtc(cluster["one"].GetPath("/srv/a/photo"), DateTime.UnixEpoch);

        var result = await cluster.DeployAsync("shop", First, options, exitCode);

        Assert.Contains("lacks the writes since", result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("data", "shop_data")]
    [InlineData("/srv/a", "/srv/a")]
    public async Task Uploads_whose_mount_is_removed_are_not_refused_for_an_empty_mount_below_it(
        string source,
        string place
    )
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Compose($"{source}:/uploads', 'other:/uploads/new"));
        Write(cluster["one"], place, "photo");

        var result = await cluster.DeployAsync("shop", Compose("other:/uploads/new"));

        Assert.Contains(place, result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("PG_VERSION")]
    [InlineData("notes")]
    public async Task An_image_with_its_volume_at_another_path_does_not_leave_data_unasked(string file)
    {
        await using var cluster = await TestCluster.StartAsync();
        cluster["one"].Engine.AddRemoteImage("pg:17", new() { Content = "17", Volumes = [Database] });
        cluster["one"].Engine.AddRemoteImage("pg:18", new() { Content = "18", Volumes = ["/var/lib/postgresql"] });
        await cluster.DeployAsync("shop", "services: {db: {image: 'pg:17'}}");
        var old = Assert.Single(cluster.RunningContainers());
        old.WriteFile($"{Database}/{file}", "17");

        var result = await cluster.DeployAsync(
            "shop",
            "services: {db: {image: 'pg:18'}}",
            exitCode: ExitCode.DeploymentFailed
        );

        Assert.Equal(old.Id, Assert.Single(cluster.RunningContainers()).Id);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
        await cluster.RunAsync($"deploy shop --yes {AcceptRegex().Match(result.Error).Value}");
        Assert.NotEqual(old.Id, Assert.Single(cluster.RunningContainers()).Id);
    }

    [GeneratedRegex(@"--accept \S+@[0-9a-f]+")]
    private static partial Regex AcceptRegex();

    private static void Write(TestNode node, string place, string file)
    {
        var folder = place.StartsWith('/') ? node.GetPath(place) : node.GetVolumePath(place, "");
        File.WriteAllText(Path.Join(Directory.CreateDirectory(folder).FullName, file), "x");
    }

    private static string ComposeOn(string node) =>
        $"services: {{db: {{image: 'sim:runs', volumes: ['/srv/a:{Database}'], deploy: {{placement: {{constraints: [node.name == {node}]}}}}}}}}";

    private static string Compose(string mount, string device = "/srv/b") =>
        $$"""
            services:
              db: {image: 'sim:runs', volumes: ['{{mount}}']}
            volumes:
              data: {}
              other: {}
              bound: {driver_opts: {type: none, o: bind, device: {{device}} } }
              renamed: {driver_opts: {type: none, o: bind, device: /srv/b/} }
            """;
}
