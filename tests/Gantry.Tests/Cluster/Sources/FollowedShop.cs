using Gantry.Model.Api;
using Gantry.Model.Deployments;
using Gantry.Tests.Cluster.Simulation;
using Gantry.Tests.Testing;

namespace Gantry.Tests.Cluster.Sources;

/// <summary>A cluster, and a repository with the first version of <see cref="VersionedApp"/>.</summary>
internal sealed record FollowedShop(TestCluster Cluster, GitServer Git) : IAsyncDisposable
{
    /// <summary>The command that makes the stack <c>shop</c> follow the repository.</summary>
    public string Follow => $"deploy shop --yes --git {Git.GetUrl()}";

    public static async Task<FollowedShop> StartAsync(int managers = 1, int workers = 0)
    {
        var shop = new FollowedShop(
            await TestCluster.StartAsync(managers + workers, managers),
            await GitServer.StartAsync()
        );
        shop.Cluster.AddImage("app", VersionedApp.SelectBehaviour);
        await shop.PushAsync("v1");
        return shop;
    }

    public Task<string> PushAsync(string version) =>
        Git.CommitAsync(version, [("compose.yaml", VersionedApp.Compose(version))]);

    /// <summary>Lets one interval pass, and the deployment that follows.</summary>
    public async Task<SourceItem> PollAsync()
    {
        await Cluster.SkipAsync(TimeSpan.FromMinutes(1));
        SourceItem source;
        do
        {
            await Cluster.AdvanceAsync(TimeSpan.FromSeconds(3));
            source = await Cluster.GetAsync<SourceItem>("source inspect shop");
        } while (source.State == "deploying");
        return source;
    }

    /// <summary>Lists the subjects of the deployed commits, oldest first.</summary>
    public async Task<List<string?>> ListDeployedAsync() =>
        [
            .. (await Cluster.ListAsync<Deployment>("deployment ls"))
                .Where(d => d.Commit is not null)
                .OrderBy(d => d.CreatedAt)
                .Select(d => d.Message),
        ];

    public void AssertRuns(string version) =>
        Assert.Equal([$"1 {version}", $"2 {version}", $"3 {version}"], Cluster.ListVersions());

    public async ValueTask DisposeAsync()
    {
        await Cluster.DisposeAsync();
        await Git.DisposeAsync();
    }
}
