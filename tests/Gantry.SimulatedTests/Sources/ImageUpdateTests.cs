using Gantry.Model.Deployments;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing.Engine;

namespace Gantry.SimulatedTests.Sources;

/// <summary>Services that follow the tag of their image.</summary>
public sealed class ImageUpdateTests
{
    private const string Compose = """
        services:
          web: {image: app, healthcheck: {test: check, interval: 1s, retries: 1}, x-gantry: {image_update: {action: deploy}}}
          api: {image: app, x-gantry: {image_update: {}}}
          db: {image: app}
        """;

    [Fact]
    public async Task A_new_image_leaves_each_service_the_secret_that_it_has()
    {
        await using var cluster = await TestCluster.StartAsync();
        cluster["one"].Engine.AddRemoteImage("app", VersionedApp.Healthy);
        cluster.WriteFile("key", "first");
        await cluster.DeployAsync(
            "shop",
            """
            name: shop
            services:
              web: {image: app, secrets: [key], x-gantry: {image_update: {action: deploy}}}
              db: {image: 'sim:runs', secrets: [key]}
            secrets: {key: {file: ./key}}
            """
        );
        cluster.WriteFile("key", "second");
        await cluster.RunAsync("deploy --service web --yes");
        Assert.Equal(["first", "second"], await ReleaseAsync("2"));

        cluster.WriteFile("key", "third");
        await cluster.RunAsync("secret set shop_key key");
        Assert.Equal(["third", "third"], await ReleaseAsync("3"));

        async Task<IEnumerable<string>> ReleaseAsync(string content)
        {
            await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
            var before = cluster.RunningContainers("shop_web").Single().Details.Image;
            cluster["one"].Engine.AddRemoteImage("app", VersionedApp.Healthy with { Content = content });
            await cluster.SkipAsync(TimeSpan.FromDays(1));
            await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
            Assert.NotEqual(before, cluster.RunningContainers("shop_web").Single().Details.Image);
            return cluster.RunningContainers().OrderBy(c => c.Service).Select(c => c.ReadFile("/run/secrets/key"));
        }
    }

    [Fact]
    public async Task A_new_image_is_deployed_or_only_notified_and_one_that_was_rolled_back_is_not_tried_again()
    {
        await using var cluster = await TestCluster.StartAsync();
        await using var alerts = await AlertReceiver.StartAsync(cluster);
        cluster["one"].Engine.AddRemoteImage("app", VersionedApp.Healthy);
        await cluster.DeployAsync("shop", Compose);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
        var first = cluster.ListContainerIds();
        await PublishAsync(VersionedApp.Healthy);
        Assert.Equal(first, cluster.ListContainerIds());
        Assert.Empty(alerts.Keys);

        await PublishAsync(VersionedApp.Healthy with { Content = "2" });
        Assert.Equal(
            ["shop_web"],
            cluster
                .RunningContainers()
                .ExceptBy(first, container => container.Id)
                .Select(container => container.Service)
        );
        Assert.Equal(["image_outdated shop_api"], alerts.Keys);

        var second = cluster.ListContainerIds();
        await PublishAsync(VersionedApp.Unhealthy with { Content = "3" });
        await PublishAsync(VersionedApp.Unhealthy with { Content = "3" });
        Assert.Equal(second, cluster.ListContainerIds());
        Assert.Single(await cluster.ListAsync<Deployment>("deployment ls"), deployment =>
            deployment.State == DeploymentState.Failed
        );

        await PublishAsync(VersionedApp.Healthy with { Content = "4" });
        Assert.Equal(["image_outdated shop_api Overdue"], await cluster.ListConditionsAsync());

        async Task PublishAsync(SimulatedImage image)
        {
            cluster["one"].Engine.AddRemoteImage("app", image);
            await cluster.SkipAsync(TimeSpan.FromDays(1));
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(40));
        }
    }
}
