using Gantry.Model.Ids;
using Gantry.Model.Tasks;

namespace Gantry.Wire;

/// <summary>Observed states of a worker's tasks: the newest per task, sent again until acknowledged.</summary>
/// <param name="Term">The last leader's term that the worker received.</param>
public sealed record TaskStatusReport(NodeId NodeId, long Term, IReadOnlyList<ReportedTaskStatus> Tasks)
{
    /// <summary>Volumes whose removal was requested and that no longer exist on the node.</summary>
    public IReadOnlyList<string> RemovedVolumes
    {
        get;
        init => field = value ?? [];
    } = [];
}

/// <summary>The status of one task in a worker's report.</summary>
public sealed record ReportedTaskStatus(TaskId Id, ObservedTaskStatus Observed);
