using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing;

namespace Gantry.SystemTests.LongRuns;

/// <summary>
/// Replaces the engine under a running node by that of the Debian root in <c>GANTRY_NEWER_ENGINE</c>, which must be 28.2 or
/// newer. It gets the settings of Engine 29's packages.
/// </summary>
[Trait(Tier.Name, Tier.Engines)]
public sealed class EngineUpgradeTests
{
    private const string Compose = """
        services:
          web:
            image: busybox:1.36
            command: [sh, -c, "hostname >/index.html; exec httpd -f -p 8080 -h /"]
            stop_signal: SIGKILL
            ports: ["8080:8080"]
            x-gantry: {ingress: {host: web.test, port: 8080}}
            deploy: {placement: {constraints: [node.name == m1]}}
          client:
            image: busybox:1.36
            command: sleep infinity
            stop_signal: SIGKILL
            deploy: {placement: {constraints: [node.name == m2]}}
        networks: {default: {enable_ipv6: true}}
        """;

    // Only m1 has a web task, so each request crosses from m2 into the upgraded machine.
    private const string Requests = """
        curl -fsm 2 http://10.99.0.2:8080/
        curl -fsm 2 -H 'Host: web.test' http://10.99.0.2/
        gantry exec shop_client timeout 2 wget -qO- http://web:8080/
        gantry exec shop_client ping -6 -c 1 -W 2 tasks.web
        """;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("wireguard")]
    [InlineData("off")]
    public async Task Routes_and_the_limit_of_open_files_outlast_the_upgrade(string mesh)
    {
        await using var cluster = await LabCluster.StartAsync(workers: 1, Ct);
        await cluster.AllowLateHeartbeatsAsync(Ct);
        (await cluster.RunGantryAsync(Ct, "cluster", "update", "--mesh", mesh)).ExpectSuccess();
        await cluster.Server.DeployAndWaitAsync("shop", Compose, Ct);
        await WaitForAsync(cluster, Requests);

        await UpgradeAsync(cluster.ServerMachine);

        await WaitForAsync(cluster, @"gantry node ls | grep ' m1 .* 2[89]\.'");
        await WaitForAsync(cluster, Requests);
        await WaitForAsync(cluster, "[ $(gantry exec shop_web sh -c 'ulimit -Sn') = 8192 ]");
    }

    [Fact]
    public async Task A_full_disk_is_reported_although_the_images_lie_outside_the_data_root()
    {
        await using var cluster = await LabCluster.StartAsync(workers: 0, Ct);
        var machine = cluster.ServerMachine;
        await UpgradeAsync(machine, "--feature containerd-snapshotter=true");

        await machine.Network.RunAsync(Ct, "fallocate", "-l", "250M", "/var/lib/containerd/filler");

        await WaitForAsync(cluster, "{ gantry conditions || true; } | grep disk_");
    }

    private static async Task UpgradeAsync(LabMachine machine, string options = "")
    {
        var root = Environment.GetEnvironmentVariable("GANTRY_NEWER_ENGINE");
        Assert.SkipWhen(root is null, "No newer engine: run ./dev test-long engines.");
        await machine.Engine.StopAsync(Ct);
        await machine.Network.RunAsync(
            Ct,
            "sh",
            "-ec",
            "for folder in /run/containerd /var/lib/containerd; do mkdir -p $folder; mount -t tmpfs -o size=256m tmpfs $folder; done"
        );
        machine.Engine.StartScript = $"""
            mount --bind {root}/usr /usr
            prlimit --nofile=1024:8192 containerd &
            until [ -S /run/containerd/containerd.sock ]; do sleep 0.1; done
            DOCKER_MIN_API_VERSION=1.44 exec "$@" --containerd /run/containerd/containerd.sock {options}
            """;
        await machine.Engine.StartAgainAsync(Ct);
    }

    private static Task<TimeSpan> WaitForAsync(LabCluster cluster, string script)
    {
        var client = new GantryCommand(cluster.ClientFolder)
        {
            Network = cluster.Lab.Switch.Neighbour,
            ["GANTRY_HOST"] = $"unix://{cluster.Server.SocketPath}",
        };
        CommandOutcome? last = null;
        return Eventually.HoldsAsync(
            async ct => (last = await client.RunScriptAsync($"set -x\n{script}", ct)).ExitCode == 0,
            Eventually.WaitTimeout,
            () => cluster.FormatDiagnosticsAsync($"{last}"),
            Ct
        );
    }
}
