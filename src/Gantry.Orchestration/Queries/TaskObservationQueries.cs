using Gantry.Model.Api;
using Gantry.Model.Nodes;
using Gantry.Model.Tasks;
using Gantry.Store;

namespace Gantry.Orchestration.Queries;

/// <summary>Tells what is known of a task. Its stored status is only the last report of its node. Pure.</summary>
internal static class TaskObservationQueries
{
    extension(Snapshot state)
    {
        public bool IsKnownInService(ServiceTask task) => task.IsInService && !state.IsUnknown(task);

        /// <summary>Whether the stored status may be out of date.</summary>
        public bool IsUnknown(ServiceTask task) =>
            NodeLossTracker.FindUnreachableNode(state, task) is not null
            || (task.State == TaskState.Running && state.IsOnlyInBackup(task));

        /// <summary>Whether a restore is in progress, and the task's node has reported no running container for it.</summary>
        public bool IsOnlyInBackup(ServiceTask task) =>
            state.Settings.IsRestoring
            && task.NodeId is { } node
            && state.Find(node)?.Inventory?.Contains(task.Id) != true;

        /// <summary>Returns <see cref="ServiceTask.StateWord"/>, or <see cref="TaskItem.Unknown"/>.</summary>
        public string FormatState(ServiceTask task) =>
            task is { IsLost: false, HoldsResources: true } && state.IsUnknown(task)
                ? TaskItem.Unknown
                : task.StateWord;

        /// <summary>What ran before it: its own previous process, or the newest task of the slot that has ended.</summary>
        public ServiceTask? FindPredecessor(ServiceTask task) =>
            task.PreviousRun
            ?? state
                .GetTasks(task.ServiceId)
                .Where(t =>
                    t.Id != task.Id && t.HasEnded && t.Slot == task.Slot && (t.Slot > 0 || t.NodeId == task.NodeId)
                )
                .MaxBy(t => (t.EndedAt ?? t.CreatedAt, t.RestartCount));

        /// <summary>Returns the tasks that lists show differently after a change of their node.</summary>
        public IEnumerable<ServiceTask> GetAffectedTasks(ObjectChange.Of<Node> change) =>
            change is { Old: { } before, New: { } after } && !SelectShown(before).Equals(SelectShown(after))
                ? state.GetTasksOnNode(after.Id)
                : [];
    }

    private static object SelectShown(Node node) =>
        (node.State, node.Name, node.HeldPorts, node.Problems, node.SilentPeers, node.Inventory);
}
