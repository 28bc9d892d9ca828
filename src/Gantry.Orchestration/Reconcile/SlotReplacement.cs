using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Orchestration.Reconcile;

/// <summary>
/// Decides when the old task of a slot makes way for a new one: in a release, a drain, a relocation and a rebalance. The reason
/// for the replacement only chooses what <see cref="ReplacementStep.GiveUp"/> leads to. Pure.
/// </summary>
/// <remarks>
/// <list type="number">
/// <item>If both can run at once, the old task stops when the new one is in service, listens, is stable and is published.</item>
/// <item>Otherwise it stops when the new one is prepared, and has all that it needs to start.</item>
/// </list>
/// </remarks>
/// <param name="CanStart">Whether the service has what it needs to start.</param>
internal sealed record SlotReplacement(Snapshot State, Service Service, bool CanStart, DateTimeOffset Now)
{
    /// <summary>After a replacement on another node has failed, no other is tried for this time.</summary>
    public static readonly TimeSpan RetryDelay = TimeSpan.FromMinutes(1);

    /// <summary>How long a task in service may take to open the ports of its sidecars.</summary>
    private static readonly TimeSpan SidecarPortTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Whether a task does not listen on its main port, although one that it replaces does or did.</summary>
    /// <remarks>A port that is wrong for the old and the new version holds nothing up.</remarks>
    public static bool AwaitsPort(Snapshot state, ServiceTask next)
    {
        if (!next.IsInService || !next.Observed.IsPortClosed)
            return false;
        if (
            state.Find(next.ServiceId) is { Rollout: { ServedPort: { } port } rollout } service
            && rollout.ToRevision == next.Revision
            && port == state.FindMainPort(service)
        )
            return true;
        return ListReplaced(state, next).Any(other => !other.Observed.IsPortClosed);
    }

    /// <summary>Returns until when a task is awaited, because it has not opened a sidecar's port that a replaced one serves.</summary>
    /// <remarks>Unlike the main port, such a port may be one that opens only on demand. So it fails nothing.</remarks>
    public static DateTimeOffset GetSidecarPortDeadline(Snapshot state, Service service, ServiceTask next)
    {
        var closed = state.ListSidecarPorts(service).Except(next.Observed.Ports?.Listening ?? []);
        var served = ListReplaced(state, next).SelectMany(other => other.Observed.Ports?.Listening ?? []);
        if (next.InServiceSince is not { } since || !closed.Any(served.Contains))
            return DateTimeOffset.MinValue;
        return since + SidecarPortTimeout;
    }

    /// <summary>
    /// Returns from when on the published ports count as leading to a task in service. Another process may hold a port, so the
    /// node's report is not awaited for ever.
    /// </summary>
    public static DateTimeOffset GetPublicationTime(Service service, ServiceTask task)
    {
        if (task.Observed.IsPublished || !service.PublishedPorts.Any())
            return DateTimeOffset.MinValue;
        return task.InServiceSince + TaskStabilityCheck.PublishTimeout ?? DateTimeOffset.MinValue;
    }

    /// <summary>Whether the new task goes into service before the old one stops.</summary>
    public static bool StartsFirst(Snapshot state, Service service, ServiceTask old, ServiceTask next) =>
        old.Revision == next.Revision && !SidecarReconciler.IsOne(service)
            ? StartFirstPolicy.IsSafe(service)
            : StartFirstPolicy.ShouldStartFirst(state, service, next);

    /// <param name="next">The live task that replaces <paramref name="old"/>; null if there is none.</param>
    public ReplacementStep Decide(SlotTasks slot, ServiceTask old, ServiceTask? next)
    {
        if (next is null)
        {
            var failed = slot.Tasks.LastOrDefault(task => IsFailedReplacement(task, old));
            return failed is null
                ? new ReplacementStep.Create()
                : new ReplacementStep.GiveUp(ReplacementObstacle.Failure, failed);
        }

        if (next.Observed.IsUnschedulable)
            return new ReplacementStep.GiveUp(ReplacementObstacle.Placement, next);
        if (next.NodeId is null)
            return new ReplacementStep.Wait(ReplacementObstacle.Placement);
        if (next.State < TaskState.Ready)
            return new ReplacementStep.Wait(ReplacementObstacle.Startup);
        if (StartsFirst(State, Service, old, next))
            return DecideStartFirst(next);
        return CanStart
            ? new ReplacementStep.StopOld()
            : new ReplacementStep.GiveUp(ReplacementObstacle.Prerequisite, next);
    }

    private ReplacementStep DecideStartFirst(ServiceTask next)
    {
        if (next.Desired == DesiredTaskState.Ready && !CanStart)
            return new ReplacementStep.GiveUp(ReplacementObstacle.Prerequisite, next);
        if (next.GetStableTime(TaskStabilityCheck.MinStableTime) is not { } stableAt)
            return new ReplacementStep.Wait(ReplacementObstacle.Startup);
        if (AwaitsPort(State, next))
            return new ReplacementStep.Wait(ReplacementObstacle.Port);
        if (stableAt > Now)
            return new ReplacementStep.Wait(ReplacementObstacle.Stability, stableAt);

        var portDeadline = GetSidecarPortDeadline(State, Service, next);
        if (portDeadline > Now)
            return new ReplacementStep.Wait(ReplacementObstacle.Port, portDeadline);

        var publishedAt = GetPublicationTime(Service, next);
        if (publishedAt > Now)
            return new ReplacementStep.Wait(ReplacementObstacle.Publication, publishedAt);
        return new ReplacementStep.StopOld();
    }

    private static IEnumerable<ServiceTask> ListReplaced(Snapshot state, ServiceTask next) =>
        state
            .GetTasks(next.ServiceId)
            .Where(other => other.IsInService)
            .Where(other => other.Revision != next.Revision || (next.Slot > 0 && other.Slot == next.Slot));

    // The slot also has the tasks of a release that was rolled back, and of an earlier move.
    private bool IsFailedReplacement(ServiceTask task, ServiceTask old) =>
        task is { HasEnded: true, IsStopRequested: false }
        && task.Revision == old.Revision
        && task.CreatedAt > old.CreatedAt
        && Now - task.EndedAt < RetryDelay;
}
