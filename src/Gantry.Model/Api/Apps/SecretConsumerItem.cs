using System.Text.Json.Serialization;
using Gantry.Model.Ids;

namespace Gantry.Model.Api;

/// <summary>A service that uses a secret or config, with one of its tasks.</summary>
/// <param name="Service">Full name of the service.</param>
/// <param name="Version">The version that the task has; without a task, the one that the next task gets.</param>
/// <param name="TaskId">Null when the service has no task with it.</param>
/// <param name="Task">Name of the task; null when there is none.</param>
/// <param name="Node">Name of the task's node; null until it has one.</param>
/// <param name="State">State of the task; null when there is none.</param>
public sealed record SecretConsumerItem(
    ServiceId ServiceId,
    string Service,
    int Version,
    TaskId? TaskId,
    string? Task,
    string? Node,
    string? State
)
{
    /// <summary>Identifies it in watched lists.</summary>
    [JsonIgnore]
    public string Key => FormatKey(ServiceId, TaskId);

    public static string FormatKey(ServiceId service, TaskId? task) => $"{service}/{task}";
}
