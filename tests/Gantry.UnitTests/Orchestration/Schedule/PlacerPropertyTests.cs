using Gantry.Orchestration.Schedule;
using Gantry.Testing;

namespace Gantry.UnitTests.Orchestration.Schedule;

/// <summary>Tests placement invariants on random clusters, one per seed.</summary>
public sealed class PlacerPropertyTests
{
    private static readonly int Clusters = LongRun.IsEnabled ? 1_200 : 400;

    [Fact]
    public void Chooses_the_nodes_that_a_plain_scan_chooses()
    {
        for (var seed = 0; seed < Clusters; seed++)
        {
            var cluster = new RandomCluster(seed);
            var naive = new NaivePlacer(cluster);
            var placer = new TaskPlacer(cluster.Views(shuffle: seed));

            foreach (var (i, request) in cluster.Requests.Index())
            {
                var expected = naive.Place(request, out var cursor);
                var result = placer.Place(request);

                Assert.True(
                    expected.SequenceEqual(GetNames(cluster, result)) && cursor == result.RoundRobinCursor,
                    $"{cluster}, request {i} ({request.Strategy}): expected {string.Join(' ', expected)}, is {string.Join(' ', GetNames(cluster, result))}"
                );
            }
        }
    }

    [Fact]
    public void Placement_never_adds_load_beyond_node_capacity()
    {
        for (var seed = 0; seed < Clusters; seed++)
        {
            var cluster = new RandomCluster(seed);
            var placer = new TaskPlacer(cluster.Views(seed));
            var ledger = new NaivePlacer(cluster);
            foreach (var request in cluster.Requests)
            {
                var before = cluster.Nodes.ToDictionary(node => node.Id, ledger.HeldOn);
                var gpusBefore = cluster.Nodes.ToDictionary(
                    node => node.Id,
                    node => ledger.CountedOn(node, RandomCluster.Gpus)
                );
                var placed = placer.Place(request).Decisions.OfType<PlacementDecision.Scheduled>().ToList();
                foreach (var task in placed)
                    ledger.Take(cluster.Nodes.Single(node => node.Id == task.Node), request, task.Slot);
                foreach (var node in cluster.Nodes.Where(node => placed.Exists(task => task.Node == node.Id)))
                {
                    var reserved = ledger.HeldOn(node);
                    Assert.True(
                        reserved.CpuNanos
                            <= Math.Max(before[node.Id].CpuNanos, node.Facts.Cpus * ResourceAmount.NanosPerCore),
                        $"{cluster}: cpu of {node.Name}"
                    );
                    Assert.True(
                        reserved.MemoryBytes <= Math.Max(before[node.Id].MemoryBytes, node.Facts.MemoryBytes),
                        $"{cluster}: memory of {node.Name}"
                    );
                    Assert.True(
                        ledger.CountedOn(node, RandomCluster.Gpus)
                            <= Math.Max(gpusBefore[node.Id], node.Facts.Gpus ?? long.MaxValue),
                        $"{cluster}: GPUs of {node.Name}"
                    );
                }
            }
        }
    }

    [Fact]
    public void The_order_of_nodes_and_slots_and_the_ids_of_tasks_do_not_matter()
    {
        for (var seed = 0; seed < Clusters / 10; seed++)
        {
            var cluster = new RandomCluster(seed);
            var first = new TaskPlacer(cluster.Views(shuffle: 1));
            var second = new TaskPlacer(cluster.Views(shuffle: 2));
            foreach (var request in cluster.Requests)
            {
                var stateChanged = request with { Slots = [.. request.Slots.Reverse().Select(Rename)] };

                Assert.Equal(
                    GetNames(cluster, first.Place(request)),
                    GetNames(cluster, second.Place(stateChanged)).Reverse()
                );
            }
        }

        static PendingTask Rename(PendingTask slot) => slot with { Task = PlacementFixture.Slot(slot.Slot).Task };
    }

    [Fact]
    public void A_slot_stays_unplaced_only_if_every_node_is_rejected_and_no_rejected_node_is_chosen()
    {
        for (var seed = 0; seed < Clusters / 10; seed++)
        {
            var cluster = new RandomCluster(seed);
            var placer = new TaskPlacer(cluster.Views(seed));
            foreach (var request in cluster.Requests)
            {
                foreach (var decision in placer.Place(request with { ExplainedNodes = int.MaxValue }).Decisions)
                {
                    if (decision is not PlacementDecision.Unschedulable unplaced)
                        continue;
                    var failedFilters = unplaced.Refusals.Select(rejection => rejection.NodeId).Distinct().Count();
                    Assert.Equal(unplaced.Slot.Only is null ? cluster.Nodes.Count : 1, failedFilters);
                    Assert.NotNull(unplaced.SuggestedChange);
                }
            }
        }
    }

    [Fact]
    public void Asking_for_scores_changes_no_choice_and_ranks_the_choice_first()
    {
        for (var seed = 0; seed < Clusters / 10; seed++)
        {
            var cluster = new RandomCluster(seed);
            var plain = new TaskPlacer(cluster.Views(seed));
            var explaining = new TaskPlacer(cluster.Views(seed));
            foreach (var request in cluster.Requests)
            {
                var explained = explaining.Place(request with { RunnersUp = 3 });

                Assert.Equal(GetNames(cluster, plain.Place(request)), GetNames(cluster, explained));
                foreach (var placed in explained.Decisions.OfType<PlacementDecision.Scheduled>())
                    Assert.Equal(placed.Node, placed.Scores[0].NodeId);
            }
        }
    }

    private static string?[] GetNames(RandomCluster cluster, PlacementResult result) =>
        [
            .. from decision in result.Decisions
            let node = (decision as PlacementDecision.Scheduled)?.Node
            select cluster.Nodes.FirstOrDefault(existing => existing.Id == node)?.Name,
        ];
}
