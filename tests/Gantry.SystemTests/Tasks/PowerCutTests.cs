using Gantry.SystemTests.Labs;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Tasks;

/// <summary><c>samples/shop</c> after a power cut from which its manager does not return at first.</summary>
public sealed class PowerCutTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_workers_take_orders_over_HTTPS_and_nothing_restarts_when_the_manager_returns()
    {
        await using var cluster = await LabCluster.StartAsync(workers: 2, Ct);
        await using var shop = new ShopCluster(cluster);
        await cluster.AllowLateHeartbeatsAsync(Ct);
        await shop.RunAsync(Ct, "node", "update", cluster.ServerMachine.Name, "--availability", "pause");
        await shop.OpenAsync(Ct);
        Assert.Contains(
            "shop_app, shop_db, shop_proxy, shop_worker",
            (await cluster.RunGantryAsync(Ct, "doctor", "-o", "json")).Output,
            StringComparison.Ordinal
        );
        await shop.RunAsync(Ct, "cluster", "update", "--secrets-on-disk");
        await shop.WaitForOrdersAsync(Ct);
        var (nodes, containers) = ((await cluster.Server.Api.GetNodesAsync(Ct)).Items, await InspectAsync("{{.Id}}"));

        foreach (var machine in cluster.Lab.Machines)
            await machine.PowerOffAsync(Ct);
        // The machines of a test share /run.
        foreach (var node in nodes)
            await HostTool.RunAsync(Ct, "rm", "-rf", $"/run/gantry/ingress/{node.Id}", $"/run/gantry/files/{node.Id}");
        await Task.WhenAll(cluster.Workers.Select(worker => worker.Machine.PowerOnAsync(Ct)));
        foreach (var worker in cluster.Workers)
            worker.StartAgain();

        await shop.WaitForOrdersAsync(Ct);
        await shop.WaitAsync(
            async _ => (await InspectAsync("{{.Id}}")).SequenceEqual(containers),
            () => "the same containers run",
            Ct
        );
        var starts = await InspectAsync("{{.Id}} {{.State.StartedAt}}");
        await cluster.ServerMachine.PowerOnAsync(Ct);
        await cluster.Server.StartAgainAsync(Ct);
        await shop.WaitUntilServingAsync(Ct);

        await shop.AssertOrdersKeptAsync(Ct);
        Assert.Equal(starts, await InspectAsync("{{.Id}} {{.State.StartedAt}}"));

        Task<string[]> InspectAsync(string format) =>
            Task.WhenAll(
                from worker in cluster.Workers
                from container in worker.Machine.Engine.Running()
                where !container.Slot.Contains("_report", StringComparison.Ordinal)
                orderby container.Slot
                select worker.Machine.Engine.RunDockerAsync(Ct, "inspect", "-f", format, container.Id)
            );
    }
}
