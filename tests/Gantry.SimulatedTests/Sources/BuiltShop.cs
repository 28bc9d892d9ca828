using Gantry.Model.Api;
using Gantry.Model.Images;
using Gantry.Model.Sources;
using Gantry.Model.Stacks;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing;
using Gantry.Worker.Docker;

namespace Gantry.SimulatedTests.Sources;

/// <summary>A cluster whose last node may build, and a repository whose service <c>web</c> it builds. Sources poll every 5 s.</summary>
internal sealed record BuiltShop(TestCluster Cluster, GitServer Git, SimulatedBuilder Builder) : IAsyncDisposable
{
    public string Follow => $"deploy shop --yes --interval 5s --git {Git.GetUrl()}";

    public static async Task<BuiltShop> StartAsync(int nodes = 1, int managers = 1)
    {
        var cluster = await TestCluster.StartAsync(nodes, managers);
        var shop = new BuiltShop(
            cluster,
            await GitServer.StartAsync(),
            await SimulatedBuilder.AddAsync(cluster, cluster.Nodes[^1].Name)
        );
        await shop.Git.CommitAsync(
            "v1",
            [("compose.yaml", SimulatedBuilder.Compose("v1")), ("app/Dockerfile", "FROM scratch")]
        );
        return shop;
    }

    public Task<string> PushAsync(string version, string more = "") =>
        Git.CommitAsync(version, [("compose.yaml", SimulatedBuilder.Compose(version, more))]);

    /// <summary>Lets the time pass until a source has a commit in a state.</summary>
    /// <param name="commit">Its hash, which also tells which source is meant.</param>
    public async Task<SourceItem> WaitForAsync(string commit, string state, string? stack = null)
    {
        IReadOnlyList<SourceItem> sources = [];
        for (var seconds = 0; seconds < 400; seconds += 2)
        {
            sources = await Cluster.ListAsync<SourceItem>("source ls");
            if (
                sources.FirstOrDefault(source =>
                    (source.Commit?.Id, source.State, source.Stack) == (commit, state, stack ?? source.Stack)
                ) is
                { } found
            )
                return found;
            await Cluster.AdvanceAsync(TimeSpan.FromSeconds(2));
        }

        throw new Xunit.Sdk.XunitException($"{commit} is not {state}: {string.Join('\n', sources)}");
    }

    public List<string> ListVersions(string stack = "shop") =>
        Cluster.RunningContainers($"{stack}_web").ConvertAll(Builder.GetVersion);

    /// <summary>Lists the containers, networks, volumes and built images on all nodes, and the records, that have this text in their name or stack.</summary>
    public async Task<List<string>> ListTracesAsync(string text)
    {
        var (ct, state) = (
            TestContext.Current.CancellationToken,
            Cluster.Nodes.First(node => node.State is not null).State!
        );
        List<string> names =
        [
            .. state.Stacks.Select(stack => $"stack {stack.Name}"),
            .. state.Secrets.Select(secret => $"secret {secret.Name}"),
            .. state.GetAll<GitSource>().Select(source => $"source {source.Stack}"),
            .. state.GetAll<StackEnvironment>().Select(stored => $"variables {stored.Stack}"),
            .. state.GetAll<RegistryManifest>().Select(manifest => $"manifest {manifest.Repository}"),
        ];
        foreach (var engine in Cluster.Nodes.Select(node => node.Engine))
        {
            names.AddRange(engine.ListContainers().Select(container => $"container {container.Name}"));
            names.AddRange(
                (await engine.Networks.ListAsync(EngineObjectFilter.None, ct)).Select(network =>
                    $"network {network.Name}"
                )
            );
            names.AddRange(
                (await engine.Volumes.ListAsync(EngineObjectFilter.None, ct)).Select(volume => $"volume {volume.Name}")
            );
            names.AddRange(
                (await engine.Images.ListAsync(EngineObjectFilter.None, ct)).Select(image =>
                    $"image {image.Labels.GetValueOrDefault(ClusterBuild.ImageLabel)}"
                )
            );
        }

        return names.FindAll(name => name.Contains(text, StringComparison.Ordinal));
    }

    public async ValueTask DisposeAsync()
    {
        await Cluster.DisposeAsync();
        await Git.DisposeAsync();
    }
}
