using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Stacks;

/// <summary>Who has changed what, as each role sees it.</summary>
public sealed class ActivityTests
{
    private const string Hidden = "hidden-value-7";

    [Fact]
    public async Task Each_change_has_its_difference_and_its_page_and_older_ones_follow_without_a_gap()
    {
        await using var cluster = await TestCluster.StartAsync();
        var admin = new PageUser(cluster);
        await cluster.DeployAsync("shop", "services: {web: {image: 'sim:v1'}}");
        await cluster.DeployAsync("shop", "services: {web: {image: 'sim:v2'}}");
        await cluster.RunAsync("service scale shop_web=2");
        await cluster.RunAsync("node update one --label-add rack=7");
        await cluster.RunAsync("node update one --label-add rack=8");
        await cluster.RunAsync("user create ana --role viewer --no-password");

        var items = await ListAsync(admin, "");

        Assert.Equal(
            ["user.created", "node.updated", "node.updated", "service.scaled", "stack.deployed", "stack.deployed"],
            items.Take(6).Select(item => item.Type)
        );
        Assert.Equal(("roles: none → viewer", "settings?tab=users"), (items[0].Difference.Single(), items[0].Page));
        Assert.Equal(("label rack: 7 → 8", "nodes/one"), (items[1].Difference.Single(), items[1].Page));
        Assert.Equal(["service web: replicas: 1 → 2 (override)"], items[3].Difference);
        Assert.Contains("service web: image: sim:v1 → sim:v2", items[4].Difference);
        Assert.StartsWith("deployments/", items[4].Page, StringComparison.Ordinal);
        var older = await admin.GetAsync(EventApi.ListActivity.WithQuery("before", items[1].Id).WithQuery("limit", 2));
        Assert.Equal([items[2].Id, items[3].Id], older.Items.Select(item => item.Id));
    }

    [Fact]
    public async Task A_deploy_with_a_token_names_the_token_beside_its_user()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.RunAsync("user create ana --role admin --no-password");
        cluster.Client["GANTRY_TOKEN"] = (await cluster.RunAsync("token create pipeline --user ana")).Out.Trim();

        await cluster.DeployAsync("shop", "services: {web: {image: 'sim:v1'}}");

        var deploy = (await ListAsync(new PageUser(cluster), "pipeline"))[0];
        Assert.Equal(("stack.deployed", "ana", "pipeline"), (deploy.Type, deploy.Actor, deploy.Token));
    }

    [Fact]
    public async Task A_viewer_finds_no_hidden_value_also_after_its_revision_is_gone()
    {
        await using var cluster = await TestCluster.StartAsync();
        var (admin, viewer) = (new PageUser(cluster), await PageUser.CreateAsync(cluster, "ana", "viewer"));
        await cluster.DeployAsync("shop", "services: {web: {image: 'sim:v1'}}");
        cluster.WriteFile(".env", $"V={Hidden}");
        await cluster.DeployAsync("shop", "services: {web: {image: 'sim:v1', working_dir: '/${V}'}}");

        Assert.Single(await ListAsync(admin, Hidden));
        Assert.Empty(await ListAsync(viewer, Hidden[..^2]));
        Assert.DoesNotContain(
            Hidden,
            string.Concat(Assert.Single(await ListAsync(viewer, "workingdir")).Difference),
            StringComparison.Ordinal
        );

        cluster.WriteFile(".env", "");
        await cluster.RunAsync("stack rm shop --yes");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        Assert.Empty(await ListAsync(viewer, Hidden[..^2]));
        Assert.Equal(
            ["service web: workingDir changed"],
            Assert.Single(await ListAsync(viewer, "workingdir")).Difference
        );
    }

    [Fact]
    public async Task A_role_for_one_stack_sees_only_that_and_only_administrators_see_accounts_and_the_archive()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("blog", "services: {web: {image: 'sim:v1'}}");
        await cluster.DeployAsync("shop", "services: {web: {image: 'sim:v1'}}");
        var (admin, viewer) = (new PageUser(cluster), await PageUser.CreateAsync(cluster, "ana", "viewer"));
        var colleague = await PageUser.CreateAsync(cluster, "bo", "deployer:shop");

        Assert.Equal(["shop"], (await ListAsync(colleague, "")).Select(item => item.Stack));
        Assert.Equal(["shop", "blog"], (await ListAsync(viewer, "")).Select(item => item.Stack));
        var all = await ListAsync(admin, "");
        Assert.Contains(all, item => item.Type == "credential.created");

        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
        await cluster.SkipAsync(TimeSpan.FromDays(15));
        await cluster.RunAsync("service scale shop_web=2");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        Assert.Equal(["service.scaled"], (await ListAsync(viewer, "")).Select(item => item.Type));
        Assert.Equal(all.Select(item => item.Id), (await ListAsync(admin, "")).Skip(1).Select(item => item.Id));
    }

    private static async Task<List<ActivityItem>> ListAsync(PageUser user, string words) =>
        [.. (await user.GetAsync(EventApi.ListActivity.WithQuery("q", words))).Items];
}
