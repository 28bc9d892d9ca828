using System.Text.Json.Serialization;
using Gantry.Model.Ids;
using Gantry.Model.Json;

namespace Gantry.Model.Tasks;

/// <summary>
/// The observed status of a task. Written by the manager until the task is assigned to a node, and by its worker from
/// then on.
/// </summary>
/// <param name="At">The writer's clock: shown to people, never compared.</param>
/// <param name="Message">One sentence for display: what it is waiting for, or why it ended.</param>
public sealed record ObservedTaskStatus(
    TaskState State,
    DateTimeOffset At,
    [property: Masked(MaskRule.Message, QuotesContainer = true)] string Message = ""
)
{
    public string? ContainerId { get; init; }

    public DateTimeOffset? StartedAt { get; init; }

    public DateTimeOffset? FinishedAt { get; init; }

    /// <summary>
    /// When the image pull that it waits for began, on the worker's clock; the message shows the progress. Null: it is
    /// not waiting for a pull.
    /// </summary>
    public DateTimeOffset? PullingSince { get; init; }

    /// <summary>Null while it has not ended, or when the exit code is unknown.</summary>
    public int? ExitCode { get; init; }

    public bool OomKilled { get; init; }

    /// <summary>The scheduler has found no node for it. The message says why.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsUnschedulable { get; init; }

    /// <summary>It has exited with code 0 after a signal, or unobserved before a restart of the engine.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsInterrupted { get; init; }

    /// <summary>The engine has stopped all its containers since the start of this one, as at a reboot.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool EndedWithEngine { get; init; }

    /// <summary>Null if the worker has never restarted the container.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public LocalRestartStatus? LocalRestarts { get; init; }

    public IReadOnlyList<TaskAddress> Addresses
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Whether the node's port rules route to the task. False for a task without published ports.</summary>
    public bool IsPublished { get; init; }

    /// <summary>It runs, and has not listened on the port of its first route, or on its first published port, yet.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsPortClosed { get; init; }

    /// <summary>Null if its service has no route, or if its node has not reported them.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public TaskPorts? Ports { get; init; }

    /// <summary>
    /// Its processes are frozen, by <c>docker pause</c> or for a volume backup: clients that reach it wait.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsPaused { get; init; }

    /// <summary>The process of a running task has ended. Its final state follows, unless the worker restarts it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasExited { get; init; }

    /// <summary>Identifies the worker's request to restart the container, by the worker's clock. Null: there is none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public DateTimeOffset? RestartRequestedAt { get; init; }

    /// <summary>It has answered an HTTP request while its health check failed, and has not been healthy since.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AnswersHttp { get; init; }

    public TaskHealth Health { get; init; }

    /// <summary>The tasks that must stop before a volume of this one can get new project files; null if there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<TaskId>? AwaitedTasks { get; init; }

    /// <summary>Its node has found a database in a host folder, and starts it only after the task that it replaces has stopped.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool TakesOverDatabase { get; init; }

    /// <summary>
    /// Whether the healthy status comes from a check that the worker ran ahead of the engine's interval.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsHealthProvisional { get; init; }

    /// <summary>Output of the last failing health check, cut to 4 KB. Null when it never failed.</summary>
    [Masked(QuotesContainer = true)]
    public string? HealthOutput { get; init; }

    /// <summary>The last 20 lines that it wrote, at most 4 KB. Null unless it failed.</summary>
    [Masked(MaskRule.Message, QuotesContainer = true)]
    public string? LastOutput { get; init; }

    /// <summary>Whether the task has ended and its container was removed: its output can no longer be read.</summary>
    public bool IsContainerGone { get; init; }

    /// <summary>
    /// The image that the container actually runs: a digest, or an image id if it does not come from a registry.
    /// </summary>
    public string? ImageIdentity { get; init; }

    /// <summary>The ID of the image's content, which is the same on every engine.</summary>
    public string? ImageContent { get; init; }

    /// <summary>
    /// The engine's warnings when it created the container, verbatim: settings that it accepted but ignores.
    /// </summary>
    public IReadOnlyList<string> EngineWarnings
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>
    /// The sources of its writable bind mounts that are folders on the node's own disks. Null before the container has
    /// started, and if it has no mount that could be one.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public IReadOnlyList<string>? LocalFolders { get; init; }

    /// <summary>Whether both have the same content, regardless of their timestamps.</summary>
    public bool HasSameContent(ObservedTaskStatus other) =>
        this with
        {
            At = default,
            Addresses = [],
            EngineWarnings = [],
            LocalFolders = null,
        } == other with { At = default, Addresses = [], EngineWarnings = [], LocalFolders = null }
        && Addresses.SequenceEqual(other.Addresses)
        && EngineWarnings.SequenceEqual(other.EngineWarnings)
        && (LocalFolders ?? []).SequenceEqual(other.LocalFolders ?? []);
}
