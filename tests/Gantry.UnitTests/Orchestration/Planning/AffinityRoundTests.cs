using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Planning;

namespace Gantry.UnitTests.Orchestration.Planning;

/// <summary>Tests affinity in incremental reconcile rounds.</summary>
public sealed class AffinityRoundTests
{
    [Fact]
    public async Task A_task_with_affinity_is_placed_as_soon_as_its_target_service_is()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var cluster = await ConvergedCluster.OpenAsync(1, ct);
        var node = new Node(
            IdGenerator.CreateSeeded(5).CreateNodeId(),
            "n1",
            NodeState.Ready,
            NodeAvailability.Active,
            "192.0.2.1",
            ReportedNodeProperties.Unknown with
            {
                Os = "linux",
                Architecture = "amd64",
                Cpus = 4,
                MemoryBytes = 4L << 30,
            },
            0,
            ConvergedCluster.Now
        );
        await cluster.AddNodesAsync([node], SchedulingStrategy.Spread, ct);
        await cluster.Store.UpdateAsync(tx => ConvergedCluster.Deploy(tx, Stack()), ct);
        await cluster.SettleAsync(ct);
        Assert.Equal("nowhere", ConvergedCluster.GetPlacements(cluster.Store.Current, "shop")["shop_api.1"]);

        var before = cluster.Store.Current.Revision;
        await cluster.Store.UpdateAsync(
            tx =>
                tx.Put(tx.State.FindService("shop", "db")! with { Overrides = new ServiceOverrides { Replicas = 1 } }),
            ct
        );
        for (var round = 0; round < 3; round++)
        {
            var changes = cluster.Store.GetChangesAfter(before).SelectMany(set => set.Changes).ToList();
            before = cluster.Store.Current.Revision;
            await cluster.Store.UpdateAsync(
                tx =>
                    ReconcileRound.Advance(tx, ReconcileScope.FromChanges(changes), ConvergedCluster.Now, cluster.Ids),
                ct
            );
        }

        Assert.Equal(["n1", "n1"], ConvergedCluster.GetPlacements(cluster.Store.Current, "shop").Values);
    }

    private static StackSpec Stack() =>
        new(
            "shop",
            [
                new ServiceSpec("api", new ContainerSpec("api:1"))
                {
                    Placement = Placement.Anywhere with { Affinities = [new ServiceAffinity("db")] },
                },
                new ServiceSpec("db", new ContainerSpec("db:1"), Replicas: 0),
            ],
            [],
            []
        );
}
