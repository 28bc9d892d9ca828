using System.Text.Json.Serialization;
using Gantry.Model.Ids;
using Gantry.Model.Json;
using Gantry.Model.Stacks;
using Gantry.Model.Volumes;

namespace Gantry.Model.Wire;

/// <summary>Asks the worker to open a stream with this id.</summary>
/// <param name="TaskId">The task whose logs to read or in which to run the command; null when no task is involved.</param>
public sealed record WorkerStreamRequest(string Id, WorkerStreamType Kind, TaskId? TaskId = null)
{
    public TaskLogOptions? Logs { get; init; }

    /// <summary>The login to test, or to use for resolving <see cref="Image"/>.</summary>
    public RegistryLogin? Login { get; init; }

    public string? Image { get; init; }

    /// <summary>Only lists the images that a prune would remove.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsDryRun { get; init; }

    /// <summary>Full name of the volume to read or write.</summary>
    public string? Volume { get; init; }

    /// <summary>Writes the volume even while containers use it; removes a stale copy even if Gantry did not create it.</summary>
    public bool IsForced { get; init; }

    /// <summary>Pauses the containers that use the volume while it is read.</summary>
    public bool IsPaused { get; init; }

    /// <summary>Refuses a volume that Gantry did not create or that has driver options; see <see cref="Stack.PlainVolumes"/>.</summary>
    public bool MustBePlain { get; init; }

    /// <summary>Also measures the volumes, which takes long.</summary>
    public bool IsMeasured { get; init; }

    /// <summary>Names or name templates of the volumes to inspect.</summary>
    public IReadOnlyList<string> Volumes { get; init => field = value ?? []; } = [];

    /// <summary>How to create <see cref="Volume"/> if it is missing, and whether it is current on the node. Null: unknown.</summary>
    public VolumeSpec? VolumeSpec { get; init; }

    /// <summary>Disk space that the volume of a move takes.</summary>
    public long RequiredBytes { get; init; }

    /// <summary>The task whose image the node gets.</summary>
    public AssignedTask? Task { get; init; }
}

[JsonConverter(typeof(TolerantEnumConverter<WorkerStreamType>))]
public enum WorkerStreamType
{
    Unrecognized = -1,

    /// <summary><see cref="Api.LogLine"/> objects as JSON, one per line.</summary>
    Logs,

    /// <summary>Frames of <see cref="ExecFrame"/>.</summary>
    Exec,

    /// <summary>One <see cref="Api.TaskResourceUsage"/> per running task as JSON, one per line, then the end.</summary>
    Usage,

    /// <summary>Tests a registry login: returns one line, empty when it works, otherwise the error.</summary>
    TryLogin,

    /// <summary>Asks a registry for the digest of an image's tag: returns one <see cref="ResolvedImage"/> as JSON.</summary>
    ResolveImage,

    /// <summary>Carries no data: opening it proves that the worker is connected.</summary>
    Presence,

    /// <summary>Sends <see cref="WorkerStreamRequest.Image"/>, beginning with an <see cref="ImageOffer"/>.</summary>
    SendImage,

    /// <summary>
    /// Receives an image, beginning with the client's <see cref="ImageOffer"/>, and ends with an <see cref="ImageTransferResult"/>.
    /// </summary>
    ReceiveImage,

    /// <summary>Removes unused images, and sends a list of <see cref="Api.PrunedImage"/>.</summary>
    PruneImages,

    /// <summary>Sends the content of <see cref="WorkerStreamRequest.Volume"/>, beginning with a <see cref="VolumeOperationResult"/>.</summary>
    SendVolume,

    /// <summary>
    /// Replaces the content of <see cref="WorkerStreamRequest.Volume"/>, and ends with a <see cref="VolumeOperationResult"/>.
    /// </summary>
    ReceiveVolume,

    /// <summary>Removes <see cref="WorkerStreamRequest.Volume"/> with its data, and ends with a <see cref="VolumeOperationResult"/>.</summary>
    RemoveVolume,

    /// <summary>Sends a list of <see cref="VolumeDiskUsage"/>, one for each volume of the node.</summary>
    VolumeUses,

    /// <summary>Sends a <see cref="Networks.NodeNetworkStatus"/>.</summary>
    NetworkStatus,

    /// <summary>
    /// Sends a list of <see cref="VolumeDiskUsage"/> for those of <see cref="WorkerStreamRequest.Volumes"/> that the node
    /// has, and makes it report its volumes at once.
    /// </summary>
    InspectVolumes,

    /// <summary>The source of a move, see <see cref="VolumeCopyPass"/>.</summary>
    SendVolumeCopy,

    /// <summary>The target of a move, see <see cref="VolumeCopyPass"/>.</summary>
    ReceiveVolumeCopy,

    /// <summary>Gets the image of <see cref="WorkerStreamRequest.Task"/>, and ends with a <see cref="VolumeOperationResult"/>.</summary>
    PrepareImage,
}

/// <summary>Selects part of a task's output.</summary>
/// <param name="Tail">Only this many last lines; null means all.</param>
public sealed record TaskLogOptions(bool Follow = false, DateTimeOffset? Since = null, DateTimeOffset? Until = null, int? Tail = null);

// A volume's content goes as blocks (see BlockWriter) of a VolumeArchive. A backup begins with a receipt that says whether
// the node can read the volume; a restore ends with one that says whether the volume has the new content.

/// <summary>How an operation on a volume of a node ended.</summary>
/// <param name="Problem">Why it failed; null when it did not.</param>
public sealed record VolumeOperationResult(string? Problem = null)
{
    /// <summary>The node's name; set by the manager.</summary>
    public string? Node { get; init; }

    /// <summary>The containers that use the volume are paused, as requested. Workers of older versions cannot do that.</summary>
    public bool IsPaused { get; init; }

    /// <summary>The restored copy is not the current one; set by the manager.</summary>
    public bool IsStale { get; init; }

    /// <summary>What the user should know although it succeeded; null if there is nothing.</summary>
    public string? Warning { get; init; }

    /// <summary>Name of the WebSocket sub-protocol over which clients restore volumes.</summary>
    public const string Protocol = "gantry.volume.v1";
}
