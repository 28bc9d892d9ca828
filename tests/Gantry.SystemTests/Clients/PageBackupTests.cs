using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Microsoft.Playwright;

namespace Gantry.SystemTests.Clients;

/// <summary>Pins, restores, failovers and dangers in a real browser.</summary>
public sealed class PageBackupTests
{
    private const string Shop = """
        services:
          db:
            image: busybox:1.36
            command: sleep infinity
            stop_signal: SIGKILL
            volumes: [data:/data]
            x-gantry: {backup: {schedule: "off", pause: true}, standby: {interval: 1h}}
        volumes: {data: {}}
        """;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_volume_is_restored_on_a_worker_that_gets_restic_from_the_leader_and_fails_over_when_that_is_lost()
    {
        await using var cluster = await LabCluster.StartAsync(workers: 1, Ct);
        var (server, worker, manager) = (cluster.Server, cluster.Workers[0], cluster.ServerMachine.Name);
        await worker.TerminateAsync(Ct);
        worker.SearchPath = string.Join(
            ':',
            worker.SearchPath.Split(':').Where(folder => !File.Exists($"{folder}/restic"))
        );
        worker.StartAgain();
        await server.RunScriptAsync($"gantry node cordon {manager}", Ct);
        await server.DeployAndWaitAsync("shop", Shop, Ct);
        await server.RunScriptAsync("gantry exec shop_db sh -c 'echo first > /data/order'", Ct);
        var id = await server.RunScriptAsync($"gantry node uncordon {manager} >&2; gantry backup run shop_db", Ct);
        await server.RunScriptAsync("gantry exec shop_db sh -c 'echo second > /data/order'", Ct);
        Assert.True(File.Exists($"{worker.DataDirectory}/restic"));

        await using var browser = await PageBrowser.StartAsync(cluster.Lab.Switch.Neighbour, Ct);
        await browser.VisitAsync(server, Ct);
        await browser.CreateUserAsync();
        await browser.OpenAsync("backups");
        await ClickAsync($"Unpin {id.Trim()}");
        await browser.ConfirmAsync();
        await ClickAsync($"Pin {id.Trim()}");
        await ClickAsync($"Restore {id.Trim()}");
        Assert.Empty(await browser.InspectAsync("restore"));
        await ClickAsync("Restore");
        await browser.ConfirmAsync();
        await browser.OutcomeAsync("Restore");
        await WaitForAsync("gantry exec shop_db grep -x first /data/order");

        await WaitForAsync("gantry volume ls | grep -F '(standby'");
        await worker.Machine.PowerOffAsync(Ct);
        await WaitForAsync("gantry node ls | grep -w Down");
        await browser.OpenAsync("volumes");
        await ClickAsync("Fail over shop_data");
        await browser.Page.GetByText("may still be writing").WaitForAsync();
        Assert.Empty(await browser.InspectAsync("failover"));
        await browser.ConfirmAsync("shop_data");
        await WaitForAsync("gantry exec shop_db test -s /data/order");

        await server.RunScriptAsync("gantry exec shop_db touch /data/PG_VERSION", Ct);
        await browser.OpenAsync("stacks/shop");
        await ClickAsync("Scale shop_db to 2");
        await browser.ConfirmAsync("shop_data");
        await WaitForAsync("gantry events | grep danger_accepted");

        Task ClickAsync(string button) =>
            browser.Page.GetByRole(AriaRole.Button, new() { Name = button, Exact = true }).ClickAsync();

        Task WaitForAsync(string script) =>
            Eventually.HoldsAsync(
                async token => (await server.CreateAdmin().RunScriptAsync(script, token)).ExitCode == 0,
                3 * Eventually.WaitTimeout,
                () => cluster.FormatDiagnosticsAsync(script),
                Ct
            );
    }
}
