using System.Collections.ObjectModel;
using Gantry.Manager.Schedule.Scoring;
using Gantry.Manager.State;
using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Model.Tasks;

namespace Gantry.Manager.Schedule;

/// <summary>Tasks of one service revision that differ only by their slots.</summary>
/// <param name="Service">The service's full name, for example <c>shop_web</c>.</param>
/// <param name="Strategy">The service's strategy, or else the cluster's.</param>
internal sealed record PlacementRequest(
    string Service,
    Placement Placement,
    SchedulingStrategy Strategy,
    ComputeResources Reservation,
    IReadOnlyList<PendingTask> Slots)
{
    /// <summary>The nodes where tasks of the service run or recently failed, before this cycle.</summary>
    public IReadOnlyList<TaskCountOnNode> Present { get; init; } = [];

    /// <summary>0 reserves none.</summary>
    public long DiskBytes { get; init; }

    public IReadOnlyList<PublishedPort> HostPorts { get; init; } = [];

    /// <summary>GPUs and generic resources that each task reserves.</summary>
    public IReadOnlyList<DiscreteResource> Counted { get; init; } = [];

    /// <summary>Other services whose tasks affect the placement.</summary>
    public IReadOnlyList<ResolvedServiceAffinity> Neighbours { get; init; } = [];

    /// <summary>Nodes that have the image, to break ties.</summary>
    public IReadOnlyList<NodeId> NodesWithImage { get; init; } = [];

    /// <summary>Local volumes with a single home. Where there is none yet, the first task that is placed decides.</summary>
    public IReadOnlyList<string> Volumes { get; init; } = [];

    /// <summary>Further nodes that volumes rule out, see <see cref="VolumePlacementRules"/>, with the reason and what would help.</summary>
    public IReadOnlyDictionary<NodeId, (string Reason, string Change)> VolumeRefusals { get; init; } = ReadOnlyDictionary<NodeId, (string, string)>.Empty;

    /// <summary>The tasks mount a volume that has separate data on each node.</summary>
    public bool HasVolumePerNode { get; init; }

    /// <summary>The tasks can only run where their data is, so waiting for a flapping node to settle would only prolong the outage.</summary>
    public bool IsTiedToData { get; init; }

    /// <summary>Round robin continues with the node after this name; null starts with the first.</summary>
    public string? RoundRobinCursor { get; init; }

    /// <summary>How many runners-up to list besides the winner. Null lists no scores at all, which is fastest.</summary>
    public int? RunnersUp { get; init; }

    /// <summary>Maximum number of nodes whose reasons are listed, the closest to fitting first. The summary counts all.</summary>
    public int ExplainedNodes { get; init; } = 50;

    public static PlacementRequest For(
        Service service,
        ContainerSpec container,
        SchedulingStrategy clusterStrategy,
        IReadOnlyList<TaskCountOnNode> present,
        IReadOnlyList<PendingTask> slots)
    {
        var spec = service.Spec;
        return new PlacementRequest(
            service.FullName,
            spec.Placement,
            spec.Placement.Strategy ?? clusterStrategy,
            container.Reservation,
            slots)
        {
            Present = present,
            HostPorts = container.HostPorts,
            Counted = DiscreteResource.Of(spec, container),
            RoundRobinCursor = service.RoundRobinCursor,
        };
    }
}

/// <summary>One task that needs a node.</summary>
/// <param name="Slot">1-based replica number; 0 for a global service.</param>
internal sealed record PendingTask(TaskId Task, int Slot)
{
    /// <summary>Chosen if it fits and this revision has not failed there too often; slots with a preferred node are placed first.</summary>
    public NodeId? Preferred { get; init; }

    /// <summary>The only acceptable node: for a global service's task.</summary>
    public NodeId? Only { get; init; }

    /// <summary>
    /// Tasks that will have ended before this one starts: the resources that they hold on their nodes count as free for
    /// it.
    /// </summary>
    public IReadOnlyList<PlacedTask> Replaces { get; init; } = [];
}

/// <summary>The tasks of the service being placed that a node runs.</summary>
/// <param name="Tasks">Live tasks: meant to run, not ended.</param>
/// <param name="RecentFailures">Of the revision being placed, in the last 5 minutes. A stalled pull weighs as much as several.</param>
internal sealed record TaskCountOnNode(NodeId Node, int Tasks, int RecentFailures = 0)
{
    private static readonly TimeSpan FailureMemory = TimeSpan.FromMinutes(5);

    /// <summary>A pull takes minutes to count as stalled: with a shorter memory, two such nodes would be tried in turn for ever.</summary>
    private static readonly TimeSpan RejectionMemory = TimeSpan.FromMinutes(30);

    /// <summary>Lists every node that has any.</summary>
    /// <param name="all">All tasks of the service.</param>
    public static IReadOnlyList<TaskCountOnNode> Of(Service service, List<ServiceTask> all, DateTimeOffset now)
    {
        Dictionary<NodeId, (int Tasks, int Failures)>? counts = null;
        foreach (var task in all)
        {
            if (task.NodeId is not { } node)
                continue;
            var isLive = task is { HoldsResources: true, IsLive: true };
            var failed = task.Revision == service.Revision ? FailuresOf(task, now) : 0;
            if (!isLive && failed == 0)
                continue;
            counts ??= [];
            var (tasks, failures) = counts.GetValueOrDefault(node);
            counts[node] = (tasks + (isLive ? 1 : 0), failures + failed);
        }

        return counts is null ? [] : [.. counts.Select(of => new TaskCountOnNode(of.Key, of.Value.Tasks, of.Value.Failures))];
    }

    private static int FailuresOf(ServiceTask task, DateTimeOffset now)
    {
        if (task.State == TaskState.Rejected)
            return now - task.EndedAt < RejectionMemory ? NodeSortKey.TroublingFailures : 0;
        return (task.State == TaskState.Failed || task.Observed.FailedItsCheck) && now - task.EndedAt < FailureMemory ? 1 : 0;
    }
}

/// <summary>Which nodes have the image of a service, to break ties: the others must get it first. Pure.</summary>
internal static class ImageLocality
{
    public static IReadOnlyList<NodeId> Of(Snapshot state, Service service)
    {
        var image = ImageOf(state, service);
        return [.. state.Images.Where(i => i.Find(image) is not null).Select(i => i.NodeId).Order()];
    }

    /// <summary>The image of the current revision, exactly if it is known.</summary>
    public static string ImageOf(Snapshot state, Service service)
    {
        var revision = state.FindRevision(service.Id, service.Revision);
        return revision?.ImageIdentity ?? (revision?.Container ?? service.Container).Image;
    }
}
