using System.Globalization;
using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing.Engine;
using Gantry.Worker.ContainerLogs;

namespace Gantry.SimulatedTests.Tasks;

/// <summary>Logs outlive their containers, and whatever is missing from them is named.</summary>
public sealed class KeptLogTests
{
    private const string ReadOperation = "read the logs of container";

    [Fact]
    public async Task Logs_survive_deploys_and_a_restart_of_the_node_and_expire_after_a_week()
    {
        await using var cluster = await StartAsync();
        await DeployAsync(cluster, 1, 2, 3, 4, 5, 6);
        cluster["one"].Kill();
        await cluster["one"].StartAsync();

        Assert.Equal(3, cluster["one"].Engine.ListContainers().Count);
        Assert.Equal(GetOutput(1, 2, 3, 4, 5, 6), await ReadAsync(cluster, "logs shop_web"));
        Assert.Equal(["end 3", "end 4", "end 5", "end 6"], await ReadAsync(cluster, "logs shop --tail 1"));

        await cluster.SkipAsync(TimeSpan.FromDays(6));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(11));
        Assert.Equal(GetOutput(1, 2, 3, 4, 5, 6), await ReadAsync(cluster, "logs shop"));
        await cluster.SkipAsync(TimeSpan.FromDays(2));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(11));
        Assert.Equal(GetOutput(4, 5, 6), await ReadAsync(cluster, "logs shop --since 9d", ExitCode.Partial));
    }

    [Fact]
    public async Task Searches_and_ranges_cover_kept_and_live_logs_alike()
    {
        await using var cluster = await StartAsync();
        await DeployAsync(cluster, 1);
        var since = $"--since {cluster["one"].Clock.GetUtcNow():O}";
        await DeployAsync(cluster, 2, 3, 4, 5);

        Assert.Equal(["start 1", "start 5"], await ReadAsync(cluster, "logs shop --grep 'START [15]' -i --tail 1"));
        Assert.Equal(
            GetOutput(1)[..3].Concat(GetOutput(5)[..3]),
            await ReadAsync(cluster, "logs shop --grep 'error [15]' -C 1")
        );
        Assert.Equal(GetOutput(2, 3, 4, 5), await ReadAsync(cluster, $"logs shop {since}"));
        Assert.Equal(GetOutput(1), await ReadAsync(cluster, $"logs shop --until {since.Split(' ')[1]}"));
        await cluster.RunAsync("logs shop -C 1", ExitCode.Usage);
        Assert.Contains(
            "regular expression",
            (await cluster.TryRunAsync("logs shop --grep (")).Error,
            StringComparison.Ordinal
        );

        var following = cluster.Client.RunAsync($"logs shop_web -f --no-prefix --grep start {since}".Split(' '));
        await DeployAsync(cluster, 6);
        await cluster.RunAsync("stack rm shop --yes");
        await cluster.AdvanceUntilAsync(() => following.IsCompleted, "the end of the logs");
        Assert.Equal("start 2\nstart 3\nstart 4\nstart 5\nstart 6\n", (await following).Out);
    }

    [Fact]
    public async Task A_search_that_runs_out_of_time_says_so()
    {
        await using var cluster = await StartAsync();
        await DeployAsync(cluster, 1);
        cluster["one"].Engine.Gate.Duration = call => TimeSpan.FromSeconds(call.Operation == ReadOperation ? 2 : 0);

        var result = await cluster.RunAsync("logs shop --grep start --grep-timeout 1s", ExitCode.Error);

        Assert.Contains("--grep-timeout", result.Error, StringComparison.Ordinal);
        Assert.Equal(["start 1"], await ReadAsync(cluster, "logs shop --grep start"));
    }

    [Fact]
    public async Task The_event_of_a_failed_release_leads_to_its_lines_after_the_task_is_forgotten()
    {
        await using var cluster = await StartAsync();
        await DeployAsync(cluster, 1);
        cluster.AddImage("broken", _ => new SimulatedImage
        {
            RunsFor = TimeSpan.Zero,
            ExitCode = 1,
            Output = ["Traceback"],
        });
        await cluster.DeployAsync("shop", "services: {web: {image: broken}}", "--detach");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));
        await DeployAsync(cluster, 2, 3, 4, 5, 6, 7);

        var crash = (await cluster.ListAsync<EventItem>("events --since 1h --until 0s"))
            .First(item => item.Event.Type is "task.failed" or "task.restarted")
            .Event;
        await cluster.RunAsync($"task inspect {crash.TaskId}", ExitCode.NotFound);

        Assert.Equal(["Traceback"], await ReadAsync(cluster, $"logs shop --task {crash.TaskId} --tail 1"));
        await cluster.RunAsync("logs shop --task nosuchtask", ExitCode.NotFound);
    }

    [Fact]
    public async Task Each_start_of_a_crash_loop_and_each_run_of_a_job_can_be_read()
    {
        await using var cluster = await StartAsync();
        var (runs, tasks) = (0, 0);
        cluster.AddImage("report", _ => new SimulatedImage { RunsFor = TimeSpan.Zero, Output = [$"run {++runs}"] });
        cluster.AddImage("loop", _ => new SimulatedImage
        {
            RunsFor = TimeSpan.Zero,
            ExitCode = 1,
            Output = [$"task {++tasks}"],
        });
        await cluster.DeployAsync("jobs", "services: {report: {image: report, deploy: {mode: replicated-job}}}");
        while (runs < 5)
            await cluster.RunAsync("job run jobs_report");
        await cluster.DeployAsync("shop", "services: {web: {image: loop, restart: always}}", "--detach");
        for (var minute = 0; minute < 60 && tasks < 5; minute++)
            await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.Equal(["run 1"], await ReadAsync(cluster, "job logs jobs_report --run 1"));
        Assert.Equal(["task 1", "task 2", "task 3"], (await ReadAsync(cluster, "logs shop")).Distinct().Take(3));
    }

    [Fact]
    public async Task A_new_stack_does_not_get_the_logs_of_a_removed_one_of_its_name_or_of_another_stack()
    {
        await using var cluster = await StartAsync();
        await DeployAsync(cluster, 1);
        var task = Assert.Single(await cluster.ListAsync<TaskItem>("ps shop")).Id;
        await cluster.DeployAsync("sho", Compose(9));
        await cluster.RunAsync("stack rm shop --yes");
        await DeployAsync(cluster, 2);

        Assert.Single(ListFiles(cluster["one"]));
        Assert.Equal(GetOutput(2), await ReadAsync(cluster, "logs shop"));
        Assert.Equal(GetOutput(2), await ReadAsync(cluster, "logs shop_web"));
        await cluster.RunAsync($"logs shop --task {task}", ExitCode.NotFound);
        await cluster.RunAsync($"logs sho --task {task}", ExitCode.NotFound);
    }

    [Fact]
    public async Task An_absent_node_is_named_and_its_logs_return_with_it()
    {
        await using var cluster = await StartAsync(nodes: 2);
        await cluster.DeployAsync(
            "shop",
            """
            services:
              web: {image: app, environment: {V: 1}, deploy: {placement: {constraints: [node.hostname == two]}}}
              db: {image: 'sim:runs', deploy: {placement: {constraints: [node.hostname == one]}}}
            """
        );
        await cluster.RunAsync("service rm shop_web --yes");
        cluster["two"].Disconnect();

        Assert.Contains(
            "Node two",
            (await cluster.RunAsync("logs shop", ExitCode.Error)).Error,
            StringComparison.Ordinal
        );

        cluster["two"].Reconnect();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));
        Assert.Equal(GetOutput(1), await ReadAsync(cluster, "logs shop"));
    }

    [Theory]
    [InlineData("truncated")]
    [InlineData("unwritable")]
    [InlineData("engine hangs")]
    public async Task A_fault_blocks_no_removal_and_is_named(string fault)
    {
        await using var cluster = await StartAsync();
        var node = cluster["one"];
        if (fault == "unwritable")
            File.Create(GetFolder(node)).Close();
        if (fault == "engine hangs")
            node.Engine.Gate.Duration = call => TimeSpan.FromDays(call.Operation == ReadOperation ? 1 : 0);

        await DeployAsync(cluster, 1, 2, 3, 4);
        await cluster.AdvanceUntilAsync(() => node.Engine.ListContainers().Count == 3, "the removal");
        node.Engine.Gate.Duration = _ => TimeSpan.Zero;
        if (fault == "truncated")
        {
            await using var file = File.OpenWrite(Assert.Single(ListFiles(node)));
            file.SetLength(20);
        }

        Assert.Equal(GetOutput(2, 3, 4), await ReadAsync(cluster, "logs shop", ExitCode.Partial));
    }

    [Fact]
    public async Task A_log_that_the_limit_has_displaced_is_named()
    {
        await using var cluster = await StartAsync();
        var node = cluster["one"];
        node.Kill();
        node.Settings = node.Settings with { LogRetention = LogRetention.Default with { ServiceBytes = 5_000 } };
        await node.StartAsync();

        await DeployAsync(cluster, 1, 2, 3, 4, 5);

        Assert.Contains(
            "--keep-logs-service-size",
            (await cluster.RunAsync("logs shop")).Error,
            StringComparison.Ordinal
        );
        Assert.Equal(GetOutput(2, 3, 4, 5), await ReadAsync(cluster, "logs shop --since 1h", ExitCode.Partial));
    }

    [Fact]
    public async Task A_full_disk_drops_kept_logs()
    {
        await using var cluster = await StartAsync();
        await cluster["one"].MoveToSmallDiskAsync();
        await DeployAsync(cluster, 1, 2, 3, 4);

        cluster["one"].FillDisk(affectsEngine: false);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(11));
        cluster["one"].FreeDisk();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));

        Assert.Equal(GetOutput(2, 3, 4), await ReadAsync(cluster, "logs shop --since 1h", ExitCode.Partial));
    }

    [Fact]
    public async Task The_driver_none_keeps_nothing()
    {
        await using var cluster = await StartAsync();
        await cluster.DeployAsync(
            "shop",
            "services: {web: {image: app, environment: {V: 1}, logging: {driver: none}}}"
        );

        await cluster.RunAsync("stack rm shop --yes");

        Assert.False(Path.Exists(GetFolder(cluster["one"])));
    }

    private static string[] GetOutput(params int[] versions) =>
        [.. versions.SelectMany(v => (string[])[$"start {v}", $"error {v}", $"später {v}", $"end {v}"])];

    private static string Compose(int version) =>
        "services: {web: {image: app, environment: {V: " + version + "}, deploy: {update_config: {monitor: 1ms}}}}";

    private static string GetFolder(TestNode node) =>
        Path.Combine(node.Settings.DataDirectory, KeptLogStore.FolderName);

    private static string[] ListFiles(TestNode node) =>
        Directory.GetFiles(GetFolder(node), "*", SearchOption.AllDirectories);

    private static async Task<TestCluster> StartAsync(int nodes = 1)
    {
        var cluster = await TestCluster.StartAsync(nodes);
        cluster.AddImage("app", variables => new SimulatedImage
        {
            Output = GetOutput(int.Parse(variables["V"], CultureInfo.InvariantCulture)),
        });
        return cluster;
    }

    private static async Task DeployAsync(TestCluster cluster, params int[] versions)
    {
        foreach (var version in versions)
        {
            await cluster.DeployAsync("shop", Compose(version));
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
        }
    }

    private static async Task<string[]> ReadAsync(TestCluster cluster, string command, int exitCode = ExitCode.Ok) =>
        (await cluster.RunAsync($"{command} --no-prefix", exitCode)).Out.Split(
            '\n',
            StringSplitOptions.RemoveEmptyEntries
        );
}
