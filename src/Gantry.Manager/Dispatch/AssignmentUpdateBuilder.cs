using Gantry.Manager.State;
using Gantry.Model.Ids;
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

    // The revision at which each task's stop was first sent to the node.
    private readonly Dictionary<TaskId, long> _stopping = [];

    // Written by the session, read when looking for sessions to wake.
    private volatile NodeAssignments? _lastSent;
    private long _version;
    private int _reserved;
    private volatile bool _wantsInventory;

    /// <summary>Completes when the postponed DNS updates may be sent; null when none are postponed.</summary>
    public Task? NamesDue { get; private set; }

    /// <summary>Whether there is certainly nothing to send now.</summary>
    public bool IsUpToDate(ClusterWideAssignments shared) =>
        _lastSent is { } lastSent
        && shared.State.Find(node) is not null
        && _wantsInventory == shared.State.Settings.IsRestoring
        && lastSent.IsUpToDate(shared, node)
        && (NamesDue is { IsCompleted: false } || lastSent.HasSameDnsNames(shared))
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
            && lastSent.HasSameDnsNames(shared)
            && _applied.IsUpToDate
        );

    /// <summary>Like <see cref="BuildNext"/>, but holds back all assignments until a restore is confirmed.</summary>
    public ManagerToWorkerMessage? BuildNextMessage(ClusterWideAssignments shared, CancellationToken ct)
    {
        var settings = shared.State.Settings;
        if (_wantsInventory != settings.IsRestoring)
            return new ManagerToWorkerMessage(WantsInventory: _wantsInventory = settings.IsRestoring);
        return settings.Restore is not { ConfirmedAt: null } && BuildNext(shared, ct) is { } next
            ? new ManagerToWorkerMessage(next with { Revision = shared.State.Revision.Number })
            : null;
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

        var (lastSent, term) = (_lastSent, shared.State.Revision.Epoch);
        var current = NodeAssignments.Build(shared, node);
        if (!TryAcquireSendSlot(current.CountChangedAddresses(lastSent), ct))
            current = current.WithDnsNames(lastSent);
        current = MarkAnnouncedTasks(current, shared.State.Revision.Number);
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

    // A container gets its stop signal only after all nodes have stopped routing to it.
    private NodeAssignments MarkAnnouncedTasks(NodeAssignments current, long revision)
    {
        var leaving = current.Tasks.Values.Where(t => t.DrainFor is not null).ToList();
        foreach (var removed in _stopping.Keys.Except(leaving.Select(t => t.Id)).ToList())
            _stopping.Remove(removed);
        foreach (var task in leaving)
            _stopping.TryAdd(task.Id, revision);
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
            (NamesDue, _reserved) = (Task.Delay(wait, time, ct), replicas);
            return false;
        }

        (NamesDue, _reserved) = (null, 0);
        return true;
    }
}

/// <summary>
/// The tables of a snapshot, other than tasks, that assignments are built from. Two frames are equal when none of the
/// tables changed.
/// </summary>
internal sealed record AssignmentInputs(
    object Services,
    object Revisions,
    object Networks,
    object Volumes,
    bool SecretsOnDisk
)
{
    public static AssignmentInputs FromSnapshot(Snapshot state) =>
        new(
            state.Tables.Services,
            state.Tables.ServiceRevisions,
            state.Tables.Networks,
            state.Tables.Volumes,
            state.Settings.SecretsOnDisk
        );
}
