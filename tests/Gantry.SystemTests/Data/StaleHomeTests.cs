using Gantry.Model.Nodes;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Data;

public sealed class StaleHomeTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_node_that_boots_without_a_manager_hears_from_another_that_its_volume_was_replaced()
    {
        await using var cluster = await LabCluster.StartAsync(workers: 2, Ct);
        var old = cluster.Workers[0];
        await RunAsync("node", "cordon", cluster.Workers[1].Machine.Name);
        await cluster.Server.DeployAndWaitAsync("shop", Compose(old.Machine.Name), Ct);
        await RunAsync("node", "uncordon", cluster.Workers[1].Machine.Name);
        await RunAsync("backup", "run", "shop_db");

        await old.Machine.PowerOffAsync(Ct);
        await WaitAsync(
            async () => (await cluster.GetNodesAsync(Ct))?[old.Machine.Name] == NodeState.Down,
            "the node is down"
        );
        await RunAsync("volume", "failover", "shop_moved", "--yes");

        await old.Machine.PowerOnAsync(Ct);
        await old.Machine.IgnoreAsync(cluster.ServerMachine, Ct);
        await cluster.ServerMachine.IgnoreAsync(old.Machine, Ct);
        old.StartAgain();

        // Both would start at the same moment.
        await WaitAsync(() => Task.FromResult(old.Machine.Engine.Running().Count > 0), "the other service runs again");
        Assert.Contains("another node says that volume shop_moved was replaced", old.Log, StringComparison.Ordinal);
        Assert.Equal("shop_files.1", Assert.Single(old.Machine.Engine.Running()).Slot);

        async Task RunAsync(params string[] args) => (await cluster.RunGantryAsync(Ct, args)).ExpectSuccess();

        Task WaitAsync(Func<Task<bool>> condition, string claim) =>
            Eventually.HoldsAsync(
                _ => condition(),
                Eventually.WaitTimeout,
                () => cluster.FormatDiagnosticsAsync(claim),
                Ct
            );
    }

    private static string Compose(string node) =>
        $$"""
            services:
              db:
                image: busybox:1.36
                command: [sh, -c, 'touch /data/row; exec sleep 1d']
                stop_signal: SIGKILL
                volumes: [moved:/data]
                deploy: {placement: {constraints: [node.role == worker]} }
              files:
                image: busybox:1.36
                command: [sleep, 1d]
                stop_signal: SIGKILL
                volumes: [kept:/data]
                deploy: {placement: {constraints: [node.name == {{node}}]} }
            volumes: {moved: {}, kept: {} }
            """;
}
