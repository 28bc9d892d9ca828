using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Orchestration.Schedule.Filters;

namespace Gantry.Orchestration.Schedule;

/// <summary>A placement request, prepared for checking nodes against it.</summary>
internal sealed class PreparedPlacementRequest(SchedulingCycle cycle, PlacementRequest request)
{
    public PlacementRequest Request => request;

    public string Service => request.Service;

    public SchedulingStrategy Strategy => request.Strategy;

    public ResourceAmount Need { get; } = ResourceAmount.FromReservation(request.Reservation);

    /// <summary>The ports with a fixed number; for the others the engine finds a free one.</summary>
    public IReadOnlyList<PublishedPort> HostPorts { get; } =
        request.HostPorts.All(port => port.Published > 0)
            ? request.HostPorts
            : [.. request.HostPorts.Where(port => port.Published > 0)];

    public IReadOnlyList<string> Volumes => request.Volumes;

    public LoadIndependentNodeRequirements Requirements { get; } =
        new(request.Placement, admitsFlapping: request.IsTiedToData, request.Engine);

    public SpreadTree SpreadTree { get; } = new(cycle, request.Placement.SpreadOver);

    public ServiceTaskCounts Counts { get; } = cycle.GetTaskCounts(request.Service, request.Present);

    /// <summary>Null when no other service affects the placement.</summary>
    public AffinityTaskCounts? Neighbourhood { get; } =
        request.Neighbours.Count == 0 ? null : new AffinityTaskCounts(cycle, request.Neighbours);

    /// <summary>Null when there are no preferences.</summary>
    public PreferenceScores? Preferences =>
        field ??= request is { Placement.Preferences.Count: 0, Neighbours.Count: 0 }
            ? null
            : PreferenceScores.Compute(cycle, request, Neighbourhood);

    /// <summary>Ring positions, ascending, of the nodes known to have the image; empty when there are none.</summary>
    public int[] NodesWithImage { get; } = GetHomeIndexes(cycle, request.NodesWithImage);

    private int[] FailedRequirements =>
        field ??= [.. cycle.Nodes.Select(node => Requirements.GetFailedFilters(node.Node))];

    /// <summary>Whether the service's task counts include the task.</summary>
    public bool IsCounted(PlacedTask task) => task.IsLive && task.Service == Service;

    /// <summary>Evaluates a node for a slot.</summary>
    public CandidateNode GetCandidate(int node, PendingTask? slot)
    {
        var load = cycle.Nodes[node];
        var freed = load.GetFreedResources(this, slot);
        return new CandidateNode(
            this,
            slot,
            load,
            node,
            freed,
            Counts.Tasks[node] - freed.LiveTasks,
            Counts.Failures[node]
        );
    }

    public bool Accepts(in CandidateNode candidate) => GetFailedFilters(candidate) == 0;

    public bool IsImageMissing(int node) => NodesWithImage.Length > 0 && !HasImage(node);

    public bool HasImage(int node) => Array.BinarySearch(NodesWithImage, node) >= 0;

    /// <summary>The filters that reject the node, as bits <c>1 &lt;&lt; filter</c>.</summary>
    public int GetFailedFilters(in CandidateNode candidate)
    {
        var failedFilters = FailedRequirements[candidate.Index];
        failedFilters |= ResourceFilter.GetFailedFilters(candidate);
        failedFilters |= ReplicaLimitFilter.Accepts(candidate) ? 0 : 1 << (int)NodeFilterKind.Replicas;
        failedFilters |= HostPortFilter.Accepts(candidate) ? 0 : 1 << (int)NodeFilterKind.Port;
        failedFilters |= VolumeFilter.Accepts(candidate, cycle.Volumes) ? 0 : 1 << (int)NodeFilterKind.Volume;
        failedFilters |= DiskFullFilter.Accepts(candidate) ? 0 : 1 << (int)NodeFilterKind.DiskFull;
        return failedFilters
            | DiscreteResourceFilter.GetFailedFilters(candidate)
            | AffinityFilter.GetFailedFilters(candidate);
    }

    private static int[] GetHomeIndexes(SchedulingCycle cycle, IReadOnlyList<NodeId> homes) =>
        homes.Count == 0 ? [] : [.. homes.Select(cycle.IndexOf).Where(node => node >= 0).Order()];
}
