using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Tasks;

/// <summary>A worker whose data directory is on a frozen file system, while its engine works.</summary>
[MostlyWaits]
public sealed class StalledDiskTests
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

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_container_is_restarted_and_gets_traffic_and_the_disk_is_reported()
    {
        await using var cluster = await LabCluster.StartAsync(workers: 1, Ct);
        var worker = cluster.Workers[0];
        await worker.TerminateAsync(Ct);
        await RunAsync(
            "mv data old; mkdir data; truncate -s 64M image; mkfs.ext4 -q -d old image; mount -o loop image data"
        );
        try
        {
            worker.StartAgain();
            await cluster.WaitUntilReadyAsync(Eventually.WaitTimeout, Ct);
            await cluster.Server.DeployAndWaitAsync("shop", Compose, Ct);
            var first = "";
            await WaitAsync(async () => (first = await GetAsync()) != "", "the container answers");

            await RunAsync("fsfreeze --freeze data");
            await worker.Machine.Engine.RunDockerAsync(Ct, "kill", cluster.Running().Single().Id);
            await WaitAsync(async () => await GetAsync() is not "" and var next && next != first, "it answers again");
            await WaitAsync(IsReportedAsync, "the disk is reported");

            await RunAsync("fsfreeze --unfreeze data");
            await WaitAsync(async () => !await IsReportedAsync(), "the condition ends");
        }
        finally
        {
            await RunAsync("fsfreeze --unfreeze data || true; umount --lazy data");
        }

        Task<string> RunAsync(string script) =>
            worker.Machine.Network.RunAsync(
                CancellationToken.None,
                "sh",
                "-ec",
                $"cd {Path.GetDirectoryName(worker.DataDirectory)}; {script}"
            );

        Task<string> GetAsync() =>
            cluster.Lab.Switch.Neighbour.RunAsync(
                Ct,
                "sh",
                "-c",
                $"timeout 5 busybox wget -qO- http://{cluster.ServerMachine.Address}:8080/start 2>/dev/null; true"
            );

        async Task<bool> IsReportedAsync() =>
            (await cluster.RunGantryAsync(Ct, "conditions")).Output.Contains("disk_stalled", StringComparison.Ordinal);

        Task WaitAsync(Func<Task<bool>> condition, string claim) =>
            Eventually.HoldsAsync(
                _ => condition(),
                Eventually.WaitTimeout,
                () => cluster.FormatDiagnosticsAsync(claim),
                Ct
            );
    }
}
