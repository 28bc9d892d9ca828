using System.Net;
using System.Security.Cryptography;
using System.Text;
using Gantry.Cli.Output;
using Gantry.Host.Streams;
using Gantry.Model.Api;
using Gantry.Model.Deployments;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Sources;

/// <summary>Stacks that follow a git repository.</summary>
public sealed class GitSourceTests
{
    [Fact]
    public async Task A_new_commit_is_deployed_and_named_and_a_poll_without_one_changes_nothing()
    {
        await using var shop = await FollowedShop.StartAsync();
        await shop.Cluster.RunAsync(shop.Follow);
        var (containers, before) = (shop.Cluster.ListContainerIds(), await shop.PollAsync());
        await shop.Git.CommitAsync("readme", [("README.md", "Hello")]);

        var after = await shop.PollAsync();

        Assert.Equal(("current", "readme"), (after.State, after.Commit?.Subject));
        Assert.True(after.FetchedAt > before.FetchedAt);
        Assert.Equal(containers, shop.Cluster.ListContainerIds());
        Assert.Equal(1, (await shop.Cluster.ListAsync<StackItem>("stack ls")).Single().Revision);

        await shop.Git.RunAsync("git checkout -q --orphan new; git branch -M main");
        var forced = await shop.PushAsync("v2");
        await shop.PollAsync();

        shop.AssertRuns("v2");
        Assert.Contains(await shop.Cluster.ListAsync<Deployment>("deployment ls"), d => d.Commit == forced);
        Assert.Contains(
            $"{forced[..8]} v2",
            (await shop.Cluster.RunAsync("stack history shop")).Out,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Commits_are_checked_out_in_the_data_directory_and_none_is_left_there()
    {
        await using var shop = await FollowedShop.StartAsync();
        var checkouts = Path.Combine(shop.Cluster.Nodes[0].Settings.DataDirectory, "checkouts");
        Directory.CreateDirectory(Path.Combine(checkouts, "of-a-killed-manager"));

        await shop.Cluster.RunAsync(shop.Follow);

        await shop.Cluster.AdvanceUntilAsync(() => Directory.GetFileSystemEntries(checkouts).Length == 0);
    }

    [Fact]
    public async Task Files_and_settings_are_read_as_by_a_deploy_from_a_checkout()
    {
        await using var shop = await FollowedShop.StartAsync();
        await shop.Git.CommitAsync("lib", [("page", "from the submodule")], "lib");
        await shop.Git.RunAsync("git -c protocol.file.allow=always submodule -q add ../lib site/lib");
        await shop.Git.CommitAsync(
            "files",
            [
                (
                    "deploy/compose.yaml",
                    "services: {web: {image: 'sim:runs', environment: [A=$A], volumes: ['../site:/site:ro']}}"
                ),
                ("deploy/.env", "A=default"),
                ("deploy/live.env", "A=live"),
                ("site/index", "exported"),
                (".gitattributes", "site/index export-ignore"),
            ]
        );
        await shop.Git.RunAsync("git tag -am release v1.0");

        await shop.Cluster.RunAsync($"{shop.Follow} -f deploy/compose.yaml --ref v1.0");
        var web = shop.Cluster.RunningContainers().Single();
        Assert.Equal(
            ("default", "exported", "from the submodule"),
            (web.GetVariable("A"), web.ReadFile("/site/index"), web.ReadFile("/site/lib/page"))
        );
        Assert.True(File.GetUnixFileMode(web.Resolve("/site/index")).HasFlag(UnixFileMode.OtherRead));

        await shop.Cluster.RunAsync($"{shop.Follow} -f deploy/compose.yaml --ref v1.0 --env-file deploy/live.env");
        Assert.Equal("current", (await shop.PollAsync()).State);
        Assert.Equal("live", shop.Cluster.RunningContainers().Single().GetVariable("A"));
    }

    [Fact]
    public async Task A_bad_commit_leaves_the_stack_running_is_notified_once_and_is_not_tried_again()
    {
        await using var shop = await FollowedShop.StartAsync();
        await using var alerts = await AlertReceiver.StartAsync(shop.Cluster);
        await shop.Cluster.RunAsync(shop.Follow);

        await shop.Git.CommitAsync("typo", [("compose.yaml", "services: {web: {imgae: hunter2}}")]);
        await shop.PollAsync();
        var refused = await shop.PollAsync();
        Assert.Equal("refused", refused.State);
        Assert.Contains("compose.yaml:1:", refused.Problem, StringComparison.Ordinal);

        await shop.PushAsync("bad2");
        await shop.PollAsync();
        Assert.Equal("failed", (await shop.PollAsync()).State);

        shop.AssertRuns("v1");
        Assert.Equal(["v1", "bad2"], await shop.ListDeployedAsync());
        Assert.Equal(["commit_refused shop", "over commit_refused shop", "release_failed shop"], alerts.Keys.Order());
        Assert.DoesNotContain("hunter2", alerts.Messages[0].Alert.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_rollback_outlasts_the_end_of_its_pause_and_a_stop_or_a_pause_holds_commits_back()
    {
        await using var shop = await FollowedShop.StartAsync();
        await shop.Cluster.RunAsync(shop.Follow);
        await shop.PushAsync("v2");
        await shop.PollAsync();

        await shop.Cluster.RunAsync("stack rollback shop --yes");
        await shop.Cluster.RunAsync("source resume shop");
        Assert.Equal("held", (await shop.PollAsync()).State);
        shop.AssertRuns("v1");

        await shop.Cluster.RunAsync("stack stop shop");
        await shop.PushAsync("v3");
        await shop.PollAsync();
        Assert.Empty(shop.Cluster.RunningContainers());
        await shop.Cluster.RunAsync("stack start shop");
        await shop.Cluster.AdvanceUntilAsync(() => shop.Cluster.ListVersions() is ["1 v3", "2 v3", "3 v3"]);

        await shop.Cluster.RunAsync("source pause shop");
        await shop.PushAsync("v4");
        Assert.Equal("paused", (await shop.PollAsync()).State);
        shop.AssertRuns("v3");
        await shop.Cluster.RunAsync("source resume shop");
        await shop.Cluster.AdvanceUntilAsync(() => shop.Cluster.ListVersions() is ["1 v4", "2 v4", "3 v4"]);

        await shop.Cluster.RunAsync("stack rm shop --yes");
        Assert.Empty(await shop.Cluster.ListAsync<SourceItem>("source ls"));
    }

    [Fact]
    public async Task A_commit_that_takes_away_a_volume_or_all_services_waits_for_a_person()
    {
        await using var shop = await FollowedShop.StartAsync();
        await PushVolumeAsync("data");
        await shop.Cluster.RunAsync(shop.Follow);
        var containers = shop.Cluster.ListContainerIds();

        shop.Cluster.RunningContainers().Single().WriteFile("/d/rows", "orders");
        await shop.Git.CommitAsync("empty", [("compose.yaml", "services: {}")]);
        Assert.Equal("refused", (await shop.PollAsync()).State);
        await shop.Git.CommitAsync("no database", [("compose.yaml", "services: {web: {image: 'sim:runs'}}")]);
        Assert.Matches("'gantry source sync shop'.*shop_data", (await shop.PollAsync()).Problem);
        await PushVolumeAsync("renamed");
        var command = (await shop.PollAsync()).Problem!.Split('\'')[1];
        await shop.Cluster.RunAsync("source sync shop", ExitCode.Error);
        Assert.Equal(containers, shop.Cluster.ListContainerIds());

        await shop.Cluster.RunAsync(command["gantry ".Length..]);
        Assert.Equal("shop_renamed", shop.Cluster.RunningContainers().Single().Details.Mounts[0].Name);

        Task PushVolumeAsync(string name) =>
            shop.Git.CommitAsync(
                name,
                [
                    (
                        "compose.yaml",
                        $"services: {{db: {{image: 'sim:runs', volumes: ['{name}:/d']}}}}\nvolumes: {{{name}: {{}}}}"
                    ),
                ]
            );
    }

    [Theory]
    [InlineData("service scale shop_web=0")]
    [InlineData("service rm shop_web --yes")]
    public async Task A_change_by_hand_is_not_current_and_outlasts_an_unrelated_commit(string command)
    {
        await using var shop = await FollowedShop.StartAsync();
        await shop.Cluster.RunAsync(shop.Follow);

        await shop.Cluster.RunAsync(command);
        await shop.Git.CommitAsync("readme", [("README.md", "Hello")]);

        Assert.Equal("held", (await shop.PollAsync()).State);
        Assert.Empty(shop.Cluster.RunningContainers());
    }

    [Fact]
    public async Task Quick_pushes_with_signed_webhooks_deploy_one_at_a_time_and_end_at_the_newest()
    {
        await using var shop = await FollowedShop.StartAsync();
        await shop.Cluster.RunAsync($"{shop.Follow} --interval 24h");
        await shop.Cluster.RunAsync("user create hook --role deployer:shop --no-password");
        var key = (await shop.Cluster.RunAsync("key create hook --user hook --poll-only")).Out.Trim();
        var id = (await shop.Cluster.ListAsync<UserCredentialItem>("key ls")).Single(item => item.Name == "hook").Id;
        using var handler = new SocketsHttpHandler
        {
            ConnectCallback = (_, ct) => SocketDialer.ConnectUnixAsync(shop.Cluster["one"].Settings.SocketPath, ct),
        };
        using var http = new HttpClient(handler);
        Assert.NotEqual(ExitCode.Ok, (await shop.TryRunAsAsync(key, "source ls")).ExitCode);
        Assert.Equal(HttpStatusCode.Unauthorized, await SendAsync("redeploy", "{}"));

        await PushAsync("v2");
        await shop.Cluster.AdvanceUntilAsync(() => shop.Cluster.ListVersions().Contains("1 v2"));
        await PushAsync("v3");
        await PushAsync("v4");
        await shop.Cluster.AdvanceUntilAsync(() => shop.Cluster.ListVersions() is ["1 v4", "2 v4", "3 v4"]);

        Assert.Equal(["v1", "v2", "v4"], await shop.ListDeployedAsync());
        Assert.DoesNotContain(await shop.Cluster.ListAsync<Deployment>("deployment ls"), d =>
            d.State == DeploymentState.Superseded
        );

        async Task PushAsync(string version) =>
            Assert.Equal(HttpStatusCode.OK, await SendAsync("source/poll", await shop.PushAsync(version)));

        async Task<HttpStatusCode> SendAsync(string path, string body)
        {
            using var content = new StringContent(body, Encoding.UTF8, "application/json");
            var signature = HMACSHA256.HashData(
                Encoding.UTF8.GetBytes(key),
                await content.ReadAsByteArrayAsync(TestContext.Current.CancellationToken)
            );
            content.Headers.Add("X-Hub-Signature-256", $"sha256={Convert.ToHexStringLower(signature)}");
            var sending = http.PostAsync(
                new Uri($"http://localhost/v1/stacks/shop/{path}?key={id}"),
                content,
                TestContext.Current.CancellationToken
            );
            await shop.Cluster.AdvanceUntilAsync(() => sending.IsCompleted);
            return (await sending).StatusCode;
        }
    }

    [Fact]
    public async Task A_failed_poll_shows_until_one_succeeds_and_the_token_never_does()
    {
        await using var shop = await FollowedShop.StartAsync();
        shop.Git.Token = "first-token";
        Assert.Contains(
            "--git-token-file",
            (await shop.Cluster.RunAsync(shop.Follow, ExitCode.Error)).Error,
            StringComparison.Ordinal
        );
        Assert.Empty(await shop.Cluster.ListAsync<SourceItem>("source ls"));
        shop.Cluster.WriteFile("token", "first-token\n");
        await shop.Cluster.RunAsync($"{shop.Follow} --git-token-file token");
        await shop.Cluster.RunAsync("secret rotate-key");

        shop.Git.Token = "second-token";
        await shop.PushAsync("v2");
        Assert.Equal("unreachable", (await shop.PollAsync()).State);
        Assert.Equal(["source_unreachable shop Failed"], await shop.Cluster.ListConditionsAsync());
        foreach (var command in (string[])["source ls -o json", "events", "conditions"])
            Assert.DoesNotContain("first-token", (await shop.Cluster.RunAsync(command)).Out, StringComparison.Ordinal);

        shop.Git.Token = "first-token";
        Assert.Equal("current", (await shop.PollAsync()).State);
        shop.AssertRuns("v2");
    }

    [Fact]
    public async Task A_commit_is_deployed_once_although_the_leader_dies_during_its_release()
    {
        await using var shop = await FollowedShop.StartAsync(managers: 3);
        await shop.Cluster.RunAsync($"{shop.Follow} --interval 5s");
        await shop.PushAsync("v2");
        await shop.Cluster.AdvanceUntilAsync(() =>
            shop.Cluster.ListVersions().Exists(version => version.EndsWith("v2", StringComparison.Ordinal))
        );

        shop.Cluster["one"].Kill();
        await shop.Cluster["one"].StartAsync();
        await shop.Cluster.AdvanceUntilAsync(() => shop.Cluster.ListVersions() is ["1 v2", "2 v2", "3 v2"]);
        await shop.PushAsync("v3");
        await shop.Cluster.AdvanceUntilAsync(() => shop.Cluster.ListVersions() is ["1 v3", "2 v3", "3 v3"]);

        Assert.Equal(["v1", "v2", "v3"], await shop.ListDeployedAsync());
    }

    [Fact]
    public async Task Stacks_that_follow_one_repository_share_its_polls()
    {
        await using var shop = await FollowedShop.StartAsync();
        await shop.Cluster.RunAsync(shop.Follow);
        var alone = await CountRequestsAsync();

        await shop.Cluster.RunAsync($"deploy blog --yes --git {shop.Git.GetUrl()}");

        Assert.Equal(alone, await CountRequestsAsync());
        await shop.PushAsync("v2");
        await shop.Cluster.SkipAsync(TimeSpan.FromMinutes(1));
        await shop.Cluster.AdvanceUntilAsync(() =>
            shop.Cluster.ListVersions().Count(version => version.EndsWith("v2", StringComparison.Ordinal)) == 6
        );

        async Task<int> CountRequestsAsync()
        {
            var before = shop.Git.Requests;
            await shop.PollAsync();
            return shop.Git.Requests - before;
        }
    }
}
