using Gantry.Model.Ids;
using Gantry.Model.Ingress;
using Gantry.Model.Networks;
using Gantry.Model.Nodes;
using Gantry.Model.Volumes;

namespace Gantry.Wire;

/// <summary>
/// A worker's report about its node: sent when its properties change, and with usage every few seconds.
/// </summary>
/// <param name="EngineProblem">Why the engine does not respond; null while it does.</param>
public sealed record NodeReport(
    NodeId NodeId,
    ReportedNodeProperties Facts,
    NodeResourceUsage Usage,
    string? EngineProblem
)
{
    /// <summary>Resource usage of its running tasks.</summary>
    public IReadOnlyList<TaskCgroupUsage> Tasks
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Subnets of foreign networks on its engine, CIDR. Null while the engine does not respond.</summary>
    public IReadOnlyList<string>? ForeignRanges { get; init; }

    /// <summary>Subnets of assigned networks that this node cannot use. Null: unchanged.</summary>
    public IReadOnlyList<SubnetConflict>? RefusedRanges { get; init; }

    /// <summary>
    /// Named volumes on its engine that this cluster did not create. Null while the engine does not respond.
    /// </summary>
    public IReadOnlyList<string>? ForeignVolumes { get; init; }

    /// <summary>
    /// The cluster's networks assigned to this node, as they exist on its engine. Null while the engine does not
    /// respond.
    /// </summary>
    public IReadOnlyList<NetworkSpec>? MadeNetworks { get; init; }

    /// <summary>
    /// Volumes that Gantry created or that are assigned to this node, as they exist on its engine. Null while the
    /// engine does not respond.
    /// </summary>
    public IReadOnlyList<VolumeSpec>? MadeVolumes { get; init; }

    /// <summary>See <see cref="Node.VolumeCopies"/>. Null while the engine does not respond.</summary>
    public IReadOnlyList<VolumeCopy>? VolumeCopies { get; init; }

    /// <summary>Null unless the manager has asked for it, and the engine has listed its containers and volumes.</summary>
    public NodeInventory? Inventory { get; init; }

    /// <summary>All images on its engine. Null: unchanged since the last report of this session.</summary>
    public IReadOnlyList<NodeImage>? Images { get; init; }

    /// <summary>
    /// When the worker last repaired packet rules that another process had changed. Null: not since it started.
    /// </summary>
    public DateTimeOffset? RulesRepairedAt { get; init; }

    /// <summary>Published ports that are left to local processes. Null until the worker has checked.</summary>
    public IReadOnlyList<ConflictingPort>? HeldPorts { get; init; }

    /// <summary>What does not work on the node.</summary>
    public IReadOnlyList<NodeProblem> Problems
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>The traffic of the node's ingress, by service.</summary>
    public IReadOnlyList<ServiceIngressTraffic> Ingress
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>The names of the nodes from which no packet arrives through the mesh.</summary>
    public IReadOnlyList<string> SilentPeers
    {
        get;
        init => field = value ?? [];
    } = [];
}

/// <summary>The resource usage of a running task, from its cgroup.</summary>
/// <param name="CpuShare">Cores in use over the last ten seconds, for example 0.25.</param>
/// <param name="MemoryBytes">Working set.</param>
public sealed record TaskCgroupUsage(TaskId Id, double CpuShare, long MemoryBytes)
{
    /// <summary>Null: the worker does not measure it.</summary>
    public IoRates? Io { get; init; }
}
