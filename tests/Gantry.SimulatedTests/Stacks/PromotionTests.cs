using Gantry.Cli.Output;
using Gantry.SimulatedTests.Simulation;
using Gantry.SimulatedTests.Sources;

namespace Gantry.SimulatedTests.Stacks;

/// <summary><c>--images-from</c>: production gets the images that staging runs.</summary>
public sealed class PromotionTests
{
    [Fact]
    public async Task Production_gets_the_image_that_staging_has_pulled_although_its_tag_has_moved_or_differs()
    {
        await using var shop = await FollowedShop.StartAsync();
        shop.PushImage("app:main", "old");
        await shop.Cluster.DeployAsync("prod", "services: {web: {image: 'app:main'}}");
        shop.PushImage("app:next", "tested");
        await shop.Cluster.DeployAsync("staging", "services: {web: {image: 'app:next'}}");
        shop.PushImage("app:next", "untested");

        await shop.Cluster.DeployAsync("prod", "services: {web: {image: 'app:main'}}", "--images-from staging");

        Assert.Equal("tested tested", shop.DescribeImages());
        var again = await shop.Cluster.DeployAsync(
            "prod",
            "services: {web: {image: 'app:main'}}",
            "--images-from staging"
        );
        Assert.Contains("up to date", again.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_service_that_runs_the_image_already_is_not_restarted()
    {
        const string Compose = "services: {db: {image: 'sim:runs'}}";
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("prod", Compose, "--resolve-image never");
        await cluster.DeployAsync("staging", Compose, "--resolve-image never");
        var containers = cluster.ListContainerIds();

        await cluster.DeployAsync("prod", Compose, "--images-from staging --resolve-image never");

        Assert.Equal(containers, cluster.ListContainerIds());
    }

    [Fact]
    public async Task A_built_image_is_promoted_without_a_build_and_other_arguments_are_a_danger()
    {
        await using var shop = await BuiltShop.StartAsync();
        await shop.Cluster.RunAsync(shop.Follow);

        var refused = await shop.Cluster.DeployAsync(
            "prod",
            SimulatedBuilder.Compose("s3cr3t"),
            "--images-from shop",
            ExitCode.Error
        );
        await shop.Cluster.DeployAsync("prod", SimulatedBuilder.Compose("v1"), "--images-from shop");

        Assert.Contains("another VERSION", refused.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("s3cr3t", refused.Error, StringComparison.Ordinal);
        Assert.Equal(["v1"], shop.ListVersions("prod"));
        Assert.Single(shop.Builder.Builds);

        await shop.Cluster.RunAsync("stack rm shop --yes");
        await shop.Cluster.SkipAsync(TimeSpan.FromDays(2));
        await shop.Cluster.RunAsync("service restart prod_web");
        Assert.Equal(["v1"], shop.ListVersions("prod"));
    }

    [Theory]
    [InlineData("--role deployer:prod", ExitCode.NotFound)]
    [InlineData("--role deployer:prod --role viewer:staging", ExitCode.Ok)]
    public async Task The_caller_needs_a_role_in_both_stacks(string roles, int exitCode)
    {
        const string Compose = "services: {web: {image: 'sim:runs'}}";
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("staging", Compose);
        cluster.Client["GANTRY_TOKEN"] = (await cluster.RunAsync($"token create ci {roles}")).Out.Trim();

        await cluster.DeployAsync("prod", Compose, "--images-from staging", exitCode);

        Assert.Equal(exitCode == ExitCode.Ok ? 1 : 0, cluster.RunningContainers("prod_web").Count);
    }
}
