using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Worker.Tasks;

namespace Gantry.SystemTests.Setup;

/// <summary><c>gantry worker uninstall</c> leaves a machine as it was before it joined.</summary>
public sealed class WorkerUninstallTests
{
    private const string Web = """
        services:
          web:
            image: busybox:1.36
            command: sleep infinity
            stop_signal: SIGKILL
            ports: ["8080:8080"]
            deploy: {mode: global}
            secrets: [key]
        secrets: {key: {external: true}}
        """;

    [Fact]
    public async Task Containers_secrets_networks_packet_rules_and_data_are_gone_once_the_worker_has_stopped()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var cluster = await LabCluster.StartAsync(workers: 1, ct);
        var worker = cluster.Workers[0];
        var machine = worker.Machine;
        var before = await StateAsync();
        (await cluster.RunGantryAsync(ct, "secret", "create", "key", "/etc/hosts")).ExpectSuccess();
        await cluster.Server.DeployAndWaitAsync(RandomStack.CreateName("web"), Web, ct);
        Assert.NotEqual(before, await StateAsync());

        var files = TaskSecretFiles.GetFolder(
            (await cluster.Server.Api.GetNodesAsync(ct)).Items.Single(n => n.Name == machine.Name).Id
        );
        Assert.NotEmpty(await ListSecretFilesAsync());

        var running = await Assert.ThrowsAnyAsync<Exception>(UninstallAsync);
        Assert.Contains(
            $"A worker that uses {worker.DataDirectory} is already running",
            running.Message,
            StringComparison.Ordinal
        );

        // A machine that joins again gets a new ID, and must not leave the interface of its old one behind.
        await worker.KillAsync(ct);
        (await cluster.RunGantryAsync(ct, "node", "rm", "--force", machine.Name)).ExpectSuccess();
        worker.StartWith(await cluster.CreateTokenAsync(uses: 1, ct));
        await cluster.WaitUntilReadyAsync(Eventually.WaitTimeout, ct);
        await cluster.Server.DeployAndWaitAsync(
            RandomStack.CreateName("again"),
            Web.Replace("8080", "8081", StringComparison.Ordinal),
            ct
        );
        Assert.DoesNotContain("in use", worker.Log, StringComparison.Ordinal);

        // Compose takes over the network of a stack whose name its project has.
        await worker.KillAsync(ct);
        var networks = (
            await machine.Engine.RunDockerAsync(ct, "network", "ls", "-f", "type=custom", "--format", "{{.Name}}")
        ).Split('\n');
        await machine.Engine.RunDockerAsync(
            ct,
            "run",
            "-d",
            "--name=runs",
            $"--network={networks[0]}",
            "busybox:1.36",
            "sleep",
            "1d"
        );
        await machine.Engine.RunDockerAsync(
            ct,
            "create",
            "--name=stopped",
            $"--network={networks[1]}",
            "busybox:1.36",
            "true"
        );

        await UninstallAsync();

        await machine.Engine.RunDockerAsync(ct, "start", "stopped");
        await machine.Engine.RunDockerAsync(ct, "exec", "runs", "true");
        await machine.Engine.RunDockerAsync(ct, "rm", "-f", "runs", "stopped");
        await machine.Engine.RunDockerAsync(ct, "network", "rm", networks[0], networks[1]);
        Assert.Equal("", await StateAsync());
        Assert.False(Directory.Exists(worker.DataDirectory));
        Assert.Empty(await ListSecretFilesAsync());

        Task<string> ListSecretFilesAsync() =>
            machine.Network.RunAsync(ct, "sh", "-c", $"find {files} -type f 2>/dev/null || true");

        Task<string> UninstallAsync() =>
            machine.Network.RunAsync(
                ct,
                GantryBinary.Path,
                "worker",
                "uninstall",
                "--data-dir",
                worker.DataDirectory,
                "--engine",
                $"unix://{machine.Engine.SocketPath}",
                "--yes"
            );

        async Task<string> StateAsync() =>
            string.Concat(
                await machine.Engine.RunDockerAsync(ct, "ps", "-aq"),
                await machine.Engine.RunDockerAsync(ct, "network", "ls", "-q", "--filter", "type=custom"),
                await machine.Network.RunAsync(ct, "sh", "-c", "nft list ruleset | grep -o 'gantry_.*' || true"),
                await machine.Network.RunAsync(ct, "sh", "-c", "ip -br link | grep gantry || true")
            );
    }
}
