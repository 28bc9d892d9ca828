using System.Net;
using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Dispatch;
using Gantry.Manager.Features.Cluster.Upgrades;
using Gantry.Manager.Features.Data.Backups;
using Gantry.Model.Backups;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.NodeOperations;
using Gantry.Model.Nodes;
using Gantry.Model.Upgrades;
using Gantry.Store;
using Gantry.Testing;
using Gantry.UnitTests.Manager.Transport;

namespace Gantry.UnitTests.Manager.Features.Cluster.Upgrades;

/// <summary>The checks and the order of an upgrade. The cluster tests replace real binaries.</summary>
public sealed class UpgradeTests
{
    private static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch;

    [Theory]
    [InlineData(NodeState.Down, "1.0.0", "not ready")]
    [InlineData(NodeState.Ready, "1.10.0", "downgraded")]
    public async Task A_node_that_cannot_be_upgraded_is_refused_by_name(NodeState state, string version, string reason)
    {
        await using var rig = await ApiRig.StartAsync();

        using var response = await StartAsync(rig, version, state);

        Assert.Equal(HttpStatusCode.UnprocessableEntity, response.StatusCode);
        Assert.Matches(
            $"n1.*{reason}",
            await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken)
        );
        Assert.Empty(rig.Store.Current.GetAll<ClusterUpgrade>());
    }

    [Fact]
    public async Task A_dry_run_starts_nothing_and_a_second_upgrade_is_refused()
    {
        await using var rig = await ApiRig.StartAsync();

        using var dryRun = await StartAsync(rig, query: "?dryRun=true");
        using var first = await StartAsync(rig);
        using var second = await StartAsync(rig);

        Assert.Equal(
            (HttpStatusCode.OK, HttpStatusCode.OK, HttpStatusCode.UnprocessableEntity),
            (dryRun.StatusCode, first.StatusCode, second.StatusCode)
        );
    }

    [Fact]
    public async Task An_upgrade_waits_for_its_backup_and_stops_if_that_fails()
    {
        await using var rig = await ApiRig.StartAsync();
        (await StartAsync(rig)).Dispose();
        var tx = rig.Store.Begin();

        Assert.True(Advance(tx) is { Backup: null, Current: null, FinishedAt: null });
        tx.Put(tx.State.GetBackupStatus(BackupPlanId.Cluster) with { StartedRequests = 1, Problem = "Disk full." });

        Assert.Contains("Disk full.", Advance(tx).Problem, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Followers_are_upgraded_first_then_the_leader_then_workers()
    {
        await using var rig = await ApiRig.StartAsync();
        var tx = rig.Store.Begin();
        var worker = tx.State.FindNode("n1")! with { IsManager = false };
        var leader = worker with { Id = NodeId.Parse("bbbbbbbbbbbbbbbb"), Name = "n2", IsManager = true };
        tx.Put(worker);
        tx.Put(leader);
        tx.Put(leader with { Id = NodeId.Parse("cccccccccccccccc"), Name = "n3" });
        PutUpgrade(tx);

        while (Advance(tx, leader.Id) is { FinishedAt: null })
            EndOperations(tx, NodeOperationState.Succeeded);

        Assert.Equal(["n3", "n2", "n1"], tx.State.GetAll<ClusterUpgrade>().Single().Upgraded);
    }

    [Fact]
    public async Task Cancelling_the_operation_of_a_node_stops_the_upgrade()
    {
        await using var rig = await ApiRig.StartAsync();
        await rig.Store.UpdateAsync(
            tx =>
            {
                PutUpgrade(tx);
                Advance(tx);
                Advance(tx);
            },
            TestContext.Current.CancellationToken
        );

        await rig.CallAsync(OperationApi.Cancel.Bind("1"));

        var upgrade = Advance(rig.Store.Begin());
        Assert.Empty(upgrade.Upgraded);
        Assert.StartsWith("It was cancelled by user ann.", upgrade.Problem, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_silent_node_keeps_its_tasks_until_its_upgrade_has_failed()
    {
        await using var rig = await ApiRig.StartAsync();
        var (tx, time) = (rig.Store.Begin(), new ManualTime());
        var monitor = new HeartbeatMonitor(new NodeHeartbeatTracker(time));
        PutUpgrade(tx);
        Advance(tx);
        Advance(tx);
        time.Advance(TimeSpan.FromMinutes(1));

        Assert.Empty(monitor.Evaluate(tx.State).Turns);
        EndOperations(tx, NodeOperationState.Failed);
        Advance(tx);

        Assert.Equal(NodeState.Down, Assert.Single(monitor.Evaluate(tx.State).Turns).To);
    }

    private static void PutUpgrade(Transaction tx) =>
        tx.Put(
            new ClusterUpgrade("1.9.0", "00", TimeSpan.FromMinutes(1))
            {
                Backup = "made",
                Pending = [.. tx.State.Nodes.Select(node => node.Id)],
            }
        );

    private static ClusterUpgrade Advance(Transaction tx, NodeId? leader = null)
    {
        UpgradeTransitions.Advance(
            new ChangeContext(tx, new Actor("gantry"), Now, IdGenerator.CreateSeeded(1)),
            leader
        );
        return tx.State.GetAll<ClusterUpgrade>().Single();
    }

    private static void EndOperations(Transaction tx, NodeOperationState state)
    {
        foreach (var operation in tx.State.GetAll<NodeOperation>().Where(operation => operation.IsActive).ToList())
            tx.Put(operation with { State = state });
    }

    private static async Task<HttpResponseMessage> StartAsync(
        ApiRig rig,
        string version = "1.0.0",
        NodeState state = NodeState.Ready,
        string query = ""
    )
    {
        rig.Worker = _ => "1.9.0";
        await rig.Store.UpdateAsync(
            tx => tx.Put(tx.State.FindNode("n1")! with { State = state, Version = version }),
            TestContext.Current.CancellationToken
        );
        return await rig.SendAsync(HttpMethod.Post, $"/v1/cluster/upgrade{query}", """{"checksum":"00"}""");
    }
}
