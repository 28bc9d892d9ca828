using Gantry.Model.Nodes;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Network;

/// <summary>Tests the published ports of a node that has missed a release.</summary>
[MostlyWaits]
public sealed class StaleRouteTests
{
    private const string Compose = """
        x-common: &common
          image: busybox:1.36
          command: httpd -f -h /etc
          stop_signal: SIGKILL
          deploy: {placement: {constraints: [node.hostname == m1]}}
        services:
          site: {<<: *common, hostname: site, ports: ["8080:80"]}
          blog: {<<: *common, hostname: blog, ports: ["8081:80"]}
          admin: {<<: *common, hostname: admin}
        """;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_port_does_not_lead_to_the_service_that_has_got_the_address_of_its_old_container()
    {
        await using var cluster = await LabCluster.StartAsync(workers: 1, Ct);
        await cluster.Server.DeployAndWaitAsync("shop", Compose, Ct);
        var worker = cluster.Workers[0];
        await WaitAsync(async () => (await GetAsync(8080), await GetAsync(8081)) == ("site", "blog"), "both answer");

        await worker.KillAsync(Ct);
        await WaitAsync(async () => (await cluster.GetNodesAsync(Ct))?["m2"] == NodeState.Down, "m2 is down");
        foreach (var service in (string[])["shop_site", "shop_admin"])
            (await cluster.RunGantryAsync(Ct, "service", "restart", service)).ExpectSuccess();

        Assert.Contains("refused", await GetAsync(8080), StringComparison.Ordinal);
        Assert.Equal("blog", await GetAsync(8081));
        worker.StartAgain();
        await WaitAsync(async () => await GetAsync(8080) == "site", "the port leads to the new container");

        Task<string> GetAsync(int port) =>
            cluster.Lab.Switch.Neighbour.RunAsync(
                Ct,
                "sh",
                "-c",
                $"timeout 10 busybox wget -qO- http://{worker.Machine.Address}:{port}/hostname 2>&1; true"
            );

        Task WaitAsync(Func<Task<bool>> condition, string claim) =>
            Eventually.HoldsAsync(
                _ => condition(),
                Eventually.WaitTimeout,
                () => cluster.FormatDiagnosticsAsync(claim),
                Ct
            );
    }

    // A client sends its first packet again for two minutes, and each follows the first.
    [Fact]
    public async Task A_client_that_connects_to_a_dead_container_reaches_its_replacement()
    {
        await using var cluster = await LabCluster.StartAsync(workers: 1, Ct);
        (await cluster.RunGantryAsync(Ct, "node", "update", "m1", "--availability", "pause")).ExpectSuccess();
        await cluster.Server.DeployAndWaitAsync(
            "shop",
            "services: {site: {image: 'busybox:1.36', command: httpd -f -h /etc, stop_signal: SIGKILL, hostname: site, ports: ['8080:80']}}",
            Ct
        );
        (await cluster.RunGantryAsync(Ct, "node", "update", "m1", "--availability", "active")).ExpectSuccess();

        await cluster.Workers[0].Machine.CutAsync(Ct);
        var answer = await new GantryCommand(cluster.ClientFolder)
        {
            Network = cluster.Lab.Switch.Neighbour,
            Timeout = Eventually.StartTimeout,
        }.RunScriptAsync($"busybox wget -qO- http://{cluster.ServerMachine.Address}:8080/hostname", Ct);

        Assert.Equal("site", answer.ExpectSuccess().Output.Trim());
    }
}
