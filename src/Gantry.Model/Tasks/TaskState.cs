using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Tasks;

/// <summary>
/// The state of a task. States only move forward; a stopped task is never started again, a new task takes its slot
/// (source: swarmkit design/task_model.md).
/// </summary>
[JsonConverter(typeof(TolerantEnumConverter<TaskState>))]
public enum TaskState
{
    Unrecognized = -1,

    /// <summary>Created by the manager, not yet handled by the scheduler.</summary>
    New,

    /// <summary>Waits to be assigned to a node; the message says why.</summary>
    Pending,

    /// <summary>Assigned to a node, but not yet received by its worker.</summary>
    Assigned,

    Accepted,

    /// <summary>The worker pulls the image and creates the container.</summary>
    Preparing,

    /// <summary>
    /// The image is present and the container is created, but not started: a replacement waits here until its
    /// predecessor has stopped.
    /// </summary>
    Ready,

    Starting,

    /// <summary>
    /// The process has started. Being in service requires more: see <see cref="ServiceTask.IsInService"/>.
    /// </summary>
    Running,

    /// <summary>Ended by itself with exit code 0.</summary>
    Complete,

    /// <summary>Ended because it was asked to.</summary>
    Shutdown,

    /// <summary>Ended with another exit code, or could not be prepared or started.</summary>
    Failed,

    /// <summary>It cannot run on this node, but perhaps on another one: its image pull stalled.</summary>
    Rejected,

    /// <summary>Its node is permanently gone; how the task ended is unknown.</summary>
    Orphaned,
}
