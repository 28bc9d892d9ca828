using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Deployments;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Stacks;

/// <summary>The states, problems and alerts that the command line and the web UI share.</summary>
public sealed class StatusReportTests
{
    private const string Web = "services: {web: {image: 'sim:v1'}}";

    [Fact]
    public async Task A_limit_and_a_search_select_stacks_but_hide_no_problem()
    {
        await using var cluster = await TestCluster.StartAsync();
        var admin = new PageUser(cluster);
        await cluster.DeployAsync("blog", Web);
        await cluster.DeployAsync("shop", Web);
        Assert.Equal("All is well: 2 stacks, 2 tasks, 1 node.", (await admin.GetAsync(StackApi.GetStatus)).Summary);
        await cluster.DeployAsync(
            "shop",
            "services: {web: {image: 'sim:v1', deploy: {placement: {constraints: [node.name == none]}}}}",
            "--detach"
        );
        await cluster.DeployAsync(
            "wiki",
            "services: {web: {image: 'sim:v1', volumes: ['data:/d']}}\nvolumes: {data: {}}"
        );
        await cluster.RunAsync("node drain one --force --detach");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        await cluster.RunAsync("stack stop blog");

        var none = await admin.GetAsync(StackApi.GetStatus.WithQuery("limit", 0));
        var found = await admin.GetAsync(StackApi.GetStatus.WithQuery("q", "I degr"));

        Assert.Equal((0, 3), (none.Stacks.Count, none.StackCount));
        Assert.Contains(none.Conditions, condition => condition.Page == "services/wiki_web");
        Assert.Equal(["wiki_data"], none.UnsavedVolumes);
        Assert.Equal(
            ("wiki", 0, 1),
            found.Stacks.Select(stack => (stack.Stack, stack.InService, stack.Wanted)).Single()
        );
        Assert.Equal(
            ("degraded", "down"),
            found.Stacks[0].Services.Select(service => (service.State, service.DisplayState)).Single()
        );
        Assert.Matches(@"web +down +0/1", (await cluster.RunAsync("status wiki")).Out);

        await admin.ReviewAsync(PageUser.ToRequest(none.Conditions.Single(item => item.Stack == "wiki").Action));
        Assert.Equal("Uncordon one", none.Conditions.Single(item => item.Stack == "wiki").Action?.Label);
    }

    [Fact]
    public async Task Tasks_that_a_deploy_is_starting_are_no_problem_but_its_failure_is()
    {
        await using var cluster = await VersionedApp.StartClusterAsync();
        var admin = new PageUser(cluster);
        await cluster.DeployAsync(
            "slow",
            "services: {web: {image: 'sim:healthy-after-20s', healthcheck: {test: check, start_period: 1m}}}",
            "--detach"
        );
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(2));
        Assert.Empty((await admin.GetAsync(StackApi.GetStatus)).Conditions);

        await cluster.DeployAsync("shop", VersionedApp.Compose("v1"));
        await cluster.DeployAsync("shop", VersionedApp.Compose("bad1"), exitCode: ExitCode.DeploymentFailed);

        var failed = (await cluster.ListAsync<Deployment>("deployment ls")).Single(deployment =>
            deployment.State == DeploymentState.Failed
        );
        Assert.Equal(
            $"deployments/{failed.Id}",
            Assert.Single((await admin.GetAsync(StackApi.GetStatus)).Conditions).Page
        );
    }

    [Fact]
    public async Task A_crash_loop_offers_a_rollback_to_a_deployer_and_is_an_alert_without_a_channel_and_in_a_silence()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Web);
        await cluster.DeployAsync("shop", Web.Replace("v1", "v2", StringComparison.Ordinal));
        var (admin, viewer) = (new PageUser(cluster), await PageUser.CreateAsync(cluster, "ana", "viewer:shop"));
        var stranger = await PageUser.CreateAsync(cluster, "bo", "viewer:blog");
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(3));
        cluster.Stepped += () => cluster.RunningContainers().ForEach(container => container.Exit(1));
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.Equal(
            StackApi.RollBack.Bind("shop").Path,
            Assert.Single((await admin.GetAsync(StackApi.GetStatus)).Conditions).Action?.Path
        );
        Assert.All((await viewer.GetAsync(StackApi.GetStatus)).Conditions, condition => Assert.Null(condition.Action));
        var alert = (await viewer.GetAsync(NotificationApi.ListAlerts)).Items[0];
        Assert.Equal(("crash_loop shop_web", null), (alert.Key, alert.SilencedUntil));
        Assert.Empty((await stranger.GetAsync(NotificationApi.ListAlerts)).Items);

        var silence = await admin.GetAsync(NotificationApi.PutSilence.Bind(alert.Subject, new(TimeSpan.FromHours(1))));

        Assert.Equal(
            silence.Until,
            (await admin.GetAsync(NotificationApi.ListAlerts)).Items.Single(item => item.Key == alert.Key).SilencedUntil
        );
    }
}
