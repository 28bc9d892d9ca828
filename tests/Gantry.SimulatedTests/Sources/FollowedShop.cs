using Gantry.Model.Api;
using Gantry.Model.Deployments;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing;
using Gantry.Testing.Cli;
using Gantry.Testing.Engine;

namespace Gantry.SimulatedTests.Sources;

/// <summary>A cluster, and a repository with the first version of <see cref="VersionedApp"/>.</summary>
internal sealed record FollowedShop(TestCluster Cluster, GitServer Git) : IAsyncDisposable
{
    private readonly Dictionary<string, string> _contents = [];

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

    /// <summary>Moves a tag in the registry. An image whose content begins with <c>bad</c> fails as a service and as a migration.</summary>
    public void PushImage(string reference, string content)
    {
        var isBad = content.StartsWith("bad", StringComparison.Ordinal);
        var migration = new SimulatedImage { RunsFor = TimeSpan.FromSeconds(1), ExitCode = isBad ? 1 : 0 };
        var service = isBad ? VersionedApp.Unhealthy : VersionedApp.Healthy;
        var image = new SimulatedImage
        {
            Content = content,
            // For a service with NAME: "{{.Service.Name}}".
            ByEnvironment = variables =>
                variables.GetValueOrDefault("NAME", "").EndsWith("pre-deploy", StringComparison.Ordinal)
                    ? migration
                    : service,
        };
        foreach (var node in Cluster.Nodes)
            node.Engine.AddRemoteImage(reference, image);
        _contents[$"sha256:{SimulatedEngineState.ComputeDigest(reference + content)}"] = content;
    }

    /// <summary>Returns the content that <see cref="PushImage"/> has given to the image of a container.</summary>
    public string GetImageContent(TestContainer container) => _contents[container.Details.Image];

    /// <summary>Returns the contents of the running images, in the order of their services.</summary>
    public string DescribeImages() =>
        string.Join(' ', Cluster.RunningContainers().OrderBy(container => container.Service).Select(GetImageContent));

    public async Task<CliResult> TryRunAsAsync(string token, string command)
    {
        Cluster.Client["GANTRY_TOKEN"] = token;
        var result = await Cluster.TryRunAsync(command);
        Cluster.Client["GANTRY_TOKEN"] = "";
        return result;
    }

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

    /// <summary>Like <see cref="PollAsync"/>, but long enough for the check of a tag that is followed each minute.</summary>
    public async Task<SourceItem> CheckImagesAsync()
    {
        await PollAsync();
        await Cluster.AdvanceAsync(TimeSpan.FromSeconds(32));
        return await PollAsync();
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
