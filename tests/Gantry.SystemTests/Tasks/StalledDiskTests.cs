using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Tasks;

/// <summary>A worker with a frozen file system, while its engine works.</summary>
[MostlyWaits]
public sealed class StalledDiskTests : IAsyncLifetime
{
    private const string Compose = """
        services:
          web:
            image: busybox:1.36
            command: sh -c 'cat /proc/sys/kernel/random/uuid >/start; exec httpd -f -h /'
            stop_signal: SIGKILL
            ports: ["8080:80"]
            deploy: {placement: {constraints: [node.hostname == m2]}}
        """;

    private LabCluster _cluster = null!;
    private string _disk = "";

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private WorkerProcess Worker => _cluster.Workers[0];

    public async ValueTask InitializeAsync() => _cluster = await LabCluster.StartAsync(workers: 1, Ct);

    public async ValueTask DisposeAsync()
    {
        await RunAsync($"fsfreeze --unfreeze {_disk} || true; umount --lazy {_disk} || true");
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task A_container_is_restarted_and_gets_traffic_and_the_disk_is_reported()
    {
        await StartWithDiskAsync("data");

        await RunAsync($"fsfreeze --freeze {_disk}");
        await AssertRestartsAsync();
        await WaitAsync(IsReportedAsync, "the disk is reported");

        await RunAsync($"fsfreeze --unfreeze {_disk}");
        await WaitAsync(async () => !await IsReportedAsync(), "the condition ends");

        async Task<bool> IsReportedAsync() =>
            (await _cluster.RunGantryAsync(Ct, "conditions")).Output.Contains("disk_stalled", StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_container_is_restarted_while_the_files_of_another_stack_cannot_be_removed()
    {
        await StartWithDiskAsync("data/project-files");
        await File.WriteAllTextAsync(
            $"{_cluster.ClientFolder}/compose.yaml",
            Composes.Shell(
                "sleep 1d",
                "volumes: ['./compose.yaml:/file:ro']",
                "deploy: {placement: {constraints: [node.hostname == m2]}}"
            ),
            Ct
        );
        (await _cluster.RunGantryAsync(Ct, "deploy", "site")).ExpectSuccess();

        await RunAsync($"fsfreeze --freeze {_disk}");
        (await _cluster.RunGantryAsync(Ct, "stack", "rm", "site", "--yes", "--detach")).ExpectSuccess();
        await WaitAsync(WaitsForDiskAsync, "the worker waits for the disk");

        await AssertRestartsAsync();

        // source: proc_pid_wchan(5). A write to a frozen file system waits for its semaphore.
        async Task<bool> WaitsForDiskAsync() =>
            await RunAsync(
                $"for pid in {string.Join(' ', Worker.Machine.Network.Processes)}; do grep -ls percpu_rwsem_wait /proc/$pid/task/*/wchan; done || true"
            ) != "";
    }

    private async Task StartWithDiskAsync(string folder)
    {
        _disk = folder;
        await Worker.TerminateAsync(Ct);
        await RunAsync(
            $"mkdir -p {folder}; mv {folder} old; mkdir {folder}; truncate -s 64M image; mkfs.ext4 -q -d old image; mount -o loop image {folder}"
        );
        Worker.StartAgain();
        await _cluster.WaitUntilReadyAsync(Eventually.WaitTimeout, Ct);
        await _cluster.Server.DeployAndWaitAsync("shop", Compose, Ct);
        await WaitAsync(async () => await GetAsync() != "", "the container answers");
    }

    private async Task AssertRestartsAsync()
    {
        var first = await GetAsync();
        await Worker.Machine.Engine.RunDockerAsync(Ct, "kill", _cluster.Running().Single().Id);
        await WaitAsync(async () => await GetAsync() is not "" and var next && next != first, "it answers again");
    }

    private Task<string> RunAsync(string script) =>
        Worker.Machine.Network.RunAsync(
            CancellationToken.None,
            "sh",
            "-ec",
            $"cd {Path.GetDirectoryName(Worker.DataDirectory)}; {script}"
        );

    private Task<string> GetAsync() =>
        _cluster.Lab.Switch.Neighbour.RunAsync(
            Ct,
            "sh",
            "-c",
            $"timeout 5 busybox wget -qO- http://{_cluster.ServerMachine.Address}:8080/start 2>/dev/null; true"
        );

    private Task<TimeSpan> WaitAsync(Func<Task<bool>> condition, string claim) =>
        Eventually.HoldsAsync(
            _ => condition(),
            Eventually.WaitTimeout,
            () => _cluster.FormatDiagnosticsAsync(claim),
            Ct
        );
}
