using Gantry.Cli.Output;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing;
using Gantry.Worker.Docker;

namespace Gantry.SimulatedTests.Sources;

/// <summary>A writable mount that holds the code of a git checkout, and what its container writes.</summary>
[Trait(Needs.Name, Needs.Root)]
public sealed class FileMergeTests : IAsyncDisposable
{
    private const string App = "services:\n  app: {image: 'sim:runs', volumes: ['./app:/app']}\n";
    private const string Volume = "shop_project-files.app";
    private const string Edit = "echo v2 >app/main";
    private const string ListFiles = "echo $(grep -r . | sort)";

    private FollowedShop _shop = null!;

    private TestCluster Cluster => _shop.Cluster;

    public ValueTask DisposeAsync() => _shop.DisposeAsync();

    [Fact]
    public async Task Tracked_files_follow_the_project_and_a_rollback_while_what_the_container_did_stays()
    {
        await StartAsync();
        await RunInMountAsync("echo u >lib/cache; echo own >conf; chown -R 1883 .; chmod 600 main");

        await DeployAsync($"{Edit}; chmod +x app/main; git mv app/lib app/new");
        Assert.Equal("conf:own lib/cache:u main:v2 new/a:a", await RunInMountAsync(ListFiles));
        Assert.Equal("1883 711 1883 644", await RunInMountAsync("echo $(stat -c '%u %a' main new/a)"));

        await Cluster.RunAsync("stack rollback shop");
        Assert.Equal("conf:own lib/a:a lib/cache:u main:v1", await RunInMountAsync(ListFiles));
        Assert.Equal("", await ListKeptAsync());
    }

    [Theory]
    [InlineData("echo own >main", Edit, "main", "conf:c lib/a:a main:v2", "main:own")]
    [InlineData("echo own >main", "git rm -q app/main", "main", "conf:c lib/a:a", "main:own")]
    [InlineData("echo row >main-wal", Edit, "main", "conf:c lib/a:a main:v2", "main-wal:row main:v1")]
    [InlineData("mv lib real; ln -s real lib", "echo b >app/lib/a", "lib", "conf:c lib/a:b main:v1 real/a:a", "")]
    [InlineData(
        "echo u >lib/u",
        "git rm -qr app/lib; echo f >app/lib; git add .",
        "lib",
        "conf:c lib:f main:v1",
        "lib/a:a lib/u:u"
    )]
    [InlineData(
        "mkdir db; echo 1 | tee db/1 db/2 up",
        "mkdir app/db; echo 3 >app/db/1",
        "db",
        "conf:c db/1:3 lib/a:a main:v1 up:1",
        "db/1:1 db/2:1"
    )]
    public async Task A_conflict_changes_nothing_until_it_is_answered_and_replaced_content_is_kept(
        string write,
        string edit,
        string path,
        string expected,
        string kept
    )
    {
        await StartAsync();
        var before = await RunInMountAsync($"({write}) >/dev/null; {ListFiles}");
        var containers = Cluster.ListContainerIds();

        var refusal = await DeployAsync(edit, exitCode: ExitCode.Error);
        Assert.Contains($"--replace-files ./app/{path} ", refusal, StringComparison.Ordinal);
        Assert.Equal(before, await RunInMountAsync(ListFiles));
        Assert.Equal(containers, Cluster.ListContainerIds());

        await DeployAsync(options: $"--replace-files ./app/{path}");
        Assert.Equal((expected, kept), (await RunInMountAsync(ListFiles), await ListKeptAsync()));
        await Cluster.RunAsync($"plan shop --detailed-exitcode --replace-files ./app/{path}");
    }

    [Fact]
    public async Task Data_is_replaced_neither_by_one_file_nor_with_the_code_around_it()
    {
        await StartAsync();
        await RunInMountAsync("mkdir db; echo 1 >db/1");

        await DeployAsync("mkdir app/db; echo 2 >app/db/1", "--replace-files app/db/1", ExitCode.Error);
        await DeployAsync(options: "--replace-files app", exitCode: ExitCode.Error);
    }

    [Fact]
    public async Task The_answer_at_a_prompt_outlives_the_stack()
    {
        await StartAsync();
        await RunInMountAsync("echo own >conf");
        await _shop.Git.RunAsync("echo new >app/conf");
        (Cluster.Client.IsTerminal, Cluster.Client.Input) = (true, "data\n");
        await Cluster.RunAsync("deploy shop");
        Cluster.Client.IsTerminal = false;
        await Cluster.RunAsync("stack rm shop --yes");
        await Cluster.AdvanceAsync(TimeSpan.FromSeconds(15));

        Assert.Contains("./app/conf", await DeployAsync(Edit), StringComparison.Ordinal);
        Assert.Equal("conf:own lib/a:a main:v2", await RunInMountAsync(ListFiles));
    }

    [Fact]
    public async Task A_commit_with_a_conflict_is_answered_by_a_command_or_by_the_compose_file()
    {
        await StartAsync();
        await Cluster.RunAsync(_shop.Follow);
        await RunInMountAsync("echo own | tee conf main");
        await _shop.Git.CommitAsync(
            "both",
            [("app/conf", "new"), ("app/main", "v2"), ("compose.yaml", App + "x-gantry: {files: {data: [app/conf]}}")]
        );

        Assert.Contains("--replace-files ./app/main", (await _shop.PollAsync()).Problem, StringComparison.Ordinal);
        await Cluster.RunAsync("source sync shop --replace-files ./app/main");

        Assert.Equal("conf:own lib/a:a main:v2", await RunInMountAsync(ListFiles));
    }

    [Fact]
    public async Task A_file_that_git_now_ignores_stays_also_through_a_rollback()
    {
        await StartAsync();
        await DeployAsync("echo seed >app/conf");
        await RunInMountAsync("echo rows >conf");

        await DeployAsync("git rm -qfr app/conf app/lib; printf '/app/con?\\nlib/' >.gitignore");
        await Cluster.RunAsync("stack rollback shop");

        Assert.Equal("conf:rows lib/a:a main:v1", await RunInMountAsync(ListFiles));
    }

    [Fact]
    public async Task A_rollback_replaces_rewritten_configuration_but_no_database()
    {
        await StartAsync();
        await DeployAsync($"{Edit}; echo seed >app/conf");
        await RunInMountAsync(@"echo own >main; printf 'row\0' >conf");

        await Cluster.RunAsync("stack rollback shop");

        Assert.Equal(("v1\nrow\0", "main:own"), (await RunInMountAsync("cat main conf"), await ListKeptAsync()));
    }

    [Theory]
    [InlineData("true", "main-wal:log main:rows", "")]
    [InlineData("touch main-wal; echo index >main-shm", "main-wal:log main:rows", "")]
    [InlineData("echo later >main-wal", "main-wal:later main:v2", "main-wal:log main:rows")]
    public async Task A_rollback_brings_back_what_was_replaced_unless_a_container_has_written_there(
        string write,
        string expected,
        string kept
    )
    {
        await StartAsync();
        await RunInMountAsync("echo rows >main; echo log >main-wal");
        await DeployAsync($"{Edit}; echo new >app/conf", "--replace-files app");
        await RunInMountAsync(write);

        var rollback = await Cluster.RunAsync("stack rollback shop");

        Assert.Equal(($"conf:c lib/a:a {expected}", kept), (await RunInMountAsync(ListFiles), await ListKeptAsync()));
        Assert.Equal(kept != "", rollback.Error.Contains($"volume backup {Volume}.stale-", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_release_that_fails_gives_back_the_data_that_it_has_replaced()
    {
        await StartAsync();
        await RunInMountAsync("mkdir db; echo rows >db/1");

        var failure = await DeployAsync(
            "mkdir app/db; echo seed >app/db/2; sed -i s/sim:runs/sim:exit-1/ compose.yaml",
            "--replace-files app/db",
            ExitCode.DeploymentFailed
        );

        Assert.Equal(
            ("conf:c db/1:rows lib/a:a main:v1", ""),
            (await RunInMountAsync(ListFiles), await ListKeptAsync())
        );
        Assert.Contains("brought back the replaced content of ./app/db", failure, StringComparison.Ordinal);
    }

    [Fact]
    public async Task What_a_container_writes_while_it_stops_fails_the_release_and_stays()
    {
        await StartAsync();
        var old = Cluster.RunningContainers().Single();
        Cluster.StartedOrEnded += container =>
        {
            if (container.Id == old.Id)
                container.WriteFile("/app/main", "flushed");
        };

        Assert.Contains(
            "./app/main",
            await DeployAsync($"{Edit}; echo new >app/conf", exitCode: ExitCode.DeploymentFailed),
            StringComparison.Ordinal
        );

        Assert.Equal("conf:c lib/a:a main:flushed", await RunInMountAsync(ListFiles));
    }

    [Fact]
    public async Task A_restore_brings_back_the_data_and_not_the_old_code()
    {
        await StartAsync();
        await RunInMountAsync("mkdir db; echo rows >db/1");
        var arguments = $"{Volume} {Cluster.GetClientPath("backup.tar")}";
        await Cluster.RunAsync($"volume backup {arguments} --pause");
        await DeployAsync($"{Edit}; mkdir app/db; echo seed >app/db/1", "--replace-files app/db");

        await Cluster.RunAsync("stack stop shop");
        await Cluster.RunAsync($"volume restore {arguments} --yes");
        await Cluster.RunAsync("stack start shop");

        Assert.Equal("conf:c db/1:rows lib/a:a main:v2", await RunInMountAsync(ListFiles));
    }

    [Fact]
    public async Task Under_a_mount_of_the_whole_project_only_tasks_that_see_a_change_restart()
    {
        await StartAsync(
            App
                + "  web: {image: 'sim:runs', volumes: ['./site:/site:ro']}\n  backup: {image: 'sim:runs', volumes: ['.:/backup:ro']}",
            "mkdir site; echo 1 >site/page"
        );
        await RunInMountAsync("echo row >rows");
        await DeployAsync(Edit);
        var app = Cluster.RunningContainers("shop_app").Single().Id;

        await DeployAsync("echo 2 >site/page");
        Assert.Equal("2\n", Cluster.RunningContainers("shop_web").Single().ReadFile("/site/page"));
        await Cluster.RunAsync("service rollback shop_app", ExitCode.Error);
        await Cluster.RunAsync("stack rollback shop");

        Assert.Equal("1\n", Cluster.RunningContainers("shop_web").Single().ReadFile("/site/page"));
        Assert.Equal("conf:c lib/a:a main:v2 rows:row", await RunInMountAsync(ListFiles));
        Assert.Contains(app, Cluster.ListContainerIds());

        await DeployAsync("sed -i /backup/d compose.yaml; echo v3 >app/main");
        Assert.Equal("conf:c lib/a:a main:v3 rows:row", await RunInMountAsync(ListFiles));
    }

    [Theory]
    [InlineData("./app:/app")]
    [InlineData("${PWD}/app:/app:ro")]
    public async Task Another_owner_or_umask_changes_nothing_unless_the_user_asks(string mount)
    {
        await StartAsync(App.Replace("./app:/app", mount, StringComparison.Ordinal), "chown -R 1000 app");
        await _shop.Git.RunAsync("chown -R 1001 app; chmod -R g+w app");

        await Cluster.RunAsync("plan shop --detailed-exitcode");
        await DeployAsync(options: "--replace-files app/conf");

        Assert.Equal("1000\n1001", await RunInMountAsync("stat -c %u main conf"));
    }

    [Fact]
    public async Task From_git_a_writable_folder_belongs_to_the_user_of_its_service()
    {
        _shop = await FollowedShop.StartAsync();
        await _shop.Git.CommitAsync(
            "app",
            [("compose.yaml", "services: {app: {image: 'sim:runs', user: '1000:50', volumes: ['${PWD}/app:/app']}}")]
        );

        await Cluster.RunAsync(_shop.Follow);

        Assert.Equal("1000:50", await RunInMountAsync("stat -c %u:%g ."));
    }

    [Fact]
    public async Task Edits_arrive_from_a_checkout_whose_own_data_cannot_be_sent()
    {
        await StartAsync();

        var refusal = await DeployAsync(
            $"{Edit}; mkdir app/db; seq 1000 >app/db/1",
            "--max-mount-size 1k",
            ExitCode.Error
        );
        await DeployAsync(options: "--max-mount-size 1k --data-files app/db");
        await DeployAsync("echo new >app/conf", "--max-mount-size 1k");

        Assert.Contains("--data-files ./app/db ", refusal, StringComparison.Ordinal);
        Assert.Equal("conf:new lib/a:a main:v2", await RunInMountAsync(ListFiles));
    }

    [Fact]
    public async Task A_merge_that_stops_halfway_is_finished_before_it_is_rolled_back()
    {
        await StartAsync();
        var folder = Cluster["one"].GetVolumePath(Volume, "");
        await RunInMountAsync("chattr +i main");
        await DeployAsync($"{Edit}; echo new >app/conf", "--detach");
        await Cluster.AdvanceUntilAsync(() => File.ReadAllText($"{folder}/conf") == "new\n");
        await Cluster.RunAsync("stack rollback shop --detach");
        await Cluster.AdvanceAsync(TimeSpan.FromSeconds(3));

        await _shop.Git.RunAsync($"chattr -i {folder}/main");
        await Cluster.AdvanceUntilAsync(() => Cluster.RunningContainers().Count > 0);

        Assert.Equal("conf:c lib/a:a main:v1", await RunInMountAsync(ListFiles));
    }

    [Fact]
    public async Task Services_that_are_deployed_one_by_one_share_their_files()
    {
        await StartAsync(App + "  backup: {image: 'sim:runs', volumes: ['.:/backup:ro']}", options: "--service app");
        await RunInMountAsync("echo row >rows");

        await DeployAsync(options: "--service backup");

        Assert.Equal("row\n", Cluster.RunningContainers("shop_backup").Single().ReadFile("/backup/app/rows"));
        await Cluster.RunAsync("plan shop --service app --detailed-exitcode");
    }

    [Fact]
    public async Task New_code_runs_neither_before_its_migration_nor_after_that_has_failed()
    {
        await StartAsync(App + "  worker: {image: 'sim:runs', volumes: ['./app:/app']}");
        await DeployAsync(
            $"{Edit}; sed -i '/app: /s/}}$/, x-gantry: {{release: {{pre_deploy: migrate}} }} }}/' compose.yaml",
            "--detach"
        );
        await Cluster.AdvanceAsync(TimeSpan.FromSeconds(15));

        Assert.Single(Cluster.RunningContainers()).Exit(1);
        await Cluster.AdvanceAsync(TimeSpan.FromSeconds(15));

        Assert.Equal(
            ["v1\n", "v1\n"],
            Cluster.RunningContainers().Select(container => container.ReadFile("/app/main"))
        );
    }

    [Fact]
    public async Task A_service_keeps_running_until_a_command_has_left_its_files()
    {
        await StartAsync();
        var name = (await Cluster.RunAsync("run -d app import")).Out.Trim();
        await Cluster.AdvanceAsync(TimeSpan.FromSeconds(3));

        Assert.Contains(name, await DeployAsync(Edit, "--timeout 10s", ExitCode.TimedOut), StringComparison.Ordinal);
        Assert.Equal("v1", await RunInMountAsync("cat main"));

        Cluster.RunningContainers(name).Single().Exit(0);
        await Cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
        Assert.Equal("v2", await RunInMountAsync("cat main"));

        Cluster.Client.Input = "dump";
        await Cluster.RunAsync("run -d -T app import", ExitCode.Usage);
    }

    [Fact]
    public async Task A_deleted_file_returns_on_request_and_a_copy_without_git_does_not_keep_a_removed_one()
    {
        await StartAsync();
        await RunInMountAsync("rm main");

        await DeployAsync("git rm -qf app/conf; mv .git hidden", "--replace-files app/main");
        await DeployAsync("mv hidden .git");

        Assert.Equal("lib/a:a main:v1", await RunInMountAsync(ListFiles));
    }

    private async Task StartAsync(string compose = App, string script = "", string options = "")
    {
        _shop = await FollowedShop.StartAsync();
        await Cluster["one"].StopAsync();
        Cluster["one"].Engine.Version = EngineApiVersion.Newest;
        await Cluster["one"].StartAsync();
        await Cluster.AdvanceAsync(TimeSpan.FromSeconds(2));
        await _shop.Git.CommitAsync(
            "app",
            [("compose.yaml", compose), ("app/main", "v1\n"), ("app/conf", "c\n"), ("app/lib/a", "a\n")]
        );
        Cluster.Client.WorkingDirectory = _shop.Git.GetPath("").TrimEnd('/');
        await DeployAsync($"chmod -R a+r app; {script}", options);
    }

    /// <summary>Runs a script in the checkout, and deploys that.</summary>
    private async Task<string> DeployAsync(string script = "", string options = "", int exitCode = ExitCode.Ok)
    {
        await _shop.Git.RunAsync(script);
        var result = await Cluster.RunAsync($"deploy shop --yes {options}".Trim(), exitCode);
        return result.Out + result.Error;
    }

    /// <summary>Runs a script in the folder that the container has mounted.</summary>
    private Task<string> RunInMountAsync(string script) =>
        _shop.Git.RunAsync($"cd {Cluster.RunningContainers("shop_app").Single().Resolve("/app")}; {script}");

    private Task<string> ListKeptAsync() =>
        _shop.Git.RunAsync($"cd {Cluster["one"].GetVolumePath($"{Volume}.stale-*", "")} || exit 0; {ListFiles}");
}
