using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Store;

namespace Gantry.Orchestration.Queries;

/// <summary>Selects the tasks of a service that clients on all nodes are sent to. Pure.</summary>
internal static class ServingTaskSelector
{
    /// <summary>
    /// Returns the tasks in service on nodes that send heartbeats. If there is none, returns the unhealthy ones that
    /// still answer HTTP, as a cloud's load balancer does. Failing that, it returns those that were in service
    /// when their node fell silent: often only the worker is away, and withdrawing the last replica helps no client.
    /// </summary>
    /// <param name="onlyRevision">The service's <see cref="Service.ServingRevision"/>.</param>
    public static List<ServiceTask> Select(Snapshot state, ServiceId service, int? onlyRevision)
    {
        var tasks = state.GetTasks(service).Where(t => FindNode(state, t) is { HasUnseenTasks: false }).ToList();
        var confirmed = ServiceTask.FilterServing(tasks.Where(t => IsConfirmed(state, t)), onlyRevision);
        if (confirmed.Count == 0)
            confirmed = FilterAnswering(
                tasks.Where(t => IsConfirmed(state, t) && (onlyRevision ?? t.Revision) == t.Revision)
            );
        return confirmed.Count > 0
            ? confirmed
            : tasks.FindAll(t =>
                (IsWanted(state, t) || IsInStopHook(state, t))
                && (t with { LostAt = null, Desired = DesiredTaskState.Running }).IsServing(onlyRevision)
            );
    }

    /// <summary>
    /// Returns the tasks that have been in service and may return to it, with the addresses that they will have. If none is
    /// in service when the last manager fails, nodes use these: nobody could tell them that one is ready again.
    /// </summary>
    public static IEnumerable<ServiceTask> SelectFallbacks(Snapshot state, ServiceId service, int? onlyRevision) =>
        from task in state.GetTasks(service)
        where task is { State: TaskState.Running, InServiceSince: not null } && IsWanted(state, task)
        where (onlyRevision ?? task.Revision) == task.Revision
        select task with
        {
            Observed = task.Observed with { Addresses = task.ReservedAddresses ?? task.Observed.Addresses },
        };

    /// <summary>
    /// Whether the clients of a stopping task have no other replica to go to, and the file sets no drain. The connections of a
    /// pool never close, so the default drain would only prolong the outage.
    /// </summary>
    public static bool IsLastReplica(Snapshot state, ServiceTask task) =>
        state.Find(task.ServiceId) is { WantedReplicas: > 0, Release.Drain: null }
        && !state.GetTasks(task.ServiceId).Any(other => other is { IsLive: true, State: TaskState.Running });

    /// <summary>Whether the last replica serves while its <c>pre_stop</c> hook runs.</summary>
    public static bool IsInStopHook(Snapshot state, ServiceTask task) =>
        task is { Desired: DesiredTaskState.Shutdown, IsOver: false }
        && state.FindRevision(task.ServiceId, task.Revision) is { Container.PreStop.Count: > 0 }
        && IsLastReplica(state, task);

    /// <summary>
    /// Whether the node has missed its heartbeats, so that the state of its tasks may be out of date.
    /// </summary>
    public static bool IsSilent(Node node) => node.State is NodeState.Suspected or NodeState.Down;

    /// <summary>Whether a worker still reports on the task.</summary>
    public static bool IsConfirmed(Snapshot state, ServiceTask task) =>
        !task.IsLost && FindNode(state, task) is { } node && !IsSilent(node);

    /// <summary>
    /// Whether the task should run. A lost one counts until its replacement starts, so that clients never write to
    /// both.
    /// </summary>
    public static bool IsWanted(Snapshot state, ServiceTask task) =>
        task is { Desired: <= DesiredTaskState.Running, HasEnded: false }
        && !(
            task.IsLost
            && state
                .GetTasks(task.ServiceId)
                .Any(t => t.Slot == task.Slot && t is { IsLive: true, State: >= TaskState.Starting })
        );

    // One that is starting again may not listen yet.
    private static List<ServiceTask> FilterAnswering(IEnumerable<ServiceTask> tasks)
    {
        var answering = tasks
            .Where(t =>
                t is { IsLive: true, InServiceSince: not null, Observed: { AnswersHttp: true, HasExited: false } }
            )
            .Where(t => t.RestartVerdict is null or { Action: RestartAction.Wait })
            .ToList();
        return answering.FindAll(t => t.Observed.Health == TaskHealth.Unhealthy) is [_, ..] started
            ? started
            : answering;
    }

    private static Node? FindNode(Snapshot state, ServiceTask task) => task.NodeId is { } id ? state.Find(id) : null;
}
