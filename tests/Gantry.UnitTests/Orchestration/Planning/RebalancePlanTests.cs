using Gantry.Manager.Features.Cluster.Administration;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Planning.Rebalancing;
using Gantry.Store;

namespace Gantry.UnitTests.Orchestration.Planning;

/// <summary>Nodes that were drained come back empty, and the cluster is rebalanced until no move improves it.</summary>
public sealed class RebalancePlanTests
{
    private const int MaxPlans = 60;
    private const int SeedOfTwoMoves = 9;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 40)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Rebalancing_terminates_and_does_not_move_stateful_or_node_bound_tasks(int seed)
    {
        await using var cluster = await UnevenAsync(seed);
        var before = cluster.Store.Current;

        var plans = 0;
        for (; Plan(cluster.Store.Current).Moves is { Count: > 0 } moves; plans++)
        {
            Assert.True(
                plans < MaxPlans,
                $"Seed {seed} goes on for ever: {string.Join("; ", moves.Select(m => $"{m.Task.Name} {m.From.Name} -> {m.To.Name}: {m.Why}"))}"
            );
            Assert.All(moves.CountBy(m => m.Task.ServiceId), entry => Assert.Equal(1, entry.Value));
            await cluster.Store.UpdateAsync(
                tx =>
                    RebalanceTasksOperation.Apply(
                        tx,
                        new RebalanceRequest(),
                        default,
                        new Actor("ann"),
                        ConvergedCluster.Now
                    ),
                Ct
            );
            await cluster.SettleAsync(Ct);
            Assert.All(moves, m =>
                Assert.Equal(
                    m.To.Id,
                    Live(cluster.Store.Current)
                        .Single(t => t.ServiceId == m.Task.ServiceId && t.Slot == m.Task.Slot)
                        .NodeId
                )
            );
        }

        var after = cluster.Store.Current;
        Assert.Empty(GetUnmovedTasks(before).Except(GetUnmovedTasks(after)));

        // Tasks that were waiting for capacity may now be running.
        Assert.True(Live(after).Count() >= Live(before).Count());
    }

    [Fact]
    public async Task Some_generated_clusters_are_unbalanced()
    {
        var moves = new List<int>();
        foreach (var seed in Enumerable.Range(1, 40))
        {
            await using var cluster = await UnevenAsync(seed);
            moves.Add(Plan(cluster.Store.Current).Moves.Count);
        }

        Assert.True(moves.Sum() >= 30, $"{string.Join(", ", moves)} moves prove nothing.");
    }

    [Fact]
    public async Task Moves_in_progress_count_against_the_budget()
    {
        await using var cluster = await UnevenAsync(SeedOfTwoMoves);
        var first = Plan(cluster.Store.Current).Moves[0];
        await cluster.Store.UpdateAsync(
            tx => tx.Put(first.Task with { Move = new TaskMove(first.To.Id, ConvergedCluster.Now) }),
            Ct
        );

        var (one, two) = (CreatePlan(1), CreatePlan(2));

        Assert.Equal(first.Task.Name, Assert.Single(one.UnderWay).Task.Name);
        Assert.Empty(one.Moves);
        Assert.NotEqual(first.Task.ServiceId, Assert.Single(two.Moves).Task.ServiceId);

        RebalancePlan CreatePlan(int max) =>
            RebalancePlan.Create(cluster.Store.Current, max, perService: 1, ConvergedCluster.Now);
    }

    private static RebalancePlan Plan(Snapshot state) =>
        RebalancePlan.Create(
            state,
            RebalanceRequest.DefaultMoves,
            RebalanceRequest.DefaultPerService,
            ConvergedCluster.Now
        );

    private static IEnumerable<ServiceTask> Live(Snapshot state) => state.Tasks.Where(t => t.IsInService);

    private static IEnumerable<string> GetUnmovedTasks(Snapshot state) =>
        from task in Live(state)
        let service = state.Find(task.ServiceId)
        where service.Spec.Mode == ServiceMode.Global || service.Spec.Container.Mounts.Count > 0
        orderby task.Id
        select $"{task.Id} {task.NodeId}";

    private static async Task<ConvergedCluster> UnevenAsync(int seed)
    {
        var cluster = await ConvergedCluster.OpenAsync(seed, Ct);
        var stacks = new RandomStacks(new Random(seed), IdGenerator.CreateSeeded(seed + 1_000_000));
        var nodes = stacks.Nodes();
        await cluster.AddNodesAsync(
            nodes.Select((n, i) => i % 2 == 1 ? n with { Availability = NodeAvailability.Drain } : n),
            SchedulingStrategy.Spread,
            Ct
        );
        await cluster.Store.UpdateAsync(
            tx =>
                ConvergedCluster.Deploy(tx, stacks.Stack("shop")) + ConvergedCluster.Deploy(tx, stacks.Stack("other")),
            Ct
        );
        await cluster.SettleAsync(Ct);
        await cluster.AddNodesAsync(nodes, SchedulingStrategy.Spread, Ct);
        await cluster.SettleAsync(Ct);
        return cluster;
    }
}
