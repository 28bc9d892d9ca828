using Gantry.Manager.State;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Tasks;

namespace Gantry.Manager.Orchestration.Schedule;

/// <summary>
/// Keeps a service on the nodes of the one whose tmpfs volume it shares, as for a socket, if it can run there. Reading the compose
/// file gives it an affinity to that service. Pure.
/// </summary>
internal static class TmpfsPlacementRules
{
    /// <returns>The service that this one follows; null if there is none.</returns>
    public static Service? FindLeader(Snapshot state, Service service) =>
        service.Spec.Placement.Affinities is [{ Weight: not null } affinity]
        && state.FindService(service.Stack, affinity.Service)
            is { IsRemoved: false, Spec.Placement.Affinities: [] } leader
        && service
            .Container.GetVolumeNames()
            .Intersect(leader.Container.GetVolumeNames())
            .Any(name => state.FindVolume(name) is { Spec.IsPersistent: false })
            ? leader
            : null;

    /// <returns>The same request if the service follows no other, or has to stay with its data.</returns>
    public static PlacementRequest Apply(PlacementRequest request, Snapshot state, Service service)
    {
        if (request.IsTiedToData || FindNodes(state, service) is not { Count: > 0 } shared)
            return request;
        var reason = $"it shares a tmpfs volume with {FindLeader(state, service)?.FullName}, which does not run there";
        return request.TieToData(state.Nodes.Where(node => !shared.Contains(node.Id)), _ =>
            (reason, "use a tmpfs mount instead, if the services share no files")
        );
    }

    /// <summary>Returns the tasks that run without the service that they follow, and could run beside it.</summary>
    public static IEnumerable<ServiceTask> FindSeparated(
        Snapshot state,
        Service service,
        IEnumerable<ServiceTask> tasks,
        DateTimeOffset now
    ) =>
        FindApart(state, service, tasks)
            .Where(task =>
                PendingTaskScheduler.RankNodes(state, task, now) is { } ranking
                && FindNodes(state, service).Except(ranking.Refusals.Select(refusal => refusal.NodeId)).Any()
            );

    /// <summary>Returns the tasks on ready nodes that lack the service which they follow, while that runs elsewhere.</summary>
    public static IEnumerable<ServiceTask> FindApart(Snapshot state, Service service, IEnumerable<ServiceTask> tasks) =>
        FindNodes(state, service) is { Count: > 0 } shared
            ? tasks.Where(task =>
                task.NodeId is { } node && !shared.Contains(node) && state.Find(node) is { State: NodeState.Ready }
            )
            : [];

    private static HashSet<NodeId> FindNodes(Snapshot state, Service service) =>
        FindLeader(state, service) is { } leader
            ? [.. state.GetTasks(leader.Id).Where(task => task.IsLive).Select(task => task.NodeId).OfType<NodeId>()]
            : [];
}
