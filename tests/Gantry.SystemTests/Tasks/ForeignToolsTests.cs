using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Tasks;

/// <summary>Tests how other tools on the machine treat Gantry's objects.</summary>
public sealed class ForeignToolsTests(SharedServer shared) : IClassFixture<SharedServer>
{
    private readonly ServerProcess _server = shared.Process;

    [Fact]
    public async Task Compose_down_on_a_project_with_the_same_name_removes_no_Gantry_resources()
    {
        var ct = TestContext.Current.CancellationToken;
        var stack = RandomStack.CreateName("theirs");
        await _server.DeployAndWaitAsync(stack, Composes.Sleeper(replicas: 2), ct);
        var before = await _server.Cluster.GetStartTimesAsync(stack, ct);
        var folder = Directory.CreateDirectory(Path.Combine(_server.Folder, stack)).FullName;
        var file = Path.Combine(folder, "docker-compose.yml");
        await File.WriteAllTextAsync(
            file,
            "version: '3'\nservices: {main: {image: 'busybox:1.36', command: [sleep, '3600'], stop_signal: SIGKILL}}\n",
            ct
        );

        // Compose creates and removes its own objects next to Gantry's, on a network that it treats as its own.
        var (up, _, upErrors) = await HostTool.TryRunAsync(ct, "docker-compose", "-f", file, "-p", stack, "up", "-d");
        var (_, _, downErrors) = await HostTool.TryRunAsync(
            ct,
            "docker-compose",
            "-f",
            file,
            "-p",
            stack,
            "down",
            "--remove-orphans",
            "--volumes"
        );

        Assert.True(up == 0, upErrors);
        Assert.True(downErrors.Contains("active endpoints", StringComparison.Ordinal), downErrors);
        Assert.Equal(before, await _server.Cluster.GetStartTimesAsync(stack, ct));
        Assert.Contains($"{stack}_default", await _server.Cluster.GetNetworksAsync(ct));
        Assert.Equal(
            "",
            await HostTool.RunAsync(
                ct,
                "docker",
                "ps",
                "-aq",
                "--filter",
                $"label=com.docker.compose.project={stack}",
                "--filter",
                "label=com.docker.compose.oneoff=False"
            )
        );
    }

    // Also covers Compose 2.x, which Debian does not package. `docker-compose -p NAME down` looks for containers by
    // these labels (1.x by oneoff, 2.x by config-hash), and for the default network by its name.
    [Fact]
    public async Task Gantry_resources_have_no_Compose_ownership_labels()
    {
        var ct = TestContext.Current.CancellationToken;
        var stack = RandomStack.CreateName("samename");
        await _server.DeployAndWaitAsync(stack, Composes.Sleeper(replicas: 2), ct);
        var before = await _server.Cluster.GetStartTimesAsync(stack, ct);

        var found =
            await ComposeSeesAsync(stack, "com.docker.compose.oneoff=False", ct)
            + await ComposeSeesAsync(stack, "com.docker.compose.config-hash", ct);
        var (exitCode, _, errors) = await HostTool.TryRunAsync(ct, "docker", "network", "rm", $"{stack}_default");

        Assert.Equal("", found);
        Assert.True(exitCode != 0 && errors.Contains("active endpoints", StringComparison.Ordinal), errors);
        Assert.Equal(before, await _server.Cluster.GetStartTimesAsync(stack, ct));
    }

    private static Task<string> ComposeSeesAsync(string stack, string label, CancellationToken ct) =>
        HostTool.RunAsync(
            ct,
            "docker",
            "ps",
            "-aq",
            "--filter",
            $"label=com.docker.compose.project={stack}",
            "--filter",
            $"label={label}"
        );
}
