using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing;

namespace Gantry.SimulatedTests.Sources;

/// <summary>What the git server shows for each commit.</summary>
public sealed class CommitStatusTests
{
    private const string WaitsForImage = "services: {web: {image: 'app:late'}}";

    [Theory]
    [InlineData(false, "failure")]
    [InlineData(true, "failed")]
    public async Task A_commit_is_green_with_the_url_only_if_it_runs(bool isGitLab, string failure)
    {
        var api = new CommitStatusApi(isGitLab);
        await using var shop = await StartAsync(api);
        var routed = VersionedApp
            .Compose("v2")
            .Replace("{release:", "{ingress: {host: shop.test, port: 80}, release:", StringComparison.Ordinal);

        var good = await CommitAsync(shop, routed);
        await WaitForAsync(shop, api, good, "success http://shop.test");
        Assert.Equal(["pending", "success http://shop.test"], api.List(good));

        await WaitForAsync(shop, api, await CommitAsync(shop, $"{routed}\n# unchanged"), "success http://shop.test");
        await WaitForAsync(shop, api, await CommitAsync(shop, "services: {web: {imagee: app}}"), failure);
        var bad = await CommitAsync(shop, routed.Replace("v2", "bad2", StringComparison.Ordinal));
        await WaitForAsync(shop, api, bad, failure);
        Assert.Equal(["pending", failure], api.List(bad));
        Assert.Matches(@"^https://.+/deployments/\w+$", api.FindLink(bad));
        shop.AssertRuns("v2");
    }

    [Fact]
    public async Task A_git_server_that_is_away_delays_no_deploy_and_gets_the_status_from_the_next_leader()
    {
        var api = new CommitStatusApi();
        await using var shop = await StartAsync(api);
        api.Failure = 502;

        var commit = await shop.PushAsync("v2");
        var source = await shop.PollAsync();
        shop.AssertRuns("v2");
        Assert.Equal("current", source.State);
        Assert.Contains("status 502", source.StatusProblem, StringComparison.Ordinal);
        var events = await shop.Cluster.ListAsync<EventItem>("events --since 1h --until 0s");
        Assert.Single(events, item => item.Event.Type == "source.status_failed");

        await shop.Cluster.Nodes[0].StopAsync();
        await shop.Cluster.Nodes[0].StartAsync();
        api.Failure = null;
        await WaitForAsync(shop, api, commit, "success");
        Assert.Null((await shop.PollAsync()).StatusProblem);
    }

    [Theory]
    [InlineData(false, "error")]
    [InlineData(true, "canceled")]
    public async Task A_commit_that_a_newer_one_replaces_does_not_stay_pending(bool isGitLab, string skipped)
    {
        var api = new CommitStatusApi(isGitLab);
        await using var shop = await StartAsync(api);
        api.LosesAnswers = true;
        var waiting = await CommitAsync(shop, WaitsForImage);
        await WaitForAsync(shop, api, waiting, "pending");
        await shop.PollAsync();
        api.LosesAnswers = false;

        await WaitForAsync(shop, api, await shop.PushAsync("v2"), "success");

        await WaitForAsync(shop, api, waiting, skipped);
    }

    [Fact]
    public async Task A_change_by_hand_leaves_the_status_and_a_rollback_makes_it_red()
    {
        var api = new CommitStatusApi();
        await using var shop = await StartAsync(api);
        var commit = await shop.PushAsync("v2");
        await WaitForAsync(shop, api, commit, "success");

        await shop.Cluster.RunAsync("service scale shop_web=2");
        await shop.PollAsync();
        Assert.Equal(["pending", "success"], api.List(commit));

        await shop.Cluster.RunAsync("stack rollback shop --yes");
        await WaitForAsync(shop, api, commit, "failure");
        await shop.Cluster.RunAsync("source sync shop --yes");
        await WaitForAsync(shop, api, commit, "success");
    }

    [Fact]
    public async Task Each_stack_of_a_commit_has_its_own_status()
    {
        var api = new CommitStatusApi();
        await using var shop = await StartAsync(api);
        await shop.Cluster.RunAsync($"deploy staging --yes --git {shop.Git.GetUrl()} --status-token-file status");

        var commit = await shop.PushAsync("v2");
        await shop.PollAsync();

        await shop.Cluster.AdvanceUntilAsync(() =>
            api.List(commit) is [.., "success"] && api.List(commit, "staging") is [.., "success"]
        );
    }

    [Fact]
    public async Task The_two_tokens_are_changed_separately_and_a_wrong_one_is_refused()
    {
        var api = new CommitStatusApi();
        await using var shop = await StartAsync(api);
        var cluster = shop.Cluster;
        shop.Git.Token = "read";
        cluster.WriteFile("read", "read");
        await cluster.RunAsync("source update shop --git-token-file read");
        await WaitForAsync(shop, api, await shop.PushAsync("v2"), "success");

        api.Token = "renewed";
        var refused = await cluster.RunAsync("source update shop --status-token-file status", ExitCode.Error);
        Assert.Contains("status 401", refused.Error, StringComparison.Ordinal);
        cluster.WriteFile("status", api.Token);
        await cluster.RunAsync("source update shop --status-token-file status");
        await WaitForAsync(shop, api, await shop.PushAsync("v3"), "success");
        Assert.DoesNotContain(api.Token, (await cluster.RunAsync("source inspect shop")).Out, StringComparison.Ordinal);

        await cluster.RunAsync("source update shop --status-token-file ''");
        var silent = await shop.PushAsync("v4");
        var source = await shop.PollAsync();
        Assert.Equal(("current", false), (source.State, source.PostsStatuses));
        Assert.Empty(api.List(silent));
    }

    [Theory]
    [InlineData("${TAG}", "TAG=v3", "${TAG}", "TAG=v4")]
    [InlineData("${TAG:-v3}", "", "${TAG:-v4}", "")]
    public async Task A_commit_is_not_green_while_a_stored_variable_hides_its_change(
        string first,
        string firstFile,
        string second,
        string secondFile
    )
    {
        var api = new CommitStatusApi();
        await using var shop = await StartAsync(api);
        await WaitForAsync(shop, api, await PushAsync(first, firstFile), "success");
        await shop.Cluster.RunAsync("env set -p shop TAG=v3 --yes");

        var commit = await PushAsync(second, secondFile);
        await WaitForAsync(shop, api, commit, "failure");
        Assert.Equal(["variable_hidden shop NotDeclared"], await shop.Cluster.ListConditionsAsync());

        await shop.Cluster.RunAsync("env rm -p shop TAG --yes");
        await WaitForAsync(shop, api, commit, "success");
        shop.AssertRuns("v4");

        Task<string> PushAsync(string version, string dotenv) =>
            shop.Git.CommitAsync("Change", [("compose.yaml", VersionedApp.Compose($"'{version}'")), (".env", dotenv)]);
    }

    [Fact]
    public async Task A_commit_is_no_longer_green_when_a_user_deploys_other_files()
    {
        var api = new CommitStatusApi();
        await using var shop = await StartAsync(api);

        await shop.Cluster.DeployAsync("shop", VersionedApp.Compose("v9"));

        await WaitForAsync(shop, api, await shop.Git.RunAsync("git rev-parse HEAD"), "error");
    }

    private static async Task<FollowedShop> StartAsync(CommitStatusApi api)
    {
        var shop = await FollowedShop.StartAsync();
        shop.Git.Api = api;
        shop.Cluster.WriteFile("status", api.Token);
        await shop.Cluster.RunAsync($"{shop.Follow} --status-token-file status");
        await WaitForAsync(shop, api, await shop.Git.RunAsync("git rev-parse HEAD"), "success");
        return shop;
    }

    private static Task<string> CommitAsync(FollowedShop shop, string compose) =>
        shop.Git.CommitAsync("Change", [("compose.yaml", compose)]);

    private static Task WaitForAsync(FollowedShop shop, CommitStatusApi api, string commit, string state) =>
        shop.Cluster.AdvanceUntilAsync(() => api.List(commit).LastOrDefault() == state, $"the status {state}");
}
