using Gantry.Model.Ids;
using Gantry.Model.Tasks;
using Gantry.Store;

namespace Gantry.Manager.Dispatch;

/// <summary>
/// Finds engine warnings that are reported for the first time. Each is reported once per node and service revision, so
/// that 60 replicas with the same limit do not cause 60 events. Covers one batch of reports.
/// </summary>
/// <param name="before">The state before the batch.</param>
internal sealed class EngineWarningDeduplicator(Snapshot before)
{
    private readonly HashSet<(ServiceId Service, int Revision, NodeId Node, string Words)> _reported = [];

    public IEnumerable<string> GetNewWarnings(ServiceTask task) =>
        task.NodeId is { } node
            ? task.Observed.EngineWarnings.Where(message =>
                _reported.Add((task.ServiceId, task.Revision, node, message)) && !IsKnown(task, node, message)
            )
            : [];

    private bool IsKnown(ServiceTask task, NodeId node, string message) =>
        before
            .GetTasksOnNode(node)
            .Any(other =>
                other.ServiceId == task.ServiceId
                && other.Revision == task.Revision
                && other.Observed.EngineWarnings.Contains(message)
            );
}
