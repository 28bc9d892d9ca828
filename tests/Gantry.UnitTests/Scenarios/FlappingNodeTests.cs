using System.Globalization;
using Gantry.Model.Ids;
using Gantry.Model.Tasks;

namespace Gantry.UnitTests.Scenarios;

/// <summary>
/// Tests nodes that are alternately reachable for five seconds and unreachable for nine, for five minutes.
/// </summary>
public sealed class FlappingNodeTests
{
    private const int Seconds = 300;
    private const int SilentSeconds = 9;
    private const int Period = 14;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("n5")]
    [InlineData("n4", "n5")]
    public async Task No_slot_is_moved_more_than_twice_in_any_minute(params string[] flapping)
    {
        await using var cluster = await ScenarioCluster.StartAsync(Ct);
        await ActAsync(cluster, "nodes 5", "drain n1", "drain n2", flapping.Length > 1 ? "drain n3" : "activate n3");
        await cluster.RunAsync("deploy shop", "  services: {web: {image: app, deploy: {replicas: 4}}}\n", Ct);
        var first = GetPlacedTasks(cluster).ToDictionary(t => t.Id);
        Dictionary<TaskId, ServiceTask> moved = [];

        for (var second = 0; second < Seconds; second++)
        {
            for (var i = 0; i < flapping.Length; i++)
            {
                // Stagger the outages, so that tasks leaving one flapping node can only move to the other.
                var isSilent = (second + (i * Period / flapping.Length)) % Period < SilentSeconds;
                await ActAsync(cluster, $"{(isSilent ? "silence" : "hear")} {flapping[i]}");
            }

            await ActAsync(cluster, "advance 1s");
            foreach (var task in GetPlacedTasks(cluster).Where(t => !first.ContainsKey(t.Id)))
                moved.TryAdd(task.Id, task);
        }

        Assert.NotEmpty(moved);
        Assert.All(moved.Values, task =>
            Assert.InRange(
                moved.Values.Count(other => other.Slot == task.Slot && IsWithinMinuteAfter(task, other)),
                1,
                2
            )
        );
        await ActAsync(
            cluster,
            [
                .. flapping.Select(node => $"hear {node}"),
                string.Create(CultureInfo.InvariantCulture, $"advance {Seconds}s"),
            ]
        );
        Assert.Equal(
            [1, 2, 3, 4],
            GetPlacedTasks(cluster)
                .Where(t => t is { Desired: DesiredTaskState.Running, State: TaskState.Running })
                .Select(t => t.Slot)
                .Order()
        );
    }

    private static bool IsWithinMinuteAfter(ServiceTask task, ServiceTask other) =>
        other.CreatedAt >= task.CreatedAt && other.CreatedAt - task.CreatedAt < TimeSpan.FromMinutes(1);

    private static IEnumerable<ServiceTask> GetPlacedTasks(ScenarioCluster cluster) =>
        cluster.State.Tasks.Where(t => t.NodeId is not null);

    private static async Task ActAsync(ScenarioCluster cluster, params string[] commands)
    {
        foreach (var command in commands)
            await cluster.RunAsync(command, "", Ct);
    }
}
