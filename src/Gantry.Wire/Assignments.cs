using Gantry.Model.Ids;
using Gantry.Model.Ingress;
using Gantry.Model.Volumes;

namespace Gantry.Wire;

/// <summary>
/// What one worker should run. The first message of a session is the full set; later ones contain the changes: new or
/// changed tasks, ids of removed ones, and the complete networks, volumes and routes if any of them changed.
/// </summary>
/// <param name="Term">The leader's term; a message with a lower term than seen before is refused.</param>
/// <param name="Version">Counts the messages of a session from 1; after a gap the worker requests the full set.</param>
/// <param name="IsFull">True: anything not listed here must be removed.</param>
public sealed record Assignments(
    long Term,
    long Version,
    bool IsFull,
    IReadOnlyList<AssignedTask> Tasks,
    IReadOnlyList<TaskId> Gone
)
{
    /// <summary>Null: unchanged.</summary>
    public IReadOnlyList<AssignedNetwork>? Networks { get; init; }

    /// <summary>Null: unchanged.</summary>
    public IReadOnlyList<AssignedPortRoute>? Routes { get; init; }

    /// <summary>The configuration of the node's ingress; null if unchanged.</summary>
    public IngressConfig? Ingress { get; init; }

    /// <summary>Volumes that must exist before their tasks. Null: unchanged.</summary>
    public IReadOnlyList<VolumeSpec>? Volumes { get; init; }

    /// <summary>Names of volumes to remove from this node. Null: unchanged.</summary>
    public IReadOnlyList<string>? VolumesToRemove { get; init; }

    /// <summary>How this node's containers reach those of others. Null: unchanged.</summary>
    public AssignedMesh? Mesh { get; init; }

    /// <summary>
    /// Images that services still refer to, which image garbage collection must keep. Null: unchanged.
    /// </summary>
    public IReadOnlyList<string>? ImagesToKeep { get; init; }

    /// <summary>See <see cref="Model.Settings.ClusterSettings.SecretsOnDisk"/>. Null: unchanged, or false in a full set.</summary>
    public bool? SecretsOnDisk { get; init; }

    /// <summary>
    /// Those of <see cref="ImagesToKeep"/> that only old revisions refer to. A node with a full disk removes them if their
    /// registry still has them. Null: unchanged.
    /// </summary>
    public IReadOnlyList<string>? SpareImages { get; init; }

    /// <summary>Null: unchanged.</summary>
    public AssignedManagers? Managers { get; init; }

    /// <summary>Set only on the wire. See <see cref="AssignmentCodec"/>.</summary>
    public AssignmentDeltas? Deltas { get; init; }

    /// <summary>The number of the store's revision that this message was built from.</summary>
    public long Revision { get; init; }
}
