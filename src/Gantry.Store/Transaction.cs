using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Store.Tables;

namespace Gantry.Store;

/// <summary>
/// Changes proposed on top of a snapshot, committed as a whole or refused. Not thread-safe, and for one commit only. A
/// Put that changes nothing is not a write, so level-triggered callers may put unchanged objects.
/// </summary>
internal sealed class Transaction
{
    private readonly CommitSizeLimits _limits;
    private readonly Action _countIllegalMove;
    private readonly List<StoredObjectKey> _expectations = [];
    private readonly List<ClusterEvent> _events = [];
    private WriteSet _writes = new();
    private StateTables _tables;
    private Snapshot? _state;
    private long _bytes;
    private bool _isSealed;

    internal Transaction(Snapshot @base, CommitSizeLimits limits, Action countIllegalMove)
    {
        Base = @base;
        _limits = limits;
        _countIllegalMove = countIllegalMove;
        _tables = @base.Tables;
        _state = @base;
    }

    public Snapshot Base { get; }

    /// <summary>The base including all changes so far, with indexes.</summary>
    public Snapshot State => _state ??= new Snapshot(Base.Revision.Next, _tables);

    /// <summary>
    /// The task including changes so far. Unlike <see cref="State"/>, which creates an immutable snapshot, it does not
    /// make the next Put more expensive.
    /// </summary>
    public ServiceTask? Find(TaskId id) => _tables.Tasks.Find(id.Value);

    /// <summary>Like <see cref="Find(TaskId)"/>, for a revision.</summary>
    public ServiceRevision? FindRevision(ServiceId id, int number) => _tables.ServiceRevisions.Find(id.Value, number);

    /// <summary>
    /// The number of operations that count towards the backend's limit: writes, expectations, and one for the events.
    /// </summary>
    public int Operations => _writes.Count + _expectations.Count + (_events.Count > 0 ? 1 : 0);

    /// <summary>
    /// Whether to commit now and continue in another transaction. True at three quarters of the backend's limit, which
    /// leaves room for what a step writes between two checks.
    /// </summary>
    public bool IsFull => Room <= 0 || _bytes >= _limits.Bytes * 3 / 4;

    /// <summary>How many more operations fit before the transaction is full.</summary>
    public int Room => (_limits.Operations * 3 / 4) - Operations;

    /// <summary>
    /// State changes that <see cref="Allows"/> refused. Counted at the commit, because an update may run several times.
    /// </summary>
    public int RefusedMoves { get; private set; }

    public bool IsEmpty => _writes.Count == 0 && _events.Count == 0;

    internal IReadOnlyList<StoreWrite> Writes => _writes.All;

    internal IReadOnlyList<StoredObjectKey> Expectations => _expectations;

    internal IReadOnlyList<ClusterEvent> Events => _events;

    internal long Bytes => _bytes;

    /// <param name="entity">An object of a kind that <see cref="ObjectTypeRegistry"/> declares.</param>
    /// <exception cref="InvalidOperationException">Another object holds something that this one claims.</exception>
    public void Put<T>(T entity)
        where T : class
    {
        var declared = ObjectTypeRegistry.GetDescriptor(entity);
        var key = declared.GetKey(entity);
        if (_tables.Claims.FindOther(key, declared.GetClaims(entity)) is { } taken)
            throw new InvalidOperationException(
                $"Conflict: the {taken.Key} already uses {taken.Claim}, which the {key} needs too."
            );
        Write(key, entity);
    }

    /// <exception cref="InvalidOperationException">
    /// The transition from the task's stored state is not allowed.
    /// </exception>
    public void Put(ServiceTask task)
    {
        var key = StoredObjectKey.FromId(task.Id);
        var current = _tables.Read(key);
        if ((ServiceTask?)(current.Value ?? Base.Read(key).Value) is { } previous)
            CheckMove(previous, task);
        Write(key, current, task);
    }

    /// <summary>Writes an object although it has not changed, so that the backend gets it in the current form.</summary>
    public void Rewrite(StoredObjectKey key)
    {
        ThrowIfSealed();
        var current = _tables.Read(key);
        AddWrite(key, current, current.Value);
    }

    /// <summary>Idempotent: removing a missing object does nothing.</summary>
    public void Remove(StoredObjectKey key) => Write(key, null);

    public void Remove<T>(T entity)
        where T : class => Remove(StoredObjectKey.FromObject(entity));

    public void Remove(ServiceId id) => Remove(StoredObjectKey.FromId(id));

    public void Remove(TaskId id) => Remove(StoredObjectKey.FromId(id));

    public void Remove(NodeId id) => Remove(StoredObjectKey.FromId(id));

    public void Remove(DeploymentId id) => Remove(StoredObjectKey.FromId(id));

    public void Remove(JoinTokenId id) => Remove(StoredObjectKey.FromId(id));

    public void AddEvent(ClusterEvent clusterEvent)
    {
        ThrowIfSealed();
        _events.Add(clusterEvent);
        _state = null;
    }

    /// <summary>
    /// Makes the commit fail if somebody changes or removes the object first: for objects that were read and relied on.
    /// </summary>
    public void ExpectUnchanged(StoredObjectKey key)
    {
        ThrowIfSealed();
        if (!_expectations.Contains(key))
            _expectations.Add(key);
    }

    /// <summary>Makes the commit fail if the object exists.</summary>
    /// <exception cref="StoreConflictException">The object already exists.</exception>
    public void ExpectAbsent(StoredObjectKey key)
    {
        if (Base.Read(key).Value is not null)
            throw new StoreConflictException(key, $"{key} already exists.");
        ExpectUnchanged(key);
    }

    /// <summary>Discards all changes, events and expectations.</summary>
    public void Reset()
    {
        ThrowIfSealed();
        (_writes, _tables, _state, _bytes, RefusedMoves) = (new(), Base.Tables, Base, 0, 0);
        _expectations.Clear();
        _events.Clear();
    }

    /// <exception cref="TransactionTooLargeException">The backend would refuse it.</exception>
    public void ThrowIfTooLarge()
    {
        if (Operations > _limits.Operations || (_writes.Count > 1 && _bytes > _limits.Bytes))
            throw new TransactionTooLargeException(
                $"The change is too large: it has {Operations} operations and {_bytes} bytes, but the limits are {_limits.Operations} operations and {_limits.Bytes} bytes. Split the change. With etcd, you can also raise the limits."
            );
    }

    /// <summary>Prevents further changes: the transaction is being committed.</summary>
    internal void Seal()
    {
        ThrowIfSealed();
        _isSealed = true;
    }

    /// <summary>
    /// Whether the task may change to this state. A refused transition is counted, and must not be put.
    /// </summary>
    public bool Allows(ServiceTask task, TaskState next)
    {
        var isAllowed = TaskTransitions.CanTransition(task.State, next);
        if (!isAllowed)
            RefusedMoves++;
        return isAllowed;
    }

    private void CheckMove(ServiceTask previous, ServiceTask task)
    {
        if (
            TaskTransitions.CanTransition(previous.State, task.State)
            && TaskTransitions.CanTransition(previous.Desired, task.Desired)
        )
            return;

        _countIllegalMove();
        throw new InvalidOperationException(
            $"Invalid state change of task {task.Id} ({task.Name}): from {previous.State}, desired {previous.Desired}, to {task.State}, desired {task.Desired}."
        );
    }

    private void Write(in StoredObjectKey key, object? value) => Write(key, _tables.Read(key), value);

    private void Write(in StoredObjectKey key, VersionedValue<object> current, object? value)
    {
        ThrowIfSealed();
        if (!Equals(current.Value, value))
            AddWrite(key, current, value);
    }

    private void AddWrite(in StoredObjectKey key, VersionedValue<object> current, object? value)
    {
        var bytes =
            value is null || _limits.Bytes is null ? null : ObjectTypeRegistry.GetDescriptor(key.Kind).Write(value);
        var earlier = _writes.Find(key, out var slot);
        _bytes += (bytes?.Length ?? 0) - (earlier?.Bytes?.Length ?? 0);

        // First write of this key: the current value is still the one in the base.
        _writes.Put(
            slot,
            earlier is null
                ? new StoreWrite(key, current.Value, value, current.ModifiedAt, bytes)
                : earlier with
                {
                    Value = value,
                    Bytes = bytes,
                }
        );
        _tables = _tables.With(key, value, Base.Revision.Number + 1);
        _state = null;
    }

    private void ThrowIfSealed()
    {
        if (_isSealed)
            throw new InvalidOperationException("This transaction was already committed. Start a new one.");
    }
}

/// <summary>One object as a commit leaves it.</summary>
/// <param name="Old">The value in the transaction's base; null when there was none.</param>
/// <param name="Value">The new value, or null if the object was removed.</param>
/// <param name="Guard">The revision number that must have last written the object; 0 when it must not exist.</param>
/// <param name="Bytes">The record as JSON; null when removed, or when the backend stores objects directly.</param>
internal sealed record StoreWrite(StoredObjectKey Key, object? Old, object? Value, long Guard, byte[]? Bytes);
