using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing;

namespace Gantry.SystemTests.LongRuns;

/// <summary>A cluster of build 89e05f815 runs <c>samples/shop</c>, and is upgraded to this one.</summary>
[Trait(Tier.Name, Tier.Release)]
public sealed class ShopUpgradeTests
{
    private const string PreviousBuild = "89e05f815";

    [Fact]
    public async Task An_upgrade_under_orders_restarts_no_container_and_loses_no_order_or_backup()
    {
        var ct = TestContext.Current.CancellationToken;
        var previous = GantryBinary.GetBaseline(PreviousBuild);
        await using var cluster = await GantryBinary.UseAsync(previous, () =>
            LabCluster.StartAsync(workers: 2, ct, hasOwnBinaries: true)
        );
        await using var shop = new ShopCluster(cluster)
        {
            DatabaseSettings = "{x-gantry: {backup: {schedule: '@yearly', dump: pg_dump -U postgres shop}}}",
        };
        var backup = await GantryBinary.UseAsync(previous, async () =>
        {
            await shop.OpenAsync(ct);
            return (await shop.RunAsync(ct, "backup", "run", "shop_db")).Trim();
        });
        var (containers, failures) = (ListContainers(cluster), shop.FailedOrders);
        var database = cluster.Running().Single(ShopCluster.IsDatabase).Id;

        await shop.RunAsync(ct, "cluster", "upgrade", "--to", GantryBinary.Path);
        await shop.WaitUntilServingAsync(ct);

        foreach (var machine in cluster.Lab.Machines)
            await machine.Network.RunAsync(ct, "cmp", GantryBinary.Path, machine.Network.Binary!);
        Assert.Equal(containers, ListContainers(cluster));
        Assert.True(
            failures == shop.FailedOrders,
            await cluster.FormatDiagnosticsAsync($"orders have failed: {shop.LastFailures}")
        );
        Assert.Contains(
            "Migrated the store",
            await shop.RunAsync(ct, "events", "--limit", "1000"),
            StringComparison.Ordinal
        );
        Assert.Contains(backup, await shop.RunAsync(ct, "backup", "ls"), StringComparison.Ordinal);

        (await shop.DeployAsync("2", ct)).ExpectSuccess();
        await shop.RunAsync(ct, "backup", "run", "shop_db");
        await shop.WaitUntilServingAsync(ct);
        Assert.Equal(database, cluster.Running().Single(ShopCluster.IsDatabase).Id);
        await shop.AssertOrdersKeptAsync(ct);
    }

    [Fact]
    public async Task An_upgrade_restarts_and_moves_no_sidecar_and_no_user_of_a_shared_tmpfs()
    {
        var ct = TestContext.Current.CancellationToken;
        var previous = GantryBinary.GetBaseline(PreviousBuild);
        await using var cluster = await GantryBinary.UseAsync(previous, () =>
            LabCluster.StartAsync(workers: 2, ct, hasOwnBinaries: true)
        );
        await cluster.Server.DeployAndWaitAsync("groups", FormatGroups(version: 1), ct);
        var containers = ListContainers(cluster);

        (await cluster.RunGantryAsync(ct, "cluster", "upgrade", "--to", GantryBinary.Path)).ExpectSuccess();
        Assert.Null((await cluster.Server.Api.DeployAsync("groups", FormatGroups(version: 1), ct)).DeploymentId);

        foreach (var machine in cluster.Lab.Machines)
            await machine.Network.RunAsync(ct, "cmp", GantryBinary.Path, machine.Network.Binary!);
        Assert.Equal(containers, ListContainers(cluster));
        await cluster.Server.DeployAndWaitAsync("groups", FormatGroups(version: 2), ct);
        Assert.Empty(ListContainers(cluster).Intersect(containers));
    }

    private static string FormatGroups(int version) =>
        $$"""
            x-service: &service
              image: busybox:1.36
              command: sleep 3600
              stop_signal: SIGKILL
              environment: {VERSION: '{{version}}'}
            services:
              vpn: {<<: *service, ports: ['8080:80'], deploy: {replicas: 2} }
              site: {<<: *service, network_mode: 'service:vpn', command: httpd -f -p 80}
              php: {<<: *service, volumes: ['socket:/socket']}
              nginx: {<<: *service, volumes: ['socket:/socket']}
            volumes:
              socket: {driver_opts: {type: tmpfs, device: tmpfs} }
            """;

    // The scheduled report starts and ends by itself.
    private static List<string> ListContainers(LabCluster cluster) =>
        [
            .. cluster
                .Running()
                .Where(container => !container.Slot.Contains("_report", StringComparison.Ordinal))
                .Select(container => container.Id)
                .Order(),
        ];
}
