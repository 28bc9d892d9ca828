using System.Text.Json.Serialization;
using Gantry.Model.Ids;
using Gantry.Model.Stacks;
using Gantry.Model.Volumes;

namespace Gantry.Model.Wire;

/// <summary>Asks the worker to open a stream with this id.</summary>
/// <param name="TaskId">
/// The task whose logs to read or in which to run the command; null when no task is involved.
/// </param>
public sealed record WorkerStreamRequest(string Id, WorkerStreamType Kind, TaskId? TaskId = null)
{
    public TaskLogOptions? Logs { get; init; }

    /// <summary>The login to test, or to use for resolving <see cref="Image"/>.</summary>
    public RegistryLogin? Login { get; init; }

    public string? Image { get; init; }

    public NodeUpgradeRequest? Upgrade { get; init; }

    /// <summary>Only lists the images that a prune would remove.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsDryRun { get; init; }

    /// <summary>Full name of the volume to read or write.</summary>
    public string? Volume { get; init; }

    /// <summary>
    /// Writes the volume even while containers use it; removes a stale copy even if Gantry did not create it.
    /// </summary>
    public bool IsForced { get; init; }

    /// <summary>Pauses the containers that use the volume while it is read.</summary>
    public bool IsPaused { get; init; }

    /// <summary>
    /// Refuses a volume that Gantry did not create or that has driver options; see <see cref="Stack.PlainVolumes"/>.
    /// </summary>
    public bool MustBePlain { get; init; }

    /// <summary>Also measures the volumes, which takes long.</summary>
    public bool IsMeasured { get; init; }

    /// <summary>Names or name templates of the volumes to inspect.</summary>
    public IReadOnlyList<string> Volumes
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>
    /// How to create <see cref="Volume"/> if it is missing, and whether it is current on the node. Null: unknown.
    /// </summary>
    public VolumeSpec? VolumeSpec { get; init; }

    /// <summary>Disk space that the volume of a move takes.</summary>
    public long RequiredBytes { get; init; }

    /// <summary>The task whose image the node gets.</summary>
    public AssignedTask? Task { get; init; }
}
