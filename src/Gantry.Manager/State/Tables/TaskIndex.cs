using System.Collections.Immutable;
using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Model.Tasks;

namespace Gantry.Manager.State.Tables;

/// <summary>Tasks by service and by node, with the resources that they hold on each node.</summary>
internal sealed class TaskIndex
{
    public static readonly TaskIndex Empty = new(new InPlaceEditToken(), default, default, []);

    private readonly InPlaceEditToken _owner;
    private IdTrie<ServiceTasks> _services;
    private IdTrie<NodeTasks> _nodes;
    private ImmutableSortedSet<ServiceSortKey> _waiting;

    // Only during an edit: in an immutable set, each change copies the path to the root.
    private ImmutableSortedSet<ServiceSortKey>.Builder? _waitingNow;

    private TaskIndex(
        InPlaceEditToken owner,
        IdTrie<ServiceTasks> services,
        IdTrie<NodeTasks> nodes,
        ImmutableSortedSet<ServiceSortKey> waiting
    )
    {
        _owner = owner;
        _services = services;
        _nodes = nodes;
        _waiting = waiting;
    }

    /// <summary>Services with a task that needs a node, by stack and name.</summary>
    public IEnumerable<ServiceId> Waiting => _waiting.Select(s => s.Id);

    public IEnumerable<ServiceTask> GetByService(ServiceId id) => _services.Find(id.Value)?.GetAll() ?? [];

    public IEnumerable<ServiceTask> GetByNode(NodeId id) => _nodes.Find(id.Value)?.GetAll() ?? [];

    /// <summary>Returns a different object whenever any task of the service has changed.</summary>
    public object? GetChangeToken(ServiceId id) => _services.Find(id.Value);

    /// <summary>Returns a different object whenever any task on the node has changed.</summary>
    public object? GetNodeChangeToken(NodeId id) => _nodes.Find(id.Value);

    public ComputeResources GetReservedResources(NodeId id) => _nodes.Find(id.Value)?.Held ?? ComputeResources.None;

    /// <summary>
    /// <see cref="GetReservedResources"/> and <see cref="CountReservingTasks"/> in one call, for callers that read
    /// thousands of nodes at once.
    /// </summary>
    public (long CpuNanos, long MemoryBytes, long DiskBytes, int Tasks) LoadOn(NodeId id) =>
        _nodes.Find(id.Value)?.Load ?? default;

    public int CountReservingTasks(NodeId id) => _nodes.Find(id.Value)?.Holding ?? 0;

    /// <param name="old">The indexed state; null when the task is new.</param>
    /// <param name="task">The new state, or null if the task was removed.</param>
    public TaskIndex With(ServiceTask? old, ServiceTask? task, InPlaceEditToken edit)
    {
        var index = _owner == edit ? this : new TaskIndex(edit, _services, _nodes, _waiting);
        index.ChangeService(old, task, edit);
        index.ChangeNode(old, task, edit);
        return index;
    }

    /// <summary>Ends the edit: later changes are written to a new index.</summary>
    public void Freeze()
    {
        if (_waitingNow is null)
            return;
        _waiting = _waitingNow.ToImmutable();
        _waitingNow = null;
    }

    private void ChangeWaiting(ServiceSortKey service, bool isWaiting)
    {
        _waitingNow ??= _waiting.ToBuilder();
        if (isWaiting)
            _waitingNow.Add(service);
        else
            _waitingNow.Remove(service);
    }

    private void ChangeService(ServiceTask? old, ServiceTask? task, InPlaceEditToken edit)
    {
        var staysInPlace =
            task is not null
            && old?.ServiceId == task.ServiceId
            && old.Slot == task.Slot
            && old.CreatedAt == task.CreatedAt;
        if (old is not null && !staysInPlace)
            UpdateServiceIndex(old, isThere: false, edit);
        if (task is not null)
            UpdateServiceIndex(task, isThere: true, edit);
    }

    private void UpdateServiceIndex(ServiceTask task, bool isThere, InPlaceEditToken edit)
    {
        var known = _services.Find(task.ServiceId.Value);
        var hadWaiting = known is { Waiting: > 0 };
        var tasks = known ?? ServiceTasks.CreateEmpty(ServiceSortKey.FromTask(task), edit);
        tasks = isThere ? tasks.With(task, edit) : tasks.Without(task, edit);

        // A list created by this edit is changed in place, and is already in the index.
        if (tasks.IsEmpty || !ReferenceEquals(tasks, known))
            Set(tasks, edit);
        if (tasks.Waiting > 0 != hadWaiting)
            ChangeWaiting(tasks.Name, isWaiting: !hadWaiting);
    }

    private void ChangeNode(ServiceTask? old, ServiceTask? task, InPlaceEditToken edit)
    {
        var (from, to) = (old?.NodeId, task?.NodeId);
        if (old is not null && from is { } left && from != to)
            Set(GetNodeTasks(left.Value, edit).Without(old, edit), edit);
        if (task is null || to is not { } on)
            return;

        var known = _nodes.Find(on.Value);
        var held = known ?? NodeTasks.CreateEmpty(on.Value, edit);
        var tasks = old is not null && from == to ? held.Replace(old, task, edit) : held.With(task, edit);
        if (!ReferenceEquals(tasks, known))
            Set(tasks, edit);
    }

    private NodeTasks GetNodeTasks(RandomId node, InPlaceEditToken edit) =>
        _nodes.Find(node) ?? NodeTasks.CreateEmpty(node, edit);

    private void Set(ServiceTasks tasks, InPlaceEditToken edit) =>
        _services = tasks.IsEmpty ? _services.Without(tasks.Id, edit) : _services.With(tasks, edit);

    private void Set(NodeTasks tasks, InPlaceEditToken edit) =>
        _nodes = tasks.IsEmpty ? _nodes.Without(tasks.Id, edit) : _nodes.With(tasks, edit);
}
