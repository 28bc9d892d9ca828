using System.Collections.ObjectModel;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Orchestration.Schedule.Filters;

namespace Gantry.Orchestration.Schedule;

/// <summary>Tasks of one service revision that differ only by their slots.</summary>
/// <param name="Service">The service's full name, for example <c>shop_web</c>.</param>
/// <param name="Strategy">The service's strategy, or else the cluster's.</param>
internal sealed record PlacementRequest(
    string Service,
    Placement Placement,
    SchedulingStrategy Strategy,
    ComputeResources Reservation,
    IReadOnlyList<PendingTask> Slots
)
{
    /// <summary>The nodes where tasks of the service run or recently failed, before this cycle.</summary>
    public IReadOnlyList<TaskCountOnNode> Present { get; init; } = [];

    public IReadOnlyList<PublishedPort> HostPorts { get; init; } = [];

    /// <summary>The setting of the container that needs the newest engine; null if any engine will do.</summary>
    public EngineRequirement? Engine { get; init; }

    /// <summary>GPUs and generic resources that each task reserves.</summary>
    public IReadOnlyList<DiscreteResource> Counted { get; init; } = [];

    /// <summary>Other services whose tasks affect the placement.</summary>
    public IReadOnlyList<ResolvedServiceAffinity> Neighbours { get; init; } = [];

    /// <summary>Nodes that have the image, to break ties.</summary>
    public IReadOnlyList<NodeId> NodesWithImage { get; init; } = [];

    /// <summary>
    /// Local volumes with a single home. Where there is none yet, the first task that is placed decides.
    /// </summary>
    public IReadOnlyList<string> Volumes { get; init; } = [];

    /// <summary>
    /// Further nodes that volumes rule out, see <see cref="VolumePlacementRules"/>, with the reason and what would
    /// help.
    /// </summary>
    public IReadOnlyDictionary<NodeId, (string Reason, string Change)> VolumeRefusals { get; init; } =
        ReadOnlyDictionary<NodeId, (string, string)>.Empty;

    /// <summary>Whether the tasks mount a volume that has separate data on each node.</summary>
    public bool HasVolumePerNode { get; init; }

    /// <summary>
    /// The tasks can only run where their data is, so waiting for a flapping node to settle would only prolong the
    /// outage.
    /// </summary>
    public bool IsTiedToData { get; init; }

    /// <summary>Round robin continues with the node after this name; null starts with the first.</summary>
    public string? RoundRobinCursor { get; init; }

    /// <summary>
    /// How many runners-up to list besides the winner. Null lists no scores at all, which is fastest.
    /// </summary>
    public int? RunnersUp { get; init; }

    /// <summary>
    /// Maximum number of nodes whose reasons are listed, the closest to fitting first. The summary counts all.
    /// </summary>
    public int ExplainedNodes { get; init; } = 50;

    public static PlacementRequest Create(
        Service service,
        ContainerSpec container,
        SchedulingStrategy clusterStrategy,
        IReadOnlyList<TaskCountOnNode> present,
        IReadOnlyList<PendingTask> slots
    )
    {
        var spec = service.Spec;
        return new PlacementRequest(
            service.FullName,
            spec.Placement,
            spec.Placement.Strategy ?? clusterStrategy,
            container.Reservation,
            slots
        )
        {
            Present = present,
            HostPorts = container.HostPorts,
            Engine = EngineRequirement.FindAll(container).MaxBy(requirement => requirement.Since),
            Counted = DiscreteResource.FromSpec(spec, container),
        };
    }

    /// <summary>Rules out the nodes that lack the data.</summary>
    /// <param name="describe">Returns why such a node is ruled out, and what would help.</param>
    public PlacementRequest TieToData(IEnumerable<Node> others, Func<Node, (string Reason, string Change)> describe)
    {
        var refusals = VolumeRefusals.ToDictionary();
        foreach (var node in others)
            refusals[node.Id] = describe(node);
        return this with { VolumeRefusals = refusals, IsTiedToData = true };
    }
}
