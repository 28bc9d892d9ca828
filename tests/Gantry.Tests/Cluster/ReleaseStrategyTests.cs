using Gantry.Cli.Output;
using Gantry.Tests.Cluster.Simulation;
using Gantry.Tests.Worker.Docker.Simulated;

namespace Gantry.Tests.Cluster;

/// <summary>How new versions replace old ones, as <c>update_config</c>, <c>rollback_config</c> and <c>x-gantry.release</c> say.</summary>
[Collection(nameof(InProcess))]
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
}
