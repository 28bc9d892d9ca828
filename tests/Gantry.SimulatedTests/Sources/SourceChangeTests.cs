using Gantry.Cli.Output;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Sources;

/// <summary>How commits and changes by hand affect each other.</summary>
public sealed class SourceChangeTests
{
    [Fact]
    public async Task Each_bad_commit_is_notified_and_an_unrelated_one_repeats_no_failure()
    {
        await using var shop = await FollowedShop.StartAsync();
        await using var alerts = await AlertReceiver.StartAsync(shop.Cluster);
        await shop.Cluster.RunAsync(shop.Follow);
        var bad = VersionedApp.Compose("bad1");
        (string Subject, string Compose, string State)[] commits =
        [
            ("bad", bad, "failed"),
            ("comment", $"# A comment\n{bad}", "failed"),
            ("typo", "services: 1", "refused"),
            ("other typo", "services: 2", "refused"),
            ("revert", bad, "failed"),
            ("also bad", VersionedApp.Compose("bad2"), "failed"),
        ];

        foreach (var (subject, compose, state) in commits)
        {
            await shop.Git.CommitAsync(subject, [("compose.yaml", compose), ("README", subject)]);
            Assert.Equal(state, (await shop.PollAsync()).State);
        }

        await shop.PollAsync();
        Assert.Equal(["v1", "bad", "also bad"], await shop.ListDeployedAsync());
        Assert.Equal(
            ["release_failed", "commit_refused", "commit_refused", "release_failed"],
            alerts.Messages.Where(message => !message.IsResolved).Select(message => message.Alert.Kind)
        );
    }

    [Fact]
    public async Task A_source_shows_the_warnings_of_its_last_commit()
    {
        await using var shop = await FollowedShop.StartAsync();
        await shop.Cluster.RunAsync(shop.Follow);
        const string Compose = "services: {web: {image: 'sim:runs', volumes: ['./site:/site:ro']}}";

        await shop.Git.CommitAsync(
            "pointer",
            [("compose.yaml", Compose), ("site/logo", "version https://git-lfs.github.com/spec/v1\n")]
        );
        Assert.Contains((await shop.PollAsync()).Warnings, warning =>
            warning.Contains("LFS", StringComparison.Ordinal)
        );

        await shop.Git.CommitAsync("picture", [("site/logo", "pixels")]);
        Assert.Empty((await shop.PollAsync()).Warnings);
    }

    [Fact]
    public async Task A_change_of_any_file_that_the_stack_uses_is_deployed()
    {
        await using var shop = await FollowedShop.StartAsync();
        string[] files = [".env", "web.env", "password", "settings", "site/page"];
        const string Compose = """
            services: {web: {image: 'sim:runs', env_file: web.env, secrets: [file, variable], configs: [settings], volumes: ['./site:/site:ro']}}
            secrets: {file: {file: ./password}, variable: {environment: A}}
            configs: {settings: {file: settings}}
            """;
        await shop.Git.CommitAsync("first", [("compose.yaml", Compose), .. files.Select(file => (file, "A=1"))]);
        await shop.Cluster.RunAsync(shop.Follow);
        await shop.Cluster.RunAsync("service scale shop_web=2");

        foreach (var file in files.Prepend("README"))
        {
            await shop.Git.CommitAsync(file, [(file, "A=2")]);
            await shop.PollAsync();
        }

        Assert.Equal(["first", .. files], await shop.ListDeployedAsync());
    }

    [Theory]
    [InlineData("stack rollback shop --yes")]
    [InlineData("service rollback shop_web")]
    public async Task A_rollback_by_hand_pauses_the_source_until_it_is_resumed(string rollback)
    {
        await using var shop = await FollowedShop.StartAsync();
        await shop.Cluster.RunAsync(shop.Follow);
        await shop.PushAsync("v2");
        await shop.PollAsync();

        Assert.Contains("source resume shop", (await shop.Cluster.RunAsync(rollback)).Error, StringComparison.Ordinal);
        await shop.PushAsync("v3");
        Assert.Equal("paused", (await shop.PollAsync()).State);
        Assert.Equal(["source_paused shop Paused"], await shop.Cluster.ListConditionsAsync());
        shop.AssertRuns("v1");

        await shop.Cluster.RunAsync("source resume shop");
        await shop.PollAsync();
        shop.AssertRuns("v3");
        Assert.Empty(await shop.Cluster.ListConditionsAsync());
    }

    [Fact]
    public async Task A_new_token_keeps_the_ref_the_pause_and_a_change_by_hand()
    {
        await using var shop = await FollowedShop.StartAsync();
        var cluster = shop.Cluster;
        await shop.Git.RunAsync("git branch release");
        await shop.PushAsync("v2");
        await cluster.RunAsync($"{shop.Follow} --ref release");
        await cluster.RunAsync("source pause shop");
        await cluster.RunAsync("service scale shop_web=1");
        shop.Git.Token = "new";
        cluster.WriteFile("token", "wrong");
        await cluster.RunAsync("source update shop --git-token-file token", ExitCode.Error);
        cluster.WriteFile("token", "new");

        Assert.Contains(
            "--ref release",
            (await cluster.RunAsync($"{shop.Follow} --git-token-file token", ExitCode.Error)).Error,
            StringComparison.Ordinal
        );
        await cluster.RunAsync("source update shop --git-token-file token");
        var source = await shop.PollAsync();
        Assert.Equal(("paused", "release"), (source.State, source.Settings.Ref));
        Assert.Equal(["1 v1"], cluster.ListVersions());

        await cluster.RunAsync($"{shop.Follow} --ref release");
        await cluster.RunAsync("source update shop --ref ''");
        Assert.Equal("paused", (await shop.PollAsync()).State);
        shop.AssertRuns("v1");
        await cluster.RunAsync("source resume shop");
        await shop.PollAsync();
        shop.AssertRuns("v2");
    }

    [Fact]
    public async Task A_failed_release_without_a_rollback_is_current_once_it_has_recovered()
    {
        await using var shop = await FollowedShop.StartAsync();
        await shop.Git.CommitAsync("early", [("compose.yaml", "services: {web: {image: 'late:1'}}")]);
        await shop.Cluster.TryRunAsync(shop.Follow);
        Assert.Equal("failed", (await shop.PollAsync()).State);

        shop.PushImage("late:1", "1");
        await shop.Cluster.AdvanceUntilAsync(() => shop.Cluster.RunningContainers() is [{ IsHealthy: true }]);

        Assert.Equal("current", (await shop.PollAsync()).State);
    }
}
