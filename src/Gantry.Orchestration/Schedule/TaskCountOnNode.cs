using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Schedule.Scoring;

namespace Gantry.Orchestration.Schedule;

/// <summary>The tasks of the service being placed that a node runs.</summary>
/// <param name="Tasks">Live tasks: meant to run, not ended.</param>
/// <param name="RecentFailures">
/// The number of failures of the revision being placed in the last 5 minutes. A stalled pull counts as several.
/// </param>
internal sealed record TaskCountOnNode(NodeId Node, int Tasks, int RecentFailures = 0)
{
    private static readonly TimeSpan FailureWindow = TimeSpan.FromMinutes(5);

    /// <summary>
    /// A pull takes minutes to count as stalled: with a shorter memory, two such nodes would be tried in turn for ever.
    /// </summary>
    private static readonly TimeSpan RejectionWindow = TimeSpan.FromMinutes(30);

    /// <summary>Lists every node that has tasks or recent failures of the service.</summary>
    /// <param name="all">All tasks of the service.</param>
    public static IReadOnlyList<TaskCountOnNode> ListForService(
        Service service,
        List<ServiceTask> all,
        DateTimeOffset now
    )
    {
        Dictionary<NodeId, (int Tasks, int Failures)>? counts = null;
        foreach (var task in all)
        {
            if (task.NodeId is not { } node)
                continue;
            var isLive = task is { HoldsResources: true, IsLive: true };
            var failed = task.Revision == service.Revision ? CountRecentFailures(task, now) : 0;
            if (!isLive && failed == 0)
                continue;
            counts ??= [];
            var (tasks, failures) = counts.GetValueOrDefault(node);
            counts[node] = (tasks + (isLive ? 1 : 0), failures + failed);
        }

        return counts is null
            ? []
            : [.. counts.Select(entry => new TaskCountOnNode(entry.Key, entry.Value.Tasks, entry.Value.Failures))];
    }

    private static int CountRecentFailures(ServiceTask task, DateTimeOffset now)
    {
        // A task that ended with its node says nothing about how the service runs there.
        if (task.IsLost)
            return 0;
        if (task.State == TaskState.Rejected)
            return now - task.EndedAt < RejectionWindow ? NodeSortKey.FailureThreshold : 0;
        return (task.State == TaskState.Failed || task.Observed.FailedItsCheck) && now - task.EndedAt < FailureWindow
            ? 1
            : 0;
    }
}
