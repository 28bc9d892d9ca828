using Gantry.Manager.Changes;
using Gantry.Model.Api;
using Gantry.Model.Nodes;
using Gantry.Orchestration.Planning.Explaining;
using Gantry.Store;

namespace Gantry.Manager.Features.Cluster.Nodes;

/// <summary>Tells how far the drain of a node has come. Pure.</summary>
internal static class DrainProgressMapper
{
    public static ChangeProgress ToProgress(Snapshot state, Node node)
    {
        var page = $"nodes/{node.Name}";
        if (node.Availability != NodeAvailability.Drain)
            return new(ChangeProgressState.Failed, $"The drain of {node.Name} was cancelled.") { Page = page };

        var tasks = DrainBlockerFinder.Find(state, node.Id).ToList();
        var stopped = tasks.Count(task => task.IsGone);
        var leaving = tasks.Count - stopped;
        var progress =
            leaving == 0
                ? new ChangeProgress(
                    ChangeProgressState.Succeeded,
                    $"{node.Name} runs no tasks{DescribeStopped(stopped)}."
                )
                : new ChangeProgress(
                    ChangeProgressState.Running,
                    $"{Wording.Count(leaving, "task")} must still leave {node.Name}{DescribeStopped(stopped)}."
                );
        return progress with { Problems = [.. tasks.Select(task => $"{task.Task}: {task.Why}")], Page = page };
    }

    private static string DescribeStopped(int count) =>
        count == 0 ? "" : $", and {count} {Wording.Choose(count, "has", "have")} stopped without a replacement";
}
