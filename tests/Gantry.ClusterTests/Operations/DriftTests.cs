using Gantry.ClusterTests.Testing;
using Gantry.DockerTests.Testing;

namespace Gantry.ClusterTests.Operations;

/// <summary>Tests, through the CLI, compose files that differ from an existing network or volume.</summary>
[Trait(Area.Name, Area.Tasks)]
public sealed class DriftTests(SharedServer shared) : IClassFixture<SharedServer>
{
    private readonly ServerProcess _server = shared.Process;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Changed_network_and_volume_options_cause_warnings_until_the_resources_are_recreated()
    {
        var stack = RandomStack.CreateName("drift");
        await _server.Api.DeployAsync(stack, File("driver_opts: {com.docker.network.driver.mtu: '1400'}", "{}"), Ct);
        await WhenMadeAsync(stack);

        // Options removed from the file count as drift, as do added ones.
        await WriteAsync(stack, File("internal: true", "{labels: {tier: gold}}"));
        var network =
            $"Network {stack}_back exists with options that differ from the compose file on here (internal: false → true; options: -com.docker.network.driver.mtu)";
        var volume =
            $"Volume {stack}_data exists with options that differ from the compose file on here (labels: +tier)";
        for (var time = 1; time <= 2; time++)
        {
            var deployed = await RunAsync("deploy", "-f", $"{stack}.yaml", stack);
            Assert.Contains(network, deployed.Errors, StringComparison.Ordinal);
            Assert.Contains(volume, deployed.Errors, StringComparison.Ordinal);
            Assert.Contains(
                $"network {stack}_back: exists with options that differ from the compose file",
                (await RunAsync("plan", "-f", $"{stack}.yaml", stack)).Output,
                StringComparison.Ordinal
            );
        }

        Assert.Contains(
            $"gantry stack rm {stack}",
            (await RunAsync("plan", "-f", $"{stack}.yaml", stack)).Output,
            StringComparison.Ordinal
        );
        Assert.Contains(
            $"gantry stack rm --volumes {stack}",
            (await RunAsync("plan", "-f", $"{stack}.yaml", stack)).Output,
            StringComparison.Ordinal
        );
        await RunAsync("stack", "rm", "--volumes", stack, "--yes");
        await RunAsync("deploy", "-f", $"{stack}.yaml", stack);
        await WhenMadeAsync(stack);

        Assert.DoesNotContain(
            "exists with options that differ from the compose file",
            (await RunAsync("plan", "-f", $"{stack}.yaml", stack)).Output,
            StringComparison.Ordinal
        );
        Assert.Equal(
            "true",
            await HostTool.RunAsync(
                Ct,
                "docker",
                "network",
                "inspect",
                "-f",
                "{{index .Labels \"dev.gantry.internal\"}}",
                $"{stack}_back"
            )
        );
        Assert.Equal(
            "gold",
            await HostTool.RunAsync(Ct, "docker", "volume", "inspect", "-f", "{{.Labels.tier}}", $"{stack}_data")
        );
    }

    private static string File(string network, string volume) =>
        Composes.Shell("exec sleep 3600", "stop_signal: SIGKILL", "networks: [back]", "volumes: [data:/data]")
        + $$"""

            networks:
              back: { {{network}} }
            volumes:
              data: {{volume}}
            """;

    // The worker reports the engine's objects with a heartbeat.
    private Task<TimeSpan> WhenMadeAsync(string stack) =>
        _server.WaitUntilAsync(
            async token => (await _server.Cluster.GetRunningAsync(stack, token)).Count == 1,
            Eventually.WaitTimeout,
            $"{stack} runs",
            Ct
        );

    private Task WriteAsync(string stack, string compose) =>
        System.IO.File.WriteAllTextAsync(Path.Combine(_server.Folder, $"{stack}.yaml"), compose, Ct);

    private async Task<CommandOutcome> RunAsync(params string[] words) =>
        (
            await new GantryCommand(_server.Folder) { ["GANTRY_HOST"] = $"unix://{_server.SocketPath}" }.RunAsync(
                Ct,
                words
            )
        ).ExpectSuccess();
}
