using System.Collections.ObjectModel;
using Gantry.Model.Deployments;
using Gantry.Model.Ids;
using Gantry.Model.Jobs;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Settings;
using Gantry.Model.Stacks;
using Gantry.Model.Tasks;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Reconcile;
using Gantry.Store;

namespace Gantry.Orchestration.Planning;

/// <summary>
/// What a reconcile round must check, so that its cost depends on the size of the change and not of the cluster.
/// </summary>
/// <param name="HasPlaceChanged">A node changed or resources were freed: pending tasks may now fit.</param>
internal sealed record ReconcileScope(
    bool IsEverything,
    IReadOnlySet<string> Stacks,
    IReadOnlySet<ServiceId> Services,
    bool HasPlaceChanged
)
{
    public static ReconcileScope Everything { get; } =
        new(true, new SortedSet<string>(), new SortedSet<ServiceId>(), true);

    /// <summary>The stacks and the <see cref="ReconcileRound.ClusterSteps"/> that the round must leave out.</summary>
    public IReadOnlySet<string> Skipped { get; init; } = ReadOnlySet<string>.Empty;

    public bool IncludesStep(string clusterStep) => IsEverything && !Skipped.Contains(clusterStep);

    public IEnumerable<string> GetStacks(Snapshot state)
    {
        IEnumerable<string> stacks = IsEverything
            ? state
                .Stacks.Select(s => s.Name)
                .Union(state.Deployments.Select(d => d.Stack))
                .Order(StringComparer.Ordinal)
            : Stacks;
        return [.. stacks.Where(stack => !Skipped.Contains(stack))];
    }

    /// <summary>Takes everything that is due now from the schedule.</summary>
    public static ReconcileScope TakeDue(ReconcileSchedule schedule, DateTimeOffset now)
    {
        var (stacks, services) = schedule.TakeDue(now);
        return new ReconcileScope(false, stacks, services, HasPlaceChanged: false);
    }

    public static ReconcileScope FromChanges(IEnumerable<ObjectChange> changes)
    {
        var stacks = new SortedSet<string>(StringComparer.Ordinal);
        var services = new SortedSet<ServiceId>();
        var hasPlaceChanged = false;
        var isEverything = false;
        foreach (var change in changes)
        {
            switch (change)
            {
                case ObjectChange.Of<ServiceTask> task:
                    stacks.Add(task.Latest.Stack);
                    services.Add(task.Latest.ServiceId);
                    hasPlaceChanged |= HasLeft(task);
                    break;
                case ObjectChange.Of<Service> service:
                    stacks.Add(service.Latest.Stack);
                    services.Add(service.Latest.Id);
                    break;
                case ObjectChange.Of<JobRun> run:
                    stacks.Add(run.Latest.Stack);
                    services.Add(run.Latest.ServiceId);
                    break;
                case ObjectChange.Of<Stack> stack:
                    stacks.Add(stack.Latest.Name);
                    break;
                case ObjectChange.Of<Deployment> deployment:
                    stacks.Add(deployment.Latest.Stack);
                    break;
                case ObjectChange.Of<Volume> volume:
                    // Any service may share the volume.
                    isEverything |= !IsProgressOfMove(volume);
                    break;
                case ObjectChange.Of<Node> { Old: { } before, New: { } after } when HasStayed(before, after):
                    hasPlaceChanged = true;
                    stacks.UnionWith(WithOtherPorts(before, after));
                    break;
                case ObjectChange.Of<Node>:
                case ObjectChange.Of<ClusterSettings>:
                    // A node was added, removed, labelled or drained, its subnets changed, or a cluster-wide setting
                    // changed: any service may be affected.
                    isEverything = true;
                    break;
            }
        }

        return new ReconcileScope(isEverything, stacks, services, hasPlaceChanged || isEverything);
    }

    private static IEnumerable<string> WithOtherPorts(Node before, Node after) =>
        ReferenceEquals(before.HeldPorts, after.HeldPorts)
            ? []
            : before.HeldPorts.Concat(after.HeldPorts).Select(p => p.Stack);

    private static bool HasStayed(Node before, Node after) =>
        ReferenceEquals(before.RefusedRanges, after.RefusedRanges)
        && ReferenceEquals(before.ForeignRanges, after.ForeignRanges)
        && ReferenceEquals(before.Labels, after.Labels)
        && HasSameVolumes(before, after)
        && (before.Name, before.Availability, before.IsDrainForced)
            == (after.Name, after.Availability, after.IsDrainForced)
        && (before.State, before.Mesh, before.Problems, before.SilentPeers)
            == (after.State, after.Mesh, after.Problems, after.SilentPeers);

    private static bool HasSameVolumes(Node before, Node after) =>
        ReferenceEquals(before.ForeignVolumes, after.ForeignVolumes)
        && ReferenceEquals(before.MadeVolumes, after.MadeVolumes)
        && ReferenceEquals(before.VolumeCopies, after.VolumeCopies);

    private static bool IsProgressOfMove(ObjectChange.Of<Volume> change) =>
        change is { Old: { Move: { } before } old, New: { Move: { } after } next }
        && before.Phase == after.Phase
        && old with { Move = after } == next;

    // A task that was told to stop still holds its resources, but no longer counts for spreading and replicas per node.
    private static bool HasLeft(ObjectChange.Of<ServiceTask> task) =>
        (task.Old is { HoldsResources: true } && task.New is not { HoldsResources: true })
        || (task.Old is { NodeId: not null, IsLive: true } && task.New is not { IsLive: true });

    public ReconcileScope With(ReconcileScope other) =>
        new(
            IsEverything || other.IsEverything,
            new SortedSet<string>(Stacks.Union(other.Stacks), StringComparer.Ordinal),
            new SortedSet<ServiceId>(Services.Union(other.Services)),
            HasPlaceChanged || other.HasPlaceChanged
        );
}
