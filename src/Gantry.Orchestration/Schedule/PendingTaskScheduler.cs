using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Settings;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Schedule.Filters;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Schedule;

/// <summary>Assigns a node to every task that needs one and is due. Idempotent.</summary>
internal sealed class PendingTaskScheduler
{
    private const int MaxRejectionsShown = 3;

    private readonly Transaction _tx;
    private readonly DateTimeOffset _now;
    private readonly Action<ServiceId, DateTimeOffset> _schedule;

    // Nothing written here affects what is read here, and freezing the draft after each task would copy it each time.
    private readonly Snapshot _state;
    private readonly ObservedTaskStatus _assigned;
    private readonly AffinityIndex _affinities;
    private readonly HashSet<ServiceId> _seen = [];
    private TaskPlacer? _placer;
    private string? _cursor;

    private PendingTaskScheduler(Transaction tx, DateTimeOffset now, Action<ServiceId, DateTimeOffset> schedule)
    {
        _tx = tx;
        _now = now;
        _schedule = schedule;
        _state = tx.State;
        _cursor = FindCursor(_state);
        _affinities = new AffinityIndex(_state, now);
        _assigned = new ObservedTaskStatus(TaskState.Assigned, now, "Waiting for the worker.");
    }

    /// <param name="services">In order of priority for free resources.</param>
    /// <param name="schedule">
    /// Called for each task that waits for a time, with its service and that time. Not called for tasks that did not
    /// fit into the transaction.
    /// </param>
    public static void Apply(
        Transaction tx,
        IEnumerable<Service> services,
        DateTimeOffset now,
        Action<ServiceId, DateTimeOffset> schedule
    )
    {
        var step = new PendingTaskScheduler(tx, now, schedule);
        foreach (var service in services)
        {
            if (tx.IsFull)
                break;
            if (AffinityIndex.HasAffinities(service))
                step.PlaceWithDependencies(service);
            else
                step.Place(service);
        }
    }

    /// <summary>Where a waiting task would be placed now, or why every node rejects it. Changes nothing.</summary>
    /// <returns>Null when the task's service or revision no longer exists.</returns>
    public static PlacementDecision? Explain(Snapshot state, ServiceTask task, DateTimeOffset now)
    {
        if (
            state.Find(task.ServiceId) is not { } service
            || state.FindRevision(service.Id, task.Revision) is not { } revision
        )
            return null;
        var request = CreateRequest(
            state,
            service,
            revision.Container,
            [.. state.GetTasks(service.Id)],
            [task],
            new AffinityIndex(state, now),
            now
        );
        request = VolumePlacementRules.Apply(request, state, service, revision.Container, task.Slot);
        if (!GroupPlacementRules.MayRunApart(state, service, task.Slot))
            request = GroupPlacementRules.Apply(request, state, service, task.Slot);
        return new TaskPlacer(SchedulerNodeBuilder.Build(state)).Place(request).Decisions[0];
    }

    /// <summary>Rates every node for a task that is already assigned, as if it were placed again.</summary>
    /// <returns>Null when the task's service or revision no longer exists.</returns>
    public static NodeRanking? RankNodes(Snapshot state, ServiceTask task, DateTimeOffset now)
    {
        if (
            state.Find(task.ServiceId) is not { } service
            || state.FindRevision(service.Id, task.Revision) is not { } revision
        )
            return null;
        var slot = new PendingTask(task.Id, task.Slot)
        {
            Replaces = [PlacedTask.From(task, service.Spec, revision.Container)],
        };
        var request = CreateRequest(
            state,
            service,
            revision.Container,
            [.. state.GetTasks(service.Id)],
            [],
            new AffinityIndex(state, now),
            now
        );
        request = VolumePlacementRules.Apply(request, state, service, revision.Container, task.Slot);
        return new TaskPlacer(SchedulerNodeBuilder.Build(state)).RankNodes(
            GroupPlacementRules.Apply(request, state, service, task.Slot),
            slot
        );
    }

    /// <summary>Nodes on which a global service runs.</summary>
    public static IReadOnlyList<NodeId> GetGlobalNodes(Snapshot state, Service service) =>
        FindEligibleNodes(state, service).Nodes;

    /// <summary>Explains why no node is eligible for a global service.</summary>
    /// <returns>
    /// A message that explains why no node is eligible. Null if the service is not global, has a node, or excludes
    /// every node by its own rules and so has nothing to run.
    /// </returns>
    public static string? DescribeNoEligibleNode(Snapshot state, Service service)
    {
        if (!service.Spec.Mode.IsGlobal)
            return null;
        var eligible = FindEligibleNodes(state, service);
        if (eligible.Nodes.Count > 0)
            return null;
        if (!state.Nodes.Any())
            return "waiting for a node: the cluster has no nodes";
        var unavailable = eligible
            .Refusals.GroupBy(r => r.NodeId)
            .Where(ofNode =>
                ofNode.All(r =>
                    r.Filter is NodeFilterKind.State or NodeFilterKind.Availability or NodeFilterKind.DiskFull
                )
            )
            .Select(ofNode => ofNode.First())
            .ToList();
        var rest = unavailable.Count > MaxRejectionsShown ? $"; and {unavailable.Count - MaxRejectionsShown} more" : "";
        return unavailable.Count == 0
            ? null
            : $"waiting for a node: {FormatRejections(unavailable.Take(MaxRejectionsShown))}{rest}";
    }

    private static EligibleNodes FindEligibleNodes(Snapshot state, Service service)
    {
        var placement = service.Spec.Placement with { MaxReplicasPerNode = 0 };
        var request = new PlacementRequest(
            service.FullName,
            placement,
            GetStrategy(state, service),
            ComputeResources.None,
            []
        )
        {
            Present =
            [
                .. state
                    .GetTasks(service.Id)
                    .Where(t => t.IsLive)
                    .Select(t => t.NodeId)
                    .OfType<NodeId>()
                    .CountBy(id => id)
                    .Select(tasks => new TaskCountOnNode(tasks.Key, tasks.Value)),
            ],

            // A node with a full disk runs only what it has the image for.
            NodesWithImage = state.Nodes.Any(n => n.IsDiskFull) ? ImageLocality.FindNodesWithImage(state, service) : [],
        };
        return new TaskPlacer([.. state.Nodes.Select(n => new SchedulerNode(n))]).FindEligibleNodes(request);
    }

    private static SchedulingStrategy GetStrategy(Snapshot state, Service service) =>
        service.Spec.Placement.Strategy ?? state.Settings.Scheduling;

    private static string? FindCursor(Snapshot state) =>
        state.FindByName<RoundRobinCursor>(RoundRobinCursor.Name)?.Node;

    private static PlacementRequest CreateRequest(
        Snapshot state,
        Service service,
        ContainerSpec container,
        List<ServiceTask> tasks,
        List<ServiceTask> waiting,
        AffinityIndex affinities,
        DateTimeOffset now
    )
    {
        // A task of the version before an update is placed by the rules of that version.
        if (
            waiting is [var first, ..]
            && first.Revision != service.Revision
            && state.FindRevision(service.Id, first.Revision) is { } previous
        )
            service = service.WithRevision(previous);
        var holding = tasks.Where(t => t.HoldsResources).ToLookup(t => (t.Run, t.Slot));
        var canSpread = waiting.Count > 0 && holding.Count > 1 && TaskMobility.CanSpread(state, service);
        var withImage = ImageLocality.FindNodesWithImage(state, service);

        // The whole deploy waits for a pre_deploy command, so it should not wait for an image.
        var preferred = PreDeployJob.Matches(service.FileSpec) && withImage.Count > 0 ? withImage[0] : (NodeId?)null;
        return PlacementRequest.Create(
            service,
            container,
            GetStrategy(state, service),
            TaskCountOnNode.ListForService(service, tasks, now),
            waiting.ConvertAll(t =>
                holding.Contains((t.Run, t.Slot))
                    ? ToPendingTask(state, service, t, holding[(t.Run, t.Slot)], canSpread)
                    : new PendingTask(t.Id, t.Slot) { Only = t.NodeId, Preferred = preferred }
            )
        ) with
        {
            Neighbours = affinities.ResolveAffinities(service),
            NodesWithImage = withImage,
            RoundRobinCursor = FindCursor(state),
        };
    }

    /// <param name="holding">The tasks that hold resources for the same slot.</param>
    private static PendingTask ToPendingTask(
        Snapshot state,
        Service service,
        ServiceTask task,
        IEnumerable<ServiceTask> holding,
        bool canSpread
    )
    {
        var predecessors = holding.Where(t => t.Id != task.Id && (task.Slot > 0 || t.NodeId == task.NodeId)).ToList();
        return new PendingTask(task.Id, task.Slot)
        {
            Preferred = predecessors.Count > 0 ? predecessors[^1].Move?.To ?? predecessors[^1].NodeId : null,
            Only = task.NodeId,
            MaySpread = canSpread && predecessors.TrueForAll(t => t.Move is null),
            Replaces = predecessors.ConvertAll(t =>
                PlacedTask.From(t, service.Spec, state.FindRevision(t.ServiceId, t.Revision)?.Container)
            ),
        };
    }

    private void PlaceWithDependencies(Service service)
    {
        foreach (var next in _affinities.GetPlacementOrder(service))
            Place(next);
    }

    private void Place(Service service)
    {
        if (!_seen.Add(service.Id))
            return;

        var group = PlacementGroup.Find(_state, service);
        if (group is not null && group.IsFollower(service))
            PlaceWithDependencies(_state.FindService(service.Stack, group.Leader.Name)!);
        PlaceWaiting(service, isInGroup: group is not null);
    }

    private void PlaceWaiting(Service service, bool isInGroup)
    {
        var tasks = _state.GetTasks(service.Id).ToList();
        var waiting = tasks.FindAll(task => task.WantsNode && !IsEarly(task) && !IsWaitingForVolume(service, task));
        foreach (var returned in tasks.Where(HasJustReturned))
            waiting.RemoveAll(task => (task.Run, task.Slot) == (returned.Run, returned.Slot));
        foreach (var alike in GroupByRevision(waiting))
        {
            if (_state.FindRevision(service.Id, alike[0].Revision) is not { } revision)
                continue;

            // If a task finds no node and its message is unchanged, nothing is written, so the transaction may have
            // room for more.
            var isOneByOne =
                isInGroup
                || VolumePlacementRules.HasPerSlotRules(service, revision.Container)
                || HostFolderRules.HasPinPerSlot(_state, service);
            for (var placed = 0; placed < alike.Count && !_tx.IsFull; )
            {
                var fitting = alike.GetRange(placed, isOneByOne ? 1 : Math.Min(_tx.Room, alike.Count - placed));
                PlaceTasks(service, revision.Container, tasks, fitting, isInGroup);
                placed += fitting.Count;
            }
        }
    }

    // Nearly always there is only one revision, and nothing to sort.
    private static IEnumerable<List<ServiceTask>> GroupByRevision(List<ServiceTask> waiting) =>
        waiting.Count == 0 ? []
        : waiting.TrueForAll(t => t.Revision == waiting[0].Revision) ? [waiting]
        : waiting.GroupBy(t => t.Revision).OrderBy(group => group.Key).Select(group => group.ToList());

    private bool IsWaitingForVolume(Service service, ServiceTask task)
    {
        var hasVolumes =
            _state.FindRevision(service.Id, task.Revision) is { } revision
            && service.GetVolumes(revision.Container).Any();
        if (!hasVolumes || VolumeProblem.Find(_state, task) is not { Reason: var reason })
            return false;
        if (!_tx.IsFull)
            MarkUnschedulable(task, reason);
        return true;
    }

    // A round can see that a node is back before it is told so. The next one gives the lost task its slot again.
    private bool HasJustReturned(ServiceTask task) =>
        task is { IsLost: true, HasEnded: false, Desired: <= DesiredTaskState.Running, NodeId: { } node }
        && _state.Find(node) is { State: NodeState.Ready };

    private bool IsEarly(ServiceTask task)
    {
        if (task.NotBefore is not { } timestamp || timestamp <= _now)
            return false;
        _schedule(task.ServiceId, timestamp);
        return true;
    }

    /// <param name="tasks">All tasks of the service.</param>
    /// <param name="waiting">The tasks to place: no more than fit into the transaction.</param>
    private void PlaceTasks(
        Service service,
        ContainerSpec container,
        List<ServiceTask> tasks,
        List<ServiceTask> waiting,
        bool isInGroup
    )
    {
        _placer ??= new TaskPlacer(SchedulerNodeBuilder.Build(_state));
        var request = CreateRequest(_state, service, container, tasks, waiting, _affinities, _now) with
        {
            RoundRobinCursor = _cursor,
        };

        // A service follows one with the same host folder or tmpfs volume, which may have been placed in this round.
        var state = HostPaths.GetMounted(service.Spec).Any() || isInGroup ? _tx.State : _state;
        request = VolumePlacementRules.Apply(request, state, service, container, waiting[0].Slot);
        var tied = GroupPlacementRules.Apply(request, state, service, waiting[0].Slot);
        var withSidecars = isInGroup ? GroupPlacementRules.AddSidecars(tied, state, service) : tied;
        var result = _placer.Place(withSidecars);

        // The node may still hold the sidecars that the new ones replace.
        if (!ReferenceEquals(withSidecars, tied) && result.Decisions is [PlacementDecision.Unschedulable])
            result = _placer.Place(tied);

        var missesGroup = !ReferenceEquals(tied, request) && result.Decisions is [PlacementDecision.Unschedulable];
        if (missesGroup && GroupPlacementRules.MayRunApart(state, service, waiting[0].Slot))
            result = _placer.Place(request);
        for (var i = 0; i < waiting.Count; i++)
            Record(waiting[i], result.Decisions[i]);
        if (result.RoundRobinCursor is not { } cursor || cursor == _cursor)
            return;
        _cursor = cursor;
        _tx.Put(new RoundRobinCursor(cursor));
    }

    private void Record(ServiceTask task, PlacementDecision decision)
    {
        switch (decision)
        {
            case PlacementDecision.Scheduled placed:
                _tx.Put(task with { NodeId = placed.Node, Observed = _assigned });
                break;
            case PlacementDecision.Unschedulable unplaced:
                MarkUnschedulable(task, FormatRejections(unplaced));
                break;
        }
    }

    private void MarkUnschedulable(ServiceTask task, string reason)
    {
        if (reason != task.Observed.Message || !task.Observed.IsUnschedulable)
            _tx.Put(
                task with
                {
                    Observed = new ObservedTaskStatus(TaskState.Pending, _now, reason) { IsUnschedulable = true },
                }
            );
    }

    // A few nodes are listed with their numbers; for many only the summary is shown, and explain lists the rest.
    private static string FormatRejections(PlacementDecision.Unschedulable unplaced) =>
        unplaced.Refusals.Count is > 0 and <= MaxRejectionsShown
            ? FormatRejections(unplaced.Refusals)
            : unplaced.Summary;

    private static string FormatRejections(IEnumerable<PlacementRejection> rejections) =>
        string.Join(
            "; ",
            rejections.GroupBy(r => r.Reason, r => r.Node).Select(group => $"{string.Join(", ", group)}: {group.Key}")
        );
}
