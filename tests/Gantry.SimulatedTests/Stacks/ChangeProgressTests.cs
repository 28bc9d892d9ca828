using System.Text;
using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Deployments;
using Gantry.Model.Secrets;
using Gantry.Model.Tasks;
using Gantry.SimulatedTests.Simulation;
using Gantry.SimulatedTests.Sources;

namespace Gantry.SimulatedTests.Stacks;

/// <summary>What a client sees that follows a change to its end.</summary>
public sealed class ChangeProgressTests
{
    [Fact]
    public async Task A_version_that_crashes_after_it_went_live_never_counts_as_a_success()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", "services: {web: {image: sim:v1}}");
        await cluster.DeployAsync("shop", "services: {web: {image: sim:exit-1-after-8s}}", "--detach");

        var end = await FollowAsync(cluster, DeploymentApi.GetProgress.Bind("shop"));

        Assert.Equal(ChangeProgressState.Failed, end.State);
        Assert.Contains("rolled back", end.Summary, StringComparison.Ordinal);
        Assert.Contains(end.Problems, problem => problem.StartsWith("shop_web.1", StringComparison.Ordinal));
        Assert.Equal("deploy/shop", end.NextStep!.Action!.Path);
    }

    [Fact]
    public async Task A_secret_with_which_its_service_fails_ends_as_a_failure()
    {
        await using var shop = await ChangedShop.StartAsync();
        var change = SecretApi.Put(SecretKind.Secret).Bind("shop_token", new("bad-value"u8.ToArray()));

        var review = await shop.Cluster.CallAsync(change.AsReview());
        var restart = Assert.Single((await shop.Cluster.CallAsync(change)).Restarts);
        var end = await FollowAsync(shop.Cluster, DeploymentApi.GetProgress.Bind($"{restart.DeploymentId}"));

        Assert.Equal((ChangeRisk.Disruption, ChangeProgressState.Failed), (review.Risk, end.State));
        Assert.NotEmpty(end.Problems);
    }

    [Fact]
    public async Task A_canary_waits_with_its_next_step_and_its_abort_succeeds_with_the_earlier_version()
    {
        const string Canary = "strategy: canary, steps: [{percent: 30}]";
        await using var cluster = await VersionedApp.StartClusterAsync();
        await cluster.DeployAsync("shop", VersionedApp.Compose("v1", release: Canary));
        await cluster.DeployAsync("shop", VersionedApp.Compose("v2", release: Canary));

        var waiting = await cluster.CallAsync(DeploymentApi.GetProgress.Bind("shop"));
        var variable = await cluster.CallAsync(StackApi.Edit.Bind("shop", new("web", new("shop.test", 80))).AsReview());
        await cluster.CallAsync(DeploymentApi.Control(RolloutAction.Abort).Bind("shop"));
        var end = await FollowAsync(cluster, DeploymentApi.GetProgress.Bind("shop").WithQuery("aborted", true));

        Assert.Equal((ChangeProgressState.Running, "Promote"), (waiting.State, waiting.NextStep!.Action!.Label));
        Assert.Contains(variable.Effects, effect =>
            effect.Contains("revision 2 still waits for web", StringComparison.Ordinal)
        );
        Assert.Equal(ChangeProgressState.Succeeded, end.State);
        Assert.Equal(["1 v1", "2 v1", "3 v1"], cluster.ListVersions());
    }

    [Fact]
    public async Task A_domain_takes_the_port_of_another_route_and_a_failed_one_can_be_added_again()
    {
        await using var cluster = await TestCluster.StartAsync();
        cluster.StartedOrEnded += container =>
            container.Node.Kernel.Ports[container.Details.State.Pid] = new TaskPorts { Listening = [8080] };
        await cluster.DeployAsync(
            "shop",
            "services: {web: {image: sim:runs, x-gantry: {release: {progress_deadline: 20s}}}}"
        );

        await Assert.ThrowsAsync<ApiException>(() => cluster.CallAsync(Add("shop.test", port: null).AsReview()));
        Assert.Equal(ChangeProgressState.Failed, await AddAsync("shop.test", 80));
        Assert.Equal(ChangeProgressState.Succeeded, await AddAsync("shop.test", 8080));
        Assert.Equal(ChangeProgressState.Succeeded, await AddAsync("www.shop.test", port: null));

        static ApiRequest<StackChangeResponse> Add(string host, int? port) =>
            StackApi.Edit.Bind("shop", new("web", new(host, port)));

        async Task<ChangeProgressState> AddAsync(string host, int? port)
        {
            var change = await cluster.CallAsync(Add(host, port));
            return (await FollowAsync(cluster, DeploymentApi.GetProgress.Bind($"{change.DeploymentId}"))).State;
        }
    }

    [Fact]
    public async Task The_removal_of_the_internal_CA_says_that_it_is_replaced()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync(
            "shop",
            "services: {web: {image: sim:runs, x-gantry: {ingress: {host: shop.test, port: 80, tls: internal}}}}"
        );
        await cluster.AdvanceUntilAsync(() =>
            cluster.Nodes[0].State!.FindCertificate("internal:shop.test") is not null
        );

        var review = await cluster.CallAsync(IngressApi.RemoveCertificate.Bind("internal-ca").AsReview());

        Assert.Equal(ChangeRisk.Loss, review.Risk);
        Assert.Matches("takes its place.*refuse.*shop.test", string.Join(' ', review.Effects));
    }

    [Fact]
    public async Task A_promotion_a_transfer_and_a_demotion_end_with_the_new_role()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);

        await cluster.CallAsync(ClusterApi.Promote.Bind(new ManagerSelection(["two", "three"])));
        await ExpectAsync("two", "follower");
        await ExpectAsync("three", "follower");
        await cluster.CallAsync(ClusterApi.TransferLeader.Bind(new ManagerSelection(["two"])));
        await ExpectAsync("two", "leader");
        await cluster.CallAsync(ClusterApi.Demote.Bind(new ManagerSelection(["three"])));
        await ExpectAsync("three", "worker");

        async Task ExpectAsync(string node, string role) =>
            Assert.Equal(
                ChangeProgressState.Succeeded,
                (await FollowAsync(cluster, NodeApi.GetRoleProgress.Bind(node).WithQuery("role", role))).State
            );
    }

    [Theory]
    [InlineData("v2", ChangeProgressState.Succeeded)]
    [InlineData("broken", ChangeProgressState.Failed)]
    public async Task A_commit_is_followed_from_its_build_to_its_end(string version, ChangeProgressState expected)
    {
        await using var shop = await BuiltShop.StartAsync();
        await shop.Cluster.RunAsync(shop.Follow);
        await shop.Cluster.RunAsync("source pause shop");
        await shop.PushAsync(version);

        var commit = (await shop.Cluster.CallAsync(SourceApi.Sync.Bind("shop"))).BuildingCommit;
        var end = await FollowAsync(shop.Cluster, SourceApi.GetProgress.Bind("shop").WithQuery("commit", commit));

        Assert.Equal(expected, end.State);
        Assert.Equal([expected == ChangeProgressState.Succeeded ? version : "v1"], shop.ListVersions());
    }

    [Fact]
    public async Task The_refusal_without_a_builder_offers_to_let_the_only_node_build()
    {
        await using var shop = await BuiltShop.StartAsync();
        await shop.Cluster.RunAsync("node update one --label-rm gantry.build");
        var follow = SourceApi.Put.Bind("shop", new(new(shop.Git.GetUrl()))).AsReview();

        var action = (await Assert.ThrowsAsync<ApiException>(() => shop.Cluster.CallAsync(follow))).NextStep!.Action!;
        var label = new ApiRequest<NodeItem>(new(action.Method!), action.Path)
        {
            Body = Encoding.UTF8.GetBytes(action.Body!),
        };

        Assert.True(action.IsPreparation);
        Assert.Equal(ChangeRisk.Disruption, (await shop.Cluster.CallAsync(label.AsReview())).Risk);
        await shop.Cluster.CallAsync(label);
        Assert.Contains((await shop.Cluster.CallAsync(follow)).Effects, effect =>
            effect.Contains("builds web", StringComparison.Ordinal)
        );
    }

    private static async Task<ChangeProgress> FollowAsync(TestCluster cluster, ApiRequest<ChangeProgress> request)
    {
        const int MaxPolls = 600;
        var progress = await cluster.CallAsync(request);
        for (var polls = 0; progress.State == ChangeProgressState.Running && polls < MaxPolls; polls++)
        {
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
            progress = await cluster.CallAsync(request);
        }

        return progress;
    }
}
