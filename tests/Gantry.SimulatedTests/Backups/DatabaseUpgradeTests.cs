using System.Text.RegularExpressions;
using Gantry.Cli.Output;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing;
using Gantry.Testing.Engine;

namespace Gantry.SimulatedTests.Backups;

/// <summary>A Redis whose version 8 converts the data at its start, after which version 7 exits.</summary>
public sealed partial class DatabaseUpgradeTests
{
    private const string Policy = "x-gantry: {backup: {schedule: '0 0 1 1 *', keep: 1, command: [save]}}";

    private int _saveExitCode;
    private bool _isNewHealthy = true;

    [Fact]
    public async Task The_data_is_backed_up_before_any_service_changes_and_that_backup_stays_for_a_week()
    {
        await using var cluster = await StartAsync(Policy);
        cluster.StartedOrEnded += _ => Assert.NotEmpty(cluster["one"].State!.GetAll<Model.Backups.VolumeBackup>());

        var deployed = await cluster.DeployAsync("shop", Compose(8, Policy));

        Assert.DoesNotContain("no way back", deployed.Error, StringComparison.Ordinal);
        Assert.Equal("format 7", (await cluster.RunAsync("backup cat shop_data dump.rdb")).Out);
        await cluster.RunAsync("backup run shop_db --no-pin");
        Assert.Contains("before upgrade", (await cluster.RunAsync("backup ls")).Out, StringComparison.Ordinal);
        await cluster.SkipAsync(TimeSpan.FromDays(8));
        await cluster.RunAsync("backup run shop_db --no-pin");
        Assert.DoesNotContain("before upgrade", (await cluster.RunAsync("backup ls")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_failed_backup_stops_the_release_before_it_changes_anything_until_that_is_accepted()
    {
        await using var cluster = await StartAsync(Policy);
        var before = cluster.ListContainerIds();
        _saveExitCode = 1;

        var failed = await cluster.DeployAsync("shop", Compose(8, Policy), exitCode: ExitCode.DeploymentFailed);
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(before, cluster.ListContainerIds());

        await cluster.DeployAsync("shop", Compose(8, Policy), AcceptRegex().Match(failed.Error).Value);
        Assert.Equal("format 8", ReadData(cluster));
    }

    [Theory]
    [InlineData("", "there is no way back")]
    [InlineData("x-gantry: {backup: {schedule: 'off'}}", "there is no way back")]
    [InlineData(Policy, "because it is not running")]
    public async Task A_plan_says_why_no_backup_is_made(string policy, string expected)
    {
        await using var cluster = await StartAsync(policy);
        if (policy == Policy)
            await cluster.RunAsync("backup run shop_db");
        await cluster.RunAsync("service scale shop_db=0");
        _saveExitCode = 1;

        var plan = await cluster.DeployAsync("shop", Compose(8, policy), "--dry-run");
        await cluster.DeployAsync("shop", Compose(8, policy));

        Assert.Contains(expected, plan.Out + plan.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_deploy_that_keeps_the_image_needs_no_backup()
    {
        await using var cluster = await StartAsync(Policy);
        _saveExitCode = 1;

        await cluster.DeployAsync("shop", Compose(7, $"hostname: other, {Policy}"));
    }

    [Fact]
    public async Task An_update_by_hand_needs_a_recent_backup()
    {
        await using var cluster = await StartAsync(Policy);

        var refused = await cluster.RunAsync("service update shop_db --image redis:8", ExitCode.Error);

        await FollowAsync(cluster, refused.Error);
        await cluster.RunAsync("service update shop_db --image redis:8");
    }

    [Fact]
    public async Task A_rollback_waits_for_no_backup_and_names_the_one_from_before()
    {
        await using var cluster = await StartAsync(Policy);
        await cluster.DeployAsync("shop", Compose(8, Policy));
        _saveExitCode = 1;

        var rollback = await cluster.RunAsync("stack rollback shop --yes --detach");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));

        Assert.Contains("gantry backup restore", rollback.Error, StringComparison.Ordinal);
        Assert.Equal("7", Assert.Single(cluster.RunningContainers("shop_web")).GetVariable("VERSION"));
    }

    [Theory]
    [InlineData("stack rollback shop --yes")]
    [InlineData("service rollback shop_db")]
    public async Task A_requested_rollback_whose_image_cannot_read_the_data_fails_with_the_way_back(string command)
    {
        await using var cluster = await StartAsync(Policy);
        await cluster.DeployAsync("shop", Compose(8, Policy));

        var plan = await cluster.RunAsync($"{command} --dry-run");
        var accept = (plan.Out + plan.Error).Split("--accept ")[1].Split('\n')[0];

        var failed = await cluster.RunAsync($"{command} --accept {accept}", ExitCode.DeploymentFailed);

        var explained = await cluster.TryRunAsync("explain shop_db");
        Assert.Contains("gantry backup restore", explained.Out, StringComparison.Ordinal);
        await FollowAsync(cluster, failed.Error[failed.Error.LastIndexOf("error:", StringComparison.Ordinal)..]);
        var deployed = await cluster.DeployAsync("shop", Compose(7, Policy));
        Assert.Equal("format 7", ReadData(cluster));
        Assert.DoesNotContain("gantry backup restore", deployed.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_plan_names_the_backup_that_comes_first()
    {
        await using var cluster = await StartAsync(Policy);

        var plan = await cluster.DeployAsync("shop", Compose(8, Policy), "--dry-run");

        Assert.Contains("backed up first", plan.Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(7, "stack rm shop --yes", false)]
    [InlineData(8, "stack rm shop --yes", true)]
    [InlineData(8, "stack rm shop --volumes --yes", false)]
    public async Task Another_image_for_the_data_of_a_removed_stack_gets_a_warning(
        int version,
        string removal,
        bool warns
    )
    {
        await using var cluster = await StartAsync("");
        await cluster.RunAsync(removal);

        var plan = await cluster.DeployAsync("shop", Compose(version, ""), "--dry-run");

        Assert.Equal(warns, (plan.Out + plan.Error).Contains("there is no way back", StringComparison.Ordinal));
    }

    [Fact]
    public async Task An_image_with_a_wrong_health_check_runs_again_if_the_old_one_cannot_read_its_data()
    {
        await using var cluster = await StartAsync(Policy);
        var keys = $"healthcheck: {{test: [CMD, wrong]}}, {Policy[..^1]}, release: {{progress_deadline: 1m}}}}";
        _isNewHealthy = false;

        var failed = await cluster.DeployAsync("shop", Compose(8, keys), "--timeout 10m", ExitCode.DeploymentFailed);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(130));

        Assert.DoesNotContain("The update was rolled back", failed.Error, StringComparison.Ordinal);
        Assert.Equal("8", cluster.History.Last(container => container.Service == "shop_db").GetVariable("VERSION"));
        Assert.Contains(
            "gantry backup restore",
            (await cluster.TryRunAsync("explain shop_db")).Out,
            StringComparison.Ordinal
        );
        await FollowAsync(cluster, failed.Error);
        var deployed = await cluster.DeployAsync("shop", Compose(7, Policy));
        Assert.Equal("format 7", ReadData(cluster));
        Assert.DoesNotContain("gantry backup restore", deployed.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_image_that_exits_once_after_its_release_runs_again()
    {
        await using var cluster = await StartAsync("");
        await cluster.DeployAsync("shop", Compose(8, ""));

        Assert.Single(cluster.RunningContainers("shop_db")).Exit(1);
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(2));

        Assert.Equal("8", Assert.Single(cluster.RunningContainers("shop_db")).GetVariable("VERSION"));
        await cluster.DeployAsync("shop", Compose(8, ""));
        Assert.Empty(await cluster.ListConditionsAsync());
    }

    [Fact]
    public async Task If_neither_image_runs_the_failure_names_the_backup()
    {
        await using var cluster = await StartAsync(Policy);
        cluster.Stepped += () =>
            cluster
                .RunningContainers("shop_db")
                .FindAll(db => db.GetVariable("VERSION") == "8")
                .ForEach(db => db.Exit(1));

        var failed = await cluster.DeployAsync("shop", Compose(8, Policy), exitCode: ExitCode.DeploymentFailed);

        await FollowAsync(cluster, failed.Error);
        await cluster.DeployAsync("shop", Compose(7, Policy));
        Assert.Equal("format 7", ReadData(cluster));
    }

    private static string Compose(int version, string keys) =>
        $$"""
            services:
              db: {image: 'redis:{{version}}', environment: {VERSION: {{version}} }, volumes: ['data:/data'], {{keys}} }
              web: {image: 'sim:runs', environment: {VERSION: {{version}} } }
            volumes: {data: {} }
            """;

    private static string GetDataPath(TestCluster cluster) => cluster["one"].GetVolumePath("shop_data", "dump.rdb");

    private static string? ReadData(TestCluster cluster) =>
        File.Exists(GetDataPath(cluster)) ? File.ReadAllText(GetDataPath(cluster)) : null;

    /// <summary>Runs the commands that a message quotes.</summary>
    private static async Task FollowAsync(TestCluster cluster, string message)
    {
        var commands = CommandRegex().Matches(message).Select(match => match.Groups[1].Value).Distinct().ToList();
        Assert.NotEmpty(commands);
        foreach (var command in commands)
            await cluster.RunAsync(
                command.StartsWith("backup restore", StringComparison.Ordinal) ? $"{command} --yes" : command
            );
    }

    [GeneratedRegex(@"--accept no-backup:\S+@[0-9a-f]+")]
    private static partial Regex AcceptRegex();

    [GeneratedRegex("'gantry ((?:backup|service) [^']+)'")]
    private static partial Regex CommandRegex();

    private async Task<TestCluster> StartAsync(string keys)
    {
        await Restic.SkipIfMissingAsync();
        var cluster = await TestCluster.StartAsync();
        var server = new SimulatedImage { Exec = _ => new(_saveExitCode, "") };
        cluster.AddImage("redis:7", _ => server with { Content = "7" });
        cluster.AddImage("redis:8", _ =>
            server with
            {
                Content = "8",
                UnhealthyAfter = _isNewHealthy ? null : TimeSpan.Zero,
            }
        );
        cluster.Stepped += () => Convert(cluster);
        await cluster.DeployAsync("shop", Compose(7, keys));
        return cluster;
    }

    private static void Convert(TestCluster cluster)
    {
        foreach (var db in cluster.RunningContainers("shop_db"))
        {
            var format = $"format {db.GetVariable("VERSION")}";
            if (string.CompareOrdinal(ReadData(cluster), format) > 0)
                db.Exit(1);
            else if (ReadData(cluster) != format)
                File.WriteAllText(GetDataPath(cluster), format);
        }
    }
}
