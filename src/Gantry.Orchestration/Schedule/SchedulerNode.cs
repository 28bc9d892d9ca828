using Gantry.Model.Nodes;
using Gantry.Model.Services;

namespace Gantry.Orchestration.Schedule;

/// <summary>What the scheduler knows about a node, as of one snapshot.</summary>
internal sealed record SchedulerNode(Node Node)
{
    /// <summary>Resources reserved by all tasks that have not ended.</summary>
    public ComputeResources Held { get; init; } = ComputeResources.None;

    /// <summary>Number of tasks that have not ended, of all services.</summary>
    public int Tasks { get; init; }

    /// <summary>Ports of mode host held by tasks. Read when the first task asks for a port.</summary>
    public IEnumerable<PortInUse> HostPorts { get; init; } = [];

    /// <summary>GPUs and generic resources held by tasks. Read when the first task asks for some.</summary>
    public IEnumerable<DiscreteResource> Counted { get; init; } = [];

    /// <summary>Names of the local volumes whose data is on this node.</summary>
    public IReadOnlyList<string> Volumes { get; init; } = [];
}
