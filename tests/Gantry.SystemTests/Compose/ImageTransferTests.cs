using Gantry.Model.Api;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing;

namespace Gantry.SystemTests.Compose;

/// <summary>Images that no registry has, on a cluster of three nodes.</summary>
[Collection(nameof(SharedCluster))]
[Trait(Tier.Name, Tier.EveryEngine)]
public sealed class ImageTransferTests(SharedCluster shared) : IAsyncDisposable
{
    private readonly DirectoryInfo _home = HostNamespace.CreateClientFolder();
    private readonly string _stack = RandomStack.CreateName("local");

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private string ComposeFile => Path.Combine(_home.FullName, "compose.yaml");

    private LabCluster Cluster => shared.Cluster;

    private string Image => $"{_stack}/web:1";

    public async ValueTask DisposeAsync()
    {
        await shared.RemoveStackAsync(_stack);
        _home.Delete(recursive: true);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Smoke)]
    public async Task An_image_that_one_node_has_runs_on_all_nodes()
    {
        var image = await CommitAsync(Cluster.Lab.Machines[1], "one");

        await Cluster.Server.DeployAndWaitAsync(_stack, OnePerNode, Ct);

        Assert.Equal([image, image, image], await IdsAsync());
    }

    [Fact]
    public async Task An_image_reaches_all_nodes_under_a_rate_limit()
    {
        var engine = Cluster.Lab.Machines[1].Engine;
        string[] write = ["dd", "if=/dev/urandom", "of=/large", "bs=1M", "count=2"];
        await engine.RunDockerAsync(Ct, ["run", "--name", _stack, "--network", "none", "busybox:1.36", .. write]);
        await engine.RunDockerAsync(Ct, "commit", _stack, Image);
        var image = await IdentifyAsync(Cluster.Lab.Machines[1], Image);
        try
        {
            Assert.Contains("at most 32 Mbit/s", await SetRateAsync("32"), StringComparison.Ordinal);
            await Cluster.Server.DeployAndWaitAsync(_stack, OnePerNode, Ct);
        }
        finally
        {
            await SetRateAsync("0");
        }

        Assert.Equal([image, image, image], await GetRunningAsync());

        async Task<string> SetRateAsync(string mbits) =>
            (await Cluster.RunGantryAsync(Ct, "cluster", "update", "--image-rate", mbits)).ExpectSuccess().Output;
    }

    [Fact]
    [Trait(Tier.Name, Tier.Smoke)]
    public async Task An_image_from_the_local_Docker_is_deployed_and_redeployed_after_a_rebuild()
    {
        var laptop = Cluster.Lab.Machines[3];
        await File.WriteAllTextAsync(ComposeFile, OnePerNode, Ct);

        var first = await CommitAsync(laptop, "one");
        var all = string.Join(", ", Cluster.Lab.Machines.Take(3).Select(m => m.Name));
        Assert.Matches(
            $@"image {Image} \(.*\) will be sent to {all}\n",
            await RunAsync(laptop, "plan", _stack, "-f", ComposeFile)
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
        var second = await IdentifyAsync(laptop, Image);
        Assert.NotEqual(first, second);
        Assert.Equal([second, second, second], await GetRunningAsync());
    }

    [Fact]
    public async Task Identical_images_built_separately_on_each_node_are_interchangeable()
    {
        var images = new List<string>();
        foreach (var machine in Cluster.Lab.Machines.Take(3))
        {
            await CommitAsync(machine, "same");
            images.Add((await machine.Engine.Engine.Images.InspectAsync(Image, Ct)).Id);
        }

        Assert.Equal(3, images.Distinct().Count());

        // One task first: its image is pinned by the time that the other nodes get theirs.
        await Cluster.Server.DeployAndWaitAsync(
            _stack,
            OnePerNode.Replace("replicas: 3", "replicas: 1", StringComparison.Ordinal),
            Ct
        );
        await Cluster.Server.Api.ScaleAsync($"{_stack}_web", 3, Ct);
        var (found, _) = await Eventually.FindAsync(
            async ct =>
                await Cluster.Server.Api.GetTasksAsync(_stack, all: true, ct) is var tasks
                && (tasks.Count(t => t.InService) == 3 || tasks.Any(HasFailed))
                    ? tasks
                    : null,
            Eventually.WaitTimeout,
            () => Cluster.FormatDiagnosticsAsync("three tasks are in service"),
            Ct
        );

        Assert.Empty(found.Where(HasFailed).Select(t => t.Observed.Message));
        Assert.Equal(images, await Task.WhenAll(Cluster.Lab.Machines.Take(3).Select(ReadRunningImageAsync)));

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

        (await deployer.RunAsync(Ct, "deploy", _stack, "-f", ComposeFile, "--yes")).ExpectSuccess();
        Assert.Equal([own, own, own], await GetRunningAsync());
        Assert.Contains(
            "already up to date",
            (await deployer.RunAsync(Ct, "deploy", _stack, "-f", ComposeFile, "--yes")).ExpectSuccess().Output,
            StringComparison.Ordinal
        );
        foreach (var machine in Cluster.Lab.Machines.Take(3))
            Assert.Empty(await machine.Engine.RunDockerAsync(Ct, "images", "-q", Image));

        var node = Cluster.Lab.Machines[1];
        var theirs = await CommitAsync(node, "theirs");
        Assert.Contains(
            $"--allow-add 'image.name={_stack}/web'",
            (await deployer.RunAsync(Ct, "image", "push", Image, "--node", node.Name)).ExpectSuccess().Errors,
            StringComparison.Ordinal
        );
        Assert.Equal(theirs, await NamedAsync());
        (
            await Cluster.RunGantryAsync(Ct, "user", "update", "ci", "--allow-add", $"image.name={_stack}/web")
        ).ExpectSuccess();
        Assert.Empty((await deployer.RunAsync(Ct, "image", "push", Image, "--node", node.Name)).ExpectSuccess().Errors);
        Assert.Equal(own, await NamedAsync());

        Task<string> NamedAsync() => IdentifyAsync(node, Image);
    }

    /// <summary>Makes an image that only this machine has, and returns its content ID.</summary>
    private async Task<string> CommitAsync(LabMachine machine, string label)
    {
        var container = (await machine.Engine.RunDockerAsync(Ct, "create", "busybox:1.36", "true")).Trim();
        await machine.Engine.RunDockerAsync(Ct, "commit", "-c", $"LABEL {_stack}={label}", container, Image);
        return await IdentifyAsync(machine, Image);
    }

    private static async Task<string> IdentifyAsync(LabMachine machine, string image) =>
        (await machine.Engine.Engine.Images.InspectAsync(image, Ct)).ComputeContentId();

    private Task<string> DeployAsync(LabMachine laptop, params string[] options) =>
        RunAsync(laptop, ["deploy", _stack, "-f", ComposeFile, "--yes", .. options]);

    /// <summary>Runs gantry with this machine's Docker as the source of local images.</summary>
    private async Task<string> RunAsync(LabMachine laptop, params string[] args)
    {
        var command = new GantryCommand(_home.FullName) { ["DOCKER_HOST"] = $"unix://{laptop.Engine.SocketPath}" };
        return (await command.RunAsync(Ct, ["--host", $"unix://{Cluster.Server.SocketPath}", .. args]))
            .ExpectSuccess()
            .Output;
    }

    private Task<string[]> IdsAsync() =>
        Task.WhenAll(Cluster.Lab.Machines.Take(3).Select(machine => IdentifyAsync(machine, Image)));

    private Task<string[]> GetRunningAsync() =>
        Task.WhenAll(
            Cluster
                .Lab.Machines.Take(3)
                .Select(async machine => await IdentifyAsync(machine, await ReadRunningImageAsync(machine)))
        );

    /// <returns>The engine's ID.</returns>
    private async Task<string> ReadRunningImageAsync(LabMachine machine)
    {
        var container = Assert.Single(machine.Engine.Running(), c => c.Stack == _stack);
        return (await machine.Engine.RunDockerAsync(Ct, "inspect", "-f", "{{.Image}}", container.Id)).Trim();
    }

    private string OnePerNode =>
        $"""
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
