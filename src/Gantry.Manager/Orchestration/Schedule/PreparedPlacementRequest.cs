using Gantry.Manager.Orchestration.Schedule.Filters;
using Gantry.Model.Ids;
using Gantry.Model.Services;

namespace Gantry.Manager.Orchestration.Schedule;

/// <summary>A placement request, prepared for checking nodes against it.</summary>
internal sealed class PreparedPlacementRequest(SchedulingCycle set, PlacementRequest request)
{
    // Most requests have none of these, and skip their filters.
    private readonly bool _isPlain = request.Neighbours.Count == 0 && request.Counted.Count == 0;

    public PlacementRequest Request => request;

    public string Service => request.Service;

    public SchedulingStrategy Strategy => request.Strategy;

    public ResourceAmount Need { get; } = ResourceAmount.Of(request.Reservation, request.DiskBytes);

    /// <summary>The ports with a fixed number; for the others the engine finds a free one.</summary>
    public IReadOnlyList<PublishedPort> HostPorts { get; } = request.HostPorts.All(port => port.Published > 0)
        ? request.HostPorts
        : [.. request.HostPorts.Where(port => port.Published > 0)];

    public IReadOnlyList<string> Volumes => request.Volumes;

    public ComputedNodeClass Class { get; } = set.Classes.For(request.Placement, admitsFlapping: request.IsTiedToData);

    public SpreadTree SpreadMap { get; } = set.SpreadMaps.For(request.Placement.SpreadOver);

    public ServiceTaskCounts Tally { get; } = set.TallyOf(request.Service, request.Present, request.Present.Count + request.Slots.Count);

    /// <summary>Null when no other service affects the placement.</summary>
    public AffinityTaskCounts? Neighbourhood { get; } = request.Neighbours.Count == 0 ? null : new AffinityTaskCounts(set, request.Neighbours);

    /// <summary>Null when there are no preferences.</summary>
    public PreferenceScores? Preferences => field ??= request is { Placement.Preferences.Count: 0, Neighbours.Count: 0 } ? null : PreferenceScores.Of(set, request, Neighbourhood);

    /// <summary>Ring positions, ascending, of the nodes known to have the image; empty when there are none.</summary>
    public int[] NodesWithImage { get; } = HomesIn(set, request.NodesWithImage);

    /// <summary>Whether the service's task counts include the task.</summary>
    public bool Counts(PlacedTask task) => task.IsLive && task.Service == Service;

    /// <summary>Evaluates a node for a slot. The task counts must be open.</summary>
    public CandidateNode CandidateAt(int node, PendingTask? slot)
    {
        var load = set.Nodes[node];
        var (tasks, failures) = set.TallyAt(Tally, node);
        var vacated = load.VacatedFor(this, slot);
        return new CandidateNode(this, slot, load, node, vacated, tasks - vacated.LiveTasks, failures);
    }

    /// <summary>Whether the node passes the filters that depend on other placements; <see cref="Class"/> covers the rest.</summary>
    public bool Admits(in CandidateNode candidate) =>
        candidate.Load.Fits(Need, candidate.Vacated.Amount)
        && ReplicaLimitFilter.Passes(candidate)
        && HostPortFilter.Passes(candidate)
        && VolumeFilter.Passes(candidate, set.Volumes)
        && DiskFullFilter.Passes(candidate)
        && (_isPlain || (DiscreteResourceFilter.Passes(candidate) && Neighbourhood?.Admits(candidate.Index) is not false));

    public bool LacksImage(int node) => NodesWithImage.Length > 0 && !HasImage(node);

    public bool HasImage(int node) => Array.BinarySearch(NodesWithImage, node) >= 0;

    /// <summary>The filters that reject the node, as bits <c>1 &lt;&lt; filter</c>.</summary>
    public int RefusingFilters(in CandidateNode candidate)
    {
        var refusing = Class.Has(candidate.Index) ? 0 : Class.Wants.RefusingFilters(candidate.Load.Node);
        refusing |= ResourceFilter.RefusingFilters(candidate);
        refusing |= ReplicaLimitFilter.Passes(candidate) ? 0 : 1 << (int)NodeFilterKind.Replicas;
        refusing |= HostPortFilter.Passes(candidate) ? 0 : 1 << (int)NodeFilterKind.Port;
        refusing |= VolumeFilter.Passes(candidate, set.Volumes) ? 0 : 1 << (int)NodeFilterKind.Volume;
        refusing |= DiskFullFilter.Passes(candidate) ? 0 : 1 << (int)NodeFilterKind.DiskFull;
        return _isPlain ? refusing : refusing | DiscreteResourceFilter.RefusingFilters(candidate) | AffinityFilter.RefusingFilters(candidate);
    }

    private static int[] HomesIn(SchedulingCycle set, IReadOnlyList<NodeId> homes) =>
        homes.Count == 0 ? [] : [.. homes.Select(set.IndexOf).Where(node => node >= 0).Order()];
}
