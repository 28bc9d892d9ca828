using Gantry.Wire;

namespace Gantry.Manager.Dispatch;

/// <summary>What one node's assignments are built from, except DNS names. Each part is the same object while it is unchanged.</summary>
internal readonly record struct AssignmentSources(
    NodeWorkload Workload,
    object PortsMark,
    object IngressMark,
    AssignedMesh Mesh,
    RetainedImages Images,
    AssignedManagers Managers,
    bool SecretsOnDisk
);
