using Gantry.Model.Api;
using Gantry.Model.Tasks;

namespace Gantry.Web.Parts;

/// <summary>Prepares tasks for display.</summary>
public static class TaskItemExtensions
{
    /// <returns>Why the task is in its state; empty if that would only repeat the state.</returns>
    public static string FormatReason(this TaskItem task) =>
        string.Equals(task.Observed.Reason.TrimEnd('.'), task.State, StringComparison.OrdinalIgnoreCase)
            ? ""
            : task.Observed.Reason;

    // A task that is being replaced has the name of its successor.
    public static Dictionary<string, TaskResourceUsage> IndexByTask(this ListResponse<TaskResourceUsage>? usage) =>
        (usage?.Items ?? []).DistinctBy(item => item.Task).ToDictionary(item => item.Task);
}
