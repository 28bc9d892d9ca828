using System.Text.Json.Serialization;
using Gantry.Model.Json;
using Gantry.Model.Volumes;

namespace Gantry.Model.Wire;

/// <summary>The purpose of a stream between the manager and a worker.</summary>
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

    /// <summary>
    /// Asks a registry for the digest of an image's tag: returns one <see cref="ResolvedImage"/> as JSON.
    /// </summary>
    ResolveImage,

    /// <summary>Carries no data: opening it proves that the worker is connected.</summary>
    Presence,

    /// <summary>Sends <see cref="WorkerStreamRequest.Image"/>, beginning with an <see cref="ImageOffer"/>.</summary>
    SendImage,

    /// <summary>
    /// Receives an image, beginning with the client's <see cref="ImageOffer"/>, and ends with an
    /// <see cref="ImageTransferResult"/>.
    /// </summary>
    ReceiveImage,

    /// <summary>Removes unused images, and sends a list of <see cref="Api.PrunedImage"/>.</summary>
    PruneImages,

    /// <summary>
    /// Sends the content of <see cref="WorkerStreamRequest.Volume"/>, beginning with a
    /// <see cref="VolumeOperationResult"/>.
    /// </summary>
    SendVolume,

    /// <summary>
    /// Replaces the content of <see cref="WorkerStreamRequest.Volume"/>, and ends with a
    /// <see cref="VolumeOperationResult"/>.
    /// </summary>
    ReceiveVolume,

    /// <summary>
    /// Removes <see cref="WorkerStreamRequest.Volume"/> with its data, and ends with a
    /// <see cref="VolumeOperationResult"/>.
    /// </summary>
    RemoveVolume,

    /// <summary>Sends a list of <see cref="VolumeDiskUsage"/>, one for each volume of the node.</summary>
    VolumeUses,

    /// <summary>Sends a <see cref="Networks.NodeNetworkStatus"/>.</summary>
    NetworkStatus,

    /// <summary>
    /// Sends a list of <see cref="VolumeDiskUsage"/> for those of <see cref="WorkerStreamRequest.Volumes"/> that the
    /// node has, and makes it report its volumes at once.
    /// </summary>
    InspectVolumes,

    /// <summary>The source of a move, see <see cref="VolumeCopyPass"/>.</summary>
    SendVolumeCopy,

    /// <summary>The target of a move, see <see cref="VolumeCopyPass"/>.</summary>
    ReceiveVolumeCopy,

    /// <summary>
    /// Gets the image of <see cref="WorkerStreamRequest.Task"/>, and ends with a <see cref="VolumeOperationResult"/>.
    /// </summary>
    PrepareImage,

    /// <summary>Receives a Gantry binary in chunks, and ends with a <see cref="NodeUpgradeResult"/>.</summary>
    ReceiveBinary,

    /// <summary>Tests that the received binary runs, and sends a <see cref="NodeUpgradeResult"/>.</summary>
    CheckBinary,

    /// <summary>
    /// Takes the next step towards running the received binary, and sends a <see cref="NodeUpgradeResult"/>. The leader
    /// repeats it while the node is ready.
    /// </summary>
    RunBinary,

    /// <summary>Runs one command of a node operation, see <see cref="NodeOperations.NodeCommandMessage"/>.</summary>
    RunCommand,
}
