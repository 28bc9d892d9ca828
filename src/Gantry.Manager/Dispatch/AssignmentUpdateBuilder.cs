using Gantry.Model.Ids;
using Gantry.Orchestration.Queries;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Dispatch;

/// <summary>
/// Tracks what one session was sent, and decides what to send next: tasks at once, DNS names when
/// <see cref="DnsUpdateThrottle"/> allows it.
/// </summary>
/// <param name="isEverywhere">
/// Whether all connected nodes have applied the state of a revision, given by its number. Null means that there are no
/// others.
/// </param>
internal sealed class AssignmentUpdateBuilder(
    NodeId node,
    DnsUpdateThrottle throttle,
    TimeProvider time,
    Func<long, bool>? isEverywhere = null
)
{
    private readonly AppliedRevisionTracker _applied = new();
    private readonly AssignmentCodec _codec = new();

    // The revision at which each task's stop was first sent to the node.
    private readonly Dictionary<TaskId, long> _stopping = [];

    // Written by the session, read when looking for sessions to wake.
    private volatile NodeAssignments? _lastSent;
    private long _version;
    private int _reserved;
    private volatile bool _wantsInventory;
    private volatile SentManagers? _managers;

    /// <summary>Null if the worker has not sent its <c>hello</c> to this manager.</summary>
    public WorkerRegistration? Registration
    {
        get;
        init
        {
            field = value;
            _managers = value?.Managers is { } managers ? new SentManagers(managers, Revision: null) : null;
        }
    }

    /// <summary>Completes when the postponed DNS updates may be sent; null when none are postponed.</summary>
    public Task? NamesDue { get; private set; }

    /// <summary>Whether there is certainly nothing to send now.</summary>
    public bool IsUpToDate(ClusterWideAssignments shared) =>
        _lastSent is { } lastSent
        && shared.State.Find(node) is not null
        && _wantsInventory == shared.State.Settings.IsRestoring
        && lastSent.IsUpToDate(shared, node)
        && (NamesDue is { IsCompleted: false } || lastSent.HasSameDnsNames(shared, node))
        && !(IsAnnouncing && lastSent.Tasks.Values.Any(t => t.IsAnnounced && IsEverywhere(t.Id)));

    /// <summary>Whether the node is waiting for other nodes to stop routing to one of its tasks.</summary>
    public bool IsAnnouncing { get; private set; }

    /// <summary>Records that the node has applied all messages up to a version.</summary>
    /// <returns>False if the version was already acknowledged.</returns>
    public bool Acknowledge(long version) => _applied.Acknowledge(version);

    /// <summary>Whether the node has applied the state of a revision, given by its number.</summary>
    public bool HasApplied(ClusterWideAssignments shared, long revision) =>
        _applied.HasApplied(revision)
        || (
            _lastSent is { } lastSent
            && NamesDue is null
            && lastSent.IsUpToDate(shared, node)
            && lastSent.HasSameDnsNames(shared, node)
            && _applied.IsUpToDate
        );

    /// <summary>Whether the node has stored the address of this manager.</summary>
    public bool KnowsManager(string address) =>
        _managers is { } sent
        && sent.Managers.Addresses.Contains(address)
        && (sent.Revision is not { } revision || _applied.HasApplied(revision));

    /// <summary>Like <see cref="BuildNext"/>, but holds back all assignments until a restore is confirmed.</summary>
    /// <exception cref="WorkerConnectionException">The node was removed, or needs a new session to learn the managers.</exception>
    public ManagerToWorkerMessage? BuildNextMessage(ClusterWideAssignments shared, CancellationToken ct)
    {
        var settings = shared.State.Settings;
        if (_wantsInventory != settings.IsRestoring)
            return new ManagerToWorkerMessage(WantsInventory: _wantsInventory = settings.IsRestoring);

        var isHeldBack = settings.Restore is { ConfirmedAt: null };

        var hasOtherManagers = _managers?.Managers.IsSameAs(shared.GetManagers(node)) == false;
        if (hasOtherManagers && isHeldBack)
            throw new WorkerConnectionException("The managers of the cluster have changed.");
        if (isHeldBack || BuildNext(shared, ct) is not { } next)
            return null;

        next = next with { Revision = shared.State.Revision.Number };
        if (hasOtherManagers)
            _managers = new SentManagers(shared.GetManagers(node), next.Revision);
        return new ManagerToWorkerMessage(_codec.Encode(next));
    }

    /// <returns>
    /// All assignments on the first call, then only the changes. Null if nothing changed for this node.
    /// </returns>
    /// <exception cref="WorkerConnectionException">The node was removed.</exception>
    public Assignments? BuildNext(ClusterWideAssignments shared, CancellationToken ct)
    {
        if (shared.State.Find(node) is null)
            throw new WorkerConnectionException($"Node {node} was removed from the cluster.") { IsRefused = true };
        if (IsUpToDate(shared))
            return null;

        var lastSent = _lastSent;
        var term = shared.State.Revision.Epoch;
        var current = NodeAssignments.Build(shared, node, lastSent);
        if (!TryAcquireSendSlot(current.CountChangedAddresses(lastSent), ct))
            current = current.WithDnsNames(lastSent);
        current = MarkAnnouncedTasks(current, shared.State);
        var next = lastSent is null
            ? current.ToFullUpdate(term, _version + 1)
            : current.ToIncrementalUpdate(lastSent, term, _version + 1);

        // The order matters: other sessions may check at any time whether this node has applied its assignments.
        if (next is not null)
            _applied.RecordSent(++_version, shared.State.Revision.Number);
        _lastSent = current;
        return next;
    }

    private bool IsEverywhere(TaskId task) => isEverywhere is null || isEverywhere(_stopping.GetValueOrDefault(task));

    // A container gets its stop signal only after all nodes have stopped routing to it. The clients of a last replica
    // cannot wait for a silent node.
    private NodeAssignments MarkAnnouncedTasks(NodeAssignments current, Snapshot state)
    {
        var leaving = current
            .Tasks.Values.Where(t =>
                t.DrainFor is not null
                && state.Find(t.Id) is { } task
                && !ServingTaskSelector.IsLastReplica(state, task)
            )
            .ToList();
        foreach (var removed in _stopping.Keys.Except(leaving.Select(t => t.Id)).ToList())
            _stopping.Remove(removed);
        foreach (var task in leaving)
            _stopping.TryAdd(task.Id, state.Revision.Number);
        var announced = leaving.Where(t => !IsEverywhere(t.Id)).ToList();
        IsAnnouncing = announced.Count > 0;
        if (!IsAnnouncing)
            return current;
        var tasks = new Dictionary<TaskId, AssignedTask>(current.Tasks);
        foreach (var task in announced)
            tasks[task.Id] = task with { IsAnnounced = true };
        return current with { Tasks = tasks };
    }

    // An update may grow beyond its reservation while it waits. The difference delays later updates.
    private bool TryAcquireSendSlot(int replicas, CancellationToken ct)
    {
        if (NamesDue is { IsCompleted: false })
            return false;
        var wait = throttle.ReserveDelay(replicas - _reserved);
        if (NamesDue is null && wait > TimeSpan.Zero)
        {
            NamesDue = Task.Delay(wait, time, ct);
            _reserved = replicas;
            return false;
        }

        NamesDue = null;
        _reserved = 0;
        return true;
    }

    /// <param name="Revision">That of the assignments with them; null if the worker stored them before it asked for any.</param>
    private sealed record SentManagers(AssignedManagers Managers, long? Revision);
}
