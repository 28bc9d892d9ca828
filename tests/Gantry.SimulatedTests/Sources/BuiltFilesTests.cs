using Gantry.Model.Deployments;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Sources;

public sealed class BuiltFilesTests
{
    /// <param name="file">What each image has at the path of the volume; null for nothing.</param>
    [Theory]
    [InlineData("app.js", false, true)]
    [InlineData("app.js", true, false)]
    [InlineData(".gitkeep", false, false)]
    [InlineData(null, false, false)]
    public async Task A_deploy_warns_if_a_volume_has_the_files_of_an_earlier_build(
        string? file,
        bool isNoCopy,
        bool warns
    )
    {
        await using var shop = await BuiltShop.StartAsync();
        var node = shop.Cluster["one"];
        node.Engine.OnCreate = container =>
        {
            if (file is not null && container.Mounts.Any(mount => mount.Name == "shop_static"))
                File.AppendAllText(node.GetVolumePath("shop_static", file), "");
        };
        await CommitAsync(shop, "v1", isNoCopy: false);
        await shop.Cluster.RunAsync(shop.Follow);
        await File.WriteAllTextAsync(
            node.GetVolumePath("shop_static", "upload"),
            "",
            TestContext.Current.CancellationToken
        );
        await shop.Cluster.RunAsync("service update shop_web --force");
        Assert.Empty(await ListWarningsAsync(shop.Cluster));

        await shop.WaitForAsync(await CommitAsync(shop, "v2", isNoCopy), "current");

        var warnings = await ListWarningsAsync(shop.Cluster);
        Assert.Equal(warns, warnings.Exists(warning => warning.Contains("shop_static", StringComparison.Ordinal)));
    }

    private static Task<string> CommitAsync(BuiltShop shop, string version, bool isNoCopy)
    {
        var mount = isNoCopy ? "static:/static:nocopy" : "static:/static";
        var compose = SimulatedBuilder.Compose(version, $"volumes: ['{mount}']") + "volumes: {static: }";
        return shop.Git.CommitAsync(version, [("compose.yaml", compose)]);
    }

    private static async Task<List<string>> ListWarningsAsync(TestCluster cluster) =>
        [.. (await cluster.ListAsync<Deployment>("deployment ls")).SelectMany(deployment => deployment.EngineWarnings)];
}
