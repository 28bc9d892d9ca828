using Gantry.Cli.Output;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing.Engine;

namespace Gantry.SimulatedTests.Stacks;

/// <summary>How new versions replace old ones, as <c>update_config</c>, <c>rollback_config</c> and <c>x-gantry.release</c> say.</summary>
public sealed class ReleaseStrategyTests
{
    [Fact]
    public async Task A_canary_stops_at_each_step_until_it_is_promoted_or_its_pause_is_over()
    {
        const string Canary = "strategy: canary, steps: [{percent: 30}, {percent: 60, pause: 20s}]";
        await using var cluster = await VersionedApp.StartClusterAsync();
        await cluster.DeployAsync("shop", VersionedApp.Compose("v1", release: Canary));

        await cluster.DeployAsync("shop", VersionedApp.Compose("v2", release: Canary), "--detach");

        // The watch ends when the deployment needs a user.
        Assert.Contains(
            "canary at 30 %",
            (await cluster.RunAsync("deployment watch shop")).Out,
            StringComparison.Ordinal
        );
        var record = (await cluster.RunAsync("deployment inspect shop")).Out;
        Assert.Contains("canary at 30 %", record, StringComparison.Ordinal);
        Assert.Contains("\"needsUser\": true", record, StringComparison.Ordinal);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(60));
        Assert.Equal(["1 v2", "2 v1", "3 v1"], cluster.ListVersions());
        await cluster.RunAsync("deployment promote shop");
        Assert.Contains(
            "canary at 60 %",
            (await cluster.RunAsync("deployment watch shop")).Out,
            StringComparison.Ordinal
        );
        Assert.Equal(["1 v2", "2 v2", "3 v2"], cluster.ListVersions());
    }

    [Fact]
    public async Task A_failure_pauses_the_update_or_lets_it_continue_with_the_other_tasks()
    {
        await using var cluster = await VersionedApp.StartClusterAsync();
        await cluster.DeployAsync("shop", VersionedApp.Compose("v1"));

        await cluster.DeployAsync(
            "shop",
            VersionedApp.Compose("bad2", "update_config: {failure_action: pause}"),
            exitCode: ExitCode.DeploymentFailed
        );
        await cluster.AdvanceUntilAsync(() => cluster.ListVersions() is ["1 bad2", "2 v1", "3 v1"]);
        Assert.Contains("degraded: ", (await cluster.RunAsync("service ls")).Out, StringComparison.Ordinal);

        // One of three tasks may fail: its old one serves on.
        await cluster.DeployAsync(
            "shop",
            VersionedApp.Compose("bad2", "update_config: {max_failure_ratio: 0.4}"),
            "--detach"
        );
        await cluster.AdvanceUntilAsync(() => cluster.ListVersions() is [.., "2 v1", "3 bad2"]);

        // Any number may fail.
        await cluster.DeployAsync(
            "shop",
            VersionedApp.Compose("bad1", "update_config: {failure_action: continue}"),
            "--detach"
        );
        await cluster.AdvanceUntilAsync(() => cluster.ListVersions() is [.., "1 bad2", "2 bad1", "3 bad1"]);
    }

    [Fact]
    public async Task A_failed_update_rolls_back_according_to_its_rollback_config()
    {
        const string Rules =
            "update_config: {parallelism: 2, order: start-first, delay: 2s}, rollback_config: {parallelism: 1, order: stop-first, delay: 1s, monitor: 2s}";
        await using var cluster = await VersionedApp.StartClusterAsync();
        await cluster.DeployAsync("shop", VersionedApp.Compose("v1", Rules));
        cluster.History.Clear();

        await cluster.DeployAsync("shop", VersionedApp.Compose("bad3", Rules), exitCode: ExitCode.DeploymentFailed);

        var story = cluster
            .History.Select(c => $"{(c.IsRunning ? "start" : "stop")} {VersionedApp.Describe(c)}")
            .Where(step => step != "stop 3 bad3")
            .ToList();
        Assert.Equal(["start 1 bad3", "start 2 bad3"], story[..2].Order());
        Assert.Equal(["start 3 bad3", "stop 1 v1", "stop 2 v1"], story[2..5].Order());
        Assert.Equal(["stop 1 bad3", "start 1 v1", "stop 2 bad3", "start 2 v1"], story[5..]);
    }

    [Theory]
    [InlineData("failure_action: continue")]
    [InlineData("max_failure_ratio: 0.4")]
    public async Task A_failing_rollback_is_retried_if_the_rollback_config_tolerates_failures(string rule)
    {
        var rules = $"update_config: {{order: start-first}}, rollback_config: {{order: start-first, {rule}}}";
        var isOldVersionBroken = false;
        await using var cluster = await TestCluster.StartAsync();
        cluster.AddImage("app", variables =>
            isOldVersionBroken && variables["VERSION"] == "v1"
                ? new SimulatedImage { RunsFor = TimeSpan.Zero, ExitCode = 1 }
                : VersionedApp.SelectBehaviour(variables)
        );
        await cluster.DeployAsync("shop", VersionedApp.Compose("v1", rules));
        isOldVersionBroken = true;

        await cluster.DeployAsync("shop", VersionedApp.Compose("bad2", rules), "--detach");
        await cluster.AdvanceUntilAsync(() => cluster.History.Any(container => container.Details.State.ExitCode == 1));
        Assert.Contains("1 bad2", cluster.ListVersions());
        isOldVersionBroken = false;

        await cluster.AdvanceUntilAsync(() => cluster.ListVersions() is ["1 v1", "2 v1", "3 v1"]);
    }

    [Fact]
    public async Task A_blue_green_release_switches_when_all_new_tasks_work_and_one_that_fails_never_serves()
    {
        await using var cluster = await TestCluster.StartAsync();

        // The other new tasks are healthy for a while before one fails.
        cluster.AddImage("app", variables =>
            VersionedApp.SelectBehaviour(variables) == VersionedApp.Healthy
                ? VersionedApp.Healthy
                : new SimulatedImage { UnhealthyAfter = TimeSpan.FromSeconds(5) }
        );
        await cluster.DeployAsync("shop", Compose("v1", "1m"));

        await cluster.DeployAsync("shop", Compose("v2", "1m"));

        Assert.Equal(["1 v1", "1 v2", "2 v1", "2 v2", "3 v1", "3 v2"], cluster.ListVersions());
        cluster.Stepped += AssertOnlyV2Serves;
        await cluster.DeployAsync("shop", Compose("bad2", "1m"), exitCode: ExitCode.DeploymentFailed);
        await cluster.AdvanceUntilAsync(() => cluster.ListVersions() is ["1 v2", "2 v2", "3 v2"]);
        cluster.Stepped -= AssertOnlyV2Serves;

        cluster.History.Clear();
        await cluster.DeployAsync("shop", Compose("v3", "1s"));
        await cluster.AdvanceUntilAsync(() => cluster.ListVersions() is ["1 v3", "2 v3", "3 v3"]);
        Assert.Equal([true, true, true, false, false, false], cluster.History.Select(c => c.IsRunning));

        void AssertOnlyV2Serves() =>
            Assert.Equal(["v2", "v2", "v2"], cluster["one"].GetBackends(8080).Select(c => c?.GetVariable("VERSION")));

        static string Compose(string version, string keepOld) =>
            VersionedApp.Compose(version, release: $"strategy: blue-green, keep_old: {keepOld}")
            + "\n    ports: ['8080:80']";
    }

    [Fact]
    public async Task A_pre_deploy_command_runs_once_before_tasks_are_replaced_and_its_failure_aborts_the_release()
    {
        const string Release = "pre_deploy: [migrate]";
        await using var cluster = await VersionedApp.StartClusterAsync();
        cluster.Stepped += () =>
            cluster
                .RunningContainers("shop_web-pre-deploy")
                .ForEach(job => job.Exit(job.GetVariable("VERSION") == "bad" ? 1 : 0));
        await cluster.DeployAsync("shop", Compose("v1"));
        await cluster.DeployAsync("shop", Compose("v2"));

        var failed = await cluster.DeployAsync("shop", Compose("bad"), exitCode: ExitCode.DeploymentFailed);

        Assert.Contains("shop_web-pre-deploy.1 failed: Exited with code 1.", failed.Error, StringComparison.Ordinal);
        Assert.Contains(
            "\"exitCode\": 1",
            (await cluster.RunAsync("deployment inspect shop")).Out,
            StringComparison.Ordinal
        );
        Assert.Equal(["migrate v1", "v1", "v1", "v1", "migrate v2", "v2", "v2", "v2", "migrate bad"], ListStarts());
        Assert.All(cluster.History, container => Assert.Equal("shop_log", container.Details.Mounts.Single().Name));

        // A rollback counts against a deployment that begins at the same instant.
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));

        // Restarting the current version does not run the migration of the abandoned one.
        cluster.History.Clear();
        await cluster.RunAsync("service restart shop_web");
        Assert.Equal(["v2", "v2", "v2"], ListStarts());

        IEnumerable<string> ListStarts() =>
            from container in cluster.History
            where container.IsRunning
            select (container.Details.Config.Cmd is ["migrate"] ? "migrate " : "") + container.GetVariable("VERSION");

        static string Compose(string version) =>
            VersionedApp.Compose(version, release: Release) + "\n    volumes: ['log:/log']\nvolumes: {log: {}}";
    }
}
