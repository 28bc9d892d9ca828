using Gantry.ClusterTests.Hosts;
using Gantry.ClusterTests.Testing;
using Gantry.Model.Api;

namespace Gantry.ClusterTests.Images;

/// <summary>Images that no registry has, on a cluster of three nodes.</summary>
public sealed class ImageTransferTests : IAsyncLifetime
{
    private const string Image = "shop/web:1";

    private readonly DirectoryInfo _home = Directory.CreateTempSubdirectory("gc-images-");
    private LabCluster? _cluster;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private string ComposeFile => Path.Combine(_home.FullName, "compose.yaml");

    private LabCluster Cluster => _cluster ?? throw new InvalidOperationException("Not started yet.");

    public async ValueTask InitializeAsync() => _cluster = await LabCluster.StartAsync(workers: 2, Ct, spares: 1);

    public async ValueTask DisposeAsync()
    {
        if (_cluster is not null)
            await _cluster.DisposeAsync();
        _home.Delete(recursive: true);
    }

    [Fact]
    public async Task An_image_that_one_node_has_runs_on_all_nodes()
    {
        var image = await CommitAsync(Cluster.Lab.Machines[1], "one");

        await Cluster.Server.DeployAndWaitAsync(RandomStack.CreateName("local"), OnePerNode, Ct);

        Assert.Equal([image, image, image], await IdsAsync());
    }

    [Fact]
    public async Task Concurrent_transfers_stay_below_the_cluster_rate_limit()
    {
        const int Megabytes = 20;
        const int Mbits = 32;
        var engine = Cluster.Lab.Machines[1].Engine;
        await engine.RunDockerAsync(
            Ct,
            "run",
            "--name",
            "large",
            "--network",
            "none",
            "busybox:1.36",
            "dd",
            "if=/dev/urandom",
            "of=/large",
            "bs=1000000",
            $"count={Megabytes}"
        );
        await engine.RunDockerAsync(Ct, "commit", "large", Image);
        await engine.RunDockerAsync(Ct, "rm", "large");
        Assert.Contains(
            $"at most {Mbits} Mbit/s",
            (await Cluster.RunGantryAsync(Ct, "cluster", "update", "--image-rate", $"{Mbits}")).Expect(0).Output,
            StringComparison.Ordinal
        );
        var startedAt = TimeProvider.System.GetTimestamp();

        await Cluster.Server.DeployAndWaitAsync(RandomStack.CreateName("local"), OnePerNode, Ct);

        Assert.InRange(
            TimeProvider.System.GetElapsedTime(startedAt).TotalSeconds,
            2 * Megabytes * 8 / Mbits,
            double.MaxValue
        );
    }

    [Fact]
    public async Task An_image_from_the_local_Docker_is_deployed_and_redeployed_after_a_rebuild()
    {
        var laptop = Cluster.Lab.Machines[3];
        await File.WriteAllTextAsync(ComposeFile, OnePerNode, Ct);

        var first = await CommitAsync(laptop, "one");
        var all = string.Join(", ", Cluster.Lab.Machines.Take(3).Select(m => m.Name));
        Assert.Matches(
            $@"image {Image} \(.*\) will be sent to {all}\n",
            await RunAsync(laptop, "plan", "shop", "-f", ComposeFile)
        );

        var node = Cluster.Lab.Machines[1].Name;
        Assert.Equal(
            $"{Image} is now on node {node}.\n",
            await RunAsync(laptop, "image", "push", Image, "--node", node)
        );
        Assert.EndsWith(
            $" {node}\n",
            await RunAsync(laptop, "image", "ls", "--filter", $"reference={Image}"),
            StringComparison.Ordinal
        );
        await DeployAsync(laptop);
        Assert.Equal([first, first, first], await GetRunningAsync());

        Assert.Contains("already up to date", await DeployAsync(laptop), StringComparison.Ordinal);

        await File.WriteAllTextAsync(
            Path.Combine(_home.FullName, "Dockerfile"),
            "FROM busybox:1.36\nLABEL made=two\n",
            Ct
        );
        await File.WriteAllTextAsync(ComposeFile, $"{OnePerNode}\n    build: .\n", Ct);
        await DeployAsync(laptop, "--build");
        var second = (await laptop.Engine.RunDockerAsync(Ct, "image", "inspect", "-f", "{{.Id}}", Image)).Trim();
        Assert.NotEqual(first, second);
        Assert.Equal([second, second, second], await GetRunningAsync());
    }

    [Fact]
    public async Task Identical_images_built_separately_on_each_node_are_interchangeable()
    {
        var images = new List<string>();
        foreach (var machine in Cluster.Lab.Machines.Take(3))
            images.Add(await CommitAsync(machine, "same"));
        Assert.Equal(3, images.Distinct().Count());

        // One task first: its image is pinned by the time that the other nodes get theirs.
        var stack = RandomStack.CreateName("local");
        await Cluster.Server.DeployAndWaitAsync(
            stack,
            OnePerNode.Replace("replicas: 3", "replicas: 1", StringComparison.Ordinal),
            Ct
        );
        await Cluster.Server.Api.ScaleAsync($"{stack}_web", 3, Ct);
        var (found, _) = await Eventually.FindAsync(
            async ct =>
                await Cluster.Server.Api.GetTasksAsync(stack, all: true, ct) is var tasks
                && (tasks.Count(t => t.InService) == 3 || tasks.Any(HasFailed))
                    ? tasks
                    : null,
            Eventually.WaitTimeout,
            () => Cluster.FormatDiagnosticsAsync("three tasks are in service"),
            Ct
        );

        Assert.Empty(found.Where(HasFailed).Select(t => t.Observed.Message));
        Assert.Equal(images, await GetRunningAsync());

        static bool HasFailed(TaskItem task) => task.State is "failed" or "rejected";
    }

    [Fact]
    public async Task An_image_from_a_deployer_runs_on_all_nodes_but_is_tagged_there_only_if_a_rule_allows_it()
    {
        var laptop = Cluster.Lab.Machines[3];
        var deployer = await Cluster.Server.CreateDeployerAsync(Ct);
        deployer["DOCKER_HOST"] = $"unix://{laptop.Engine.SocketPath}";
        await File.WriteAllTextAsync(ComposeFile, OnePerNode, Ct);
        var own = await CommitAsync(laptop, "own");

        (await deployer.RunAsync(Ct, "deploy", "shop", "-f", ComposeFile, "--yes")).Expect(0);
        Assert.Equal([own, own, own], await GetRunningAsync());
        Assert.Contains(
            "already up to date",
            (await deployer.RunAsync(Ct, "deploy", "shop", "-f", ComposeFile, "--yes")).Expect(0).Output,
            StringComparison.Ordinal
        );
        foreach (var machine in Cluster.Lab.Machines.Take(3))
            Assert.Empty(await machine.Engine.RunDockerAsync(Ct, "images", "-q", Image));

        var node = Cluster.Lab.Machines[1];
        var theirs = await CommitAsync(node, "theirs");
        Assert.Contains(
            "--allow-add 'image.name=shop/web'",
            (await deployer.RunAsync(Ct, "image", "push", Image, "--node", node.Name)).Expect(0).Errors,
            StringComparison.Ordinal
        );
        Assert.Equal(theirs, await NamedAsync());
        (await Cluster.RunGantryAsync(Ct, "user", "update", "ci", "--allow-add", "image.name=shop/web")).Expect(0);
        Assert.Empty((await deployer.RunAsync(Ct, "image", "push", Image, "--node", node.Name)).Expect(0).Errors);
        Assert.Equal(own, await NamedAsync());

        async Task<string> NamedAsync() =>
            (await node.Engine.RunDockerAsync(Ct, "image", "inspect", "-f", "{{.Id}}", Image)).Trim();
    }

    /// <summary>Makes an image that only this machine has, and returns its id.</summary>
    private static async Task<string> CommitAsync(LabMachine machine, string label)
    {
        var container = (await machine.Engine.RunDockerAsync(Ct, "create", "busybox:1.36", "true")).Trim();
        return (
            await machine.Engine.RunDockerAsync(Ct, "commit", "-c", $"LABEL made={label}", container, Image)
        ).Trim();
    }

    private Task<string> DeployAsync(LabMachine laptop, params string[] options) =>
        RunAsync(laptop, ["deploy", "shop", "-f", ComposeFile, "--yes", .. options]);

    /// <summary>Runs gantry with this machine's Docker as the source of local images.</summary>
    private async Task<string> RunAsync(LabMachine laptop, params string[] args)
    {
        var command = new GantryCommand(_home.FullName) { ["DOCKER_HOST"] = $"unix://{laptop.Engine.SocketPath}" };
        return (await command.RunAsync(Ct, ["--host", $"unix://{Cluster.Server.SocketPath}", .. args]))
            .Expect(0)
            .Output;
    }

    private async Task<string[]> IdsAsync() =>
        await Task.WhenAll(
            Cluster
                .Lab.Machines.Take(3)
                .Select(async m =>
                    (await m.Engine.RunDockerAsync(Ct, "image", "inspect", "-f", "{{.Id}}", Image)).Trim()
                )
        );

    private async Task<string[]> GetRunningAsync() =>
        await Task.WhenAll(
            Cluster
                .Lab.Machines.Take(3)
                .Select(async m =>
                    (
                        await m.Engine.RunDockerAsync(
                            Ct,
                            "inspect",
                            "-f",
                            "{{.Image}}",
                            Assert.Single(m.Engine.Running()).Id
                        )
                    ).Trim()
                )
        );

    private const string OnePerNode = $"""
        services:
          web:
            image: {Image}
            command: sleep infinity
            stop_signal: SIGKILL
            deploy:
              replicas: 3
              placement:
                max_replicas_per_node: 1
        """;
}
