using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Compose;

/// <summary>Tests the engine's warnings about ignored settings, on a kernel without block I/O weights.</summary>
public sealed class EngineWarningTests(SharedServer shared) : IClassFixture<SharedServer>
{
    private const string Discarded = "Weight discarded.";

    private readonly ServerProcess _server = shared.Process;

    [Fact]
    public async Task An_engine_warning_is_shown_once_on_deploy_and_recorded_in_the_task_and_events()
    {
        var ct = TestContext.Current.CancellationToken;
        var stack = RandomStack.CreateName("left");
        await File.WriteAllTextAsync(
            Path.Combine(_server.Folder, "compose.yaml"),
            Composes.Sleeper(replicas: 3) + "\n    blkio_config: {weight: 300}\n",
            ct
        );

        var deployed = (await RunAsync(ct, "deploy", stack, "--yes")).ExpectSuccess();

        var reported = Assert.Single(deployed.Errors.Split('\n'), line =>
            line.Contains(Discarded, StringComparison.Ordinal)
        );
        Assert.StartsWith(
            "warning: Service 'main': warning from the engine of here: ",
            reported,
            StringComparison.Ordinal
        );
        Assert.Contains(
            Discarded,
            (await RunAsync(ct, "task", "inspect", $"{stack}_main.1", "-o", "json")).ExpectSuccess().Output,
            StringComparison.Ordinal
        );
        Assert.Contains(
            Discarded,
            (await RunAsync(ct, "explain", $"{stack}_main")).ExpectSuccess().Output,
            StringComparison.Ordinal
        );
        var events = (await RunAsync(ct, "events", "--filter", "type=task.engine_warned")).ExpectSuccess().Output;
        Assert.Single(events.Split('\n'), line => line.Contains($"{stack}_main", StringComparison.Ordinal));
        await RunAsync(ct, "stack", "rm", stack, "--yes");
    }

    /// <summary>moby#37517.</summary>
    [Fact]
    public async Task An_image_volume_whose_data_would_be_lost_on_task_replacement_is_reported()
    {
        var ct = TestContext.Current.CancellationToken;
        var stack = RandomStack.CreateName("volume");
        await HostTool.RunAsync(ct, "docker", "create", "--name", stack, "busybox:1.36");
        await HostTool.RunAsync(ct, "docker", "commit", "--change", "VOLUME /var/db/data /kept", stack, $"{stack}:1");
        await HostTool.RunAsync(ct, "docker", "rm", stack);
        await File.WriteAllTextAsync(
            Path.Combine(_server.Folder, "compose.yaml"),
            $"services: {{db: {{image: '{stack}:1', init: true, command: sleep 100000, volumes: ['above:/var/db', 'kept:/kept']}}}}\nvolumes: {{above: {{}}, kept: {{}}}}\n",
            ct
        );

        var deployed = await RunAsync(ct, "deploy", stack, "--yes");

        await RunAsync(ct, "stack", "rm", stack, "--yes", "--volumes");
        await HostTool.TryRunAsync(ct, "docker", "image", "rm", $"{stack}:1");
        Assert.Contains(
            " /var/db/data,",
            Assert.Single(deployed.ExpectSuccess().Errors.Split('\n'), line =>
                line.Contains("has a volume", StringComparison.Ordinal)
            ),
            StringComparison.Ordinal
        );
    }

    private Task<CommandOutcome> RunAsync(CancellationToken ct, params string[] args) =>
        new GantryCommand(_server.Folder).RunAsync(ct, [.. args, "--host", $"unix://{_server.SocketPath}"]);
}
