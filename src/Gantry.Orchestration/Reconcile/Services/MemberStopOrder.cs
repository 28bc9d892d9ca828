using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Reconcile.Services;

/// <summary>
/// Stops the members of a stopped stack one after the other, the first one last. Galera starts again only from a member
/// that knows that it was the last. Pure.
/// </summary>
internal static class MemberStopOrder
{
    /// <summary>Quorums are small. Further replicas stop together, before these.</summary>
    private const int MaxOrdered = 9;

    /// <summary>Returns the tasks that must run until a later member has ended. Nodes that do not answer are not waited for.</summary>
    public static HashSet<TaskId> FindWaiting(Snapshot state, Service service) =>
        [
            .. (
                from member in service.IsStopped ? QuorumGroup.Find(state, service) : []
                where member.IsStopped
                from task in state.GetTasks(member.Id)
                where
                    task is { State: TaskState.Running, NodeId: { } node }
                    && state.Find(node) is { State: NodeState.Ready }
                select task.Id
            )
                .SkipLast(1)
                .Take(MaxOrdered),
        ];
}
