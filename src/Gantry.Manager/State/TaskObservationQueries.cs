using Gantry.Model.Nodes;
using Gantry.Model.Tasks;

namespace Gantry.Manager.State;

/// <summary>Tells what is known of a task. Its stored status is only the last report of its node. Pure.</summary>
internal static class TaskObservationQueries
{
    /// <summary>The state shown for a task whose node does not report.</summary>
    public const string Unknown = "unknown";

    extension(Snapshot state)
    {
        public bool IsKnownInService(ServiceTask task) =>
            task.IsInService && NodeLossTracker.FindUnreachableNode(state, task) is null;

        /// <summary>Returns <see cref="ServiceTask.StateWord"/>, or <see cref="Unknown"/>.</summary>
        public string FormatState(ServiceTask task) =>
            task is { IsLost: false, HoldsResources: true }
            && NodeLossTracker.FindUnreachableNode(state, task) is not null
                ? Unknown
                : task.StateWord;

        /// <summary>Returns the tasks that lists show differently after a change of their node.</summary>
        public IEnumerable<ServiceTask> GetAffectedTasks(ObjectChange.Of<Node> change) =>
            change is { Old: { } before, New: { } after }
            && (
                before.State,
                before.Name,
                before.HeldPorts,
                before.MeshProblem,
                before.RulesProblem,
                before.SilentPeers
            ) != (after.State, after.Name, after.HeldPorts, after.MeshProblem, after.RulesProblem, after.SilentPeers)
                ? state.GetTasksOnNode(after.Id)
                : [];
    }
}
