using Gantry.SystemTests.Testing;
using Gantry.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Tasks;

/// <summary>Tests what a real container keeps when its node restarts it, and when it is left running.</summary>
[MostlyWaits]
[Trait(Tier.Name, Tier.EveryEngine)]
public sealed class RestartInPlaceTests(SharedServer shared) : IClassFixture<SharedServer>
{
    private readonly ServerProcess _server = shared.Process;
    private readonly string _stack = RandomStack.CreateName("again");

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_crashed_container_keeps_its_files_and_addresses_and_its_sidecar_joins_it_again()
    {
        const string Compose = """
            x-common: &common {image: "busybox:1.36", command: sleep 3600, stop_signal: SIGKILL}
            services:
              main: {<<: *common, mac_address: "02:42:ac:11:65:43"}
              side: {<<: *common, network_mode: "service:main"}
            """;
        const string Identity = "cat /marker /sys/class/net/eth0/address; ip route";
        await _server.DeployAndWaitAsync(_stack, Compose, Ct);
        var containers = await _server.Cluster.GetRunningAsync(_stack, Ct);
        var before = await Task.WhenAll(containers.Select(c => RunAsync(c, $"echo kept >/marker; {Identity}")));

        await _server.Cluster.KillAsync(containers.Single(c => c.Slot == $"{_stack}_main.1").Id, Ct);
        await _server.TaskAsync(_stack, task => task is { Service: "side", InService: true, RestartCount: 1 }, Ct);

        Assert.Equal(before, await Task.WhenAll(containers.Select(c => RunAsync(c, Identity))));
    }

    [Fact]
    public async Task An_unhealthy_web_server_keeps_its_traffic_until_it_hangs()
    {
        var port = Ports.FindFree();
        var compose = Composes.Shell(
            "rm -f /sick; hostname >/index.html; httpd -h /; exec sleep 3600",
            "stop_signal: SIGKILL",
            $"ports: ['127.0.0.1:{port}:80']",
            "healthcheck: {test: 'test ! -e /sick', interval: 1s, retries: 1}"
        );
        await _server.DeployAndWaitAsync(_stack, compose, Ct);
        var container = Assert.Single(await _server.Cluster.GetRunningAsync(_stack, Ct));

        await RunAsync(container, "touch /sick");
        await _server.TaskAsync(_stack, task => task is { Observed.AnswersHttp: true, RestartCount: 0 }, Ct);
        await using (var caller = new PortCaller(port))
            await caller.WaitUntilAnsweredAsync(1, Ct);

        await RunAsync(container, "kill -STOP $(pidof httpd)");
        var task = await _server.TaskAsync(_stack, task => task is { InService: true, RestartCount: 1 }, Ct);
        Assert.Equal(container.Id, task.Observed.ContainerId);
    }

    private static Task<string> RunAsync(ClusterContainer container, string script) =>
        HostTool.RunAsync(Ct, "docker", "exec", container.Id, "sh", "-c", script);
}
