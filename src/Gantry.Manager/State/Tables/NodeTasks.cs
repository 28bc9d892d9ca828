using System.Diagnostics;
using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Model.Tasks;

namespace Gantry.Manager.State.Tables;

/// <summary>
/// The tasks on one node, and the resources that they hold. A node has a few hundred tasks at most, so they are stored
/// in an unsorted array: a change finds the task's previous state by reference, and readers sort. Adding a task copies
/// nothing: it is appended, where earlier versions do not look.
/// </summary>
internal sealed class NodeTasks : TrieLeaf
{
    private const int SpareCapacity = 8;

    private readonly InPlaceEditToken _owner;
    private SharedArray _array;
    private int _count;
    private long _cpuNanos;
    private long _memoryBytes;
    private long _diskBytes;
    private long _pids;

    private NodeTasks(RandomId id, InPlaceEditToken owner, SharedArray array)
        : base(id)
    {
        _owner = owner;
        _array = array;
    }

    public bool IsEmpty => _count == 0;

    public int Holding { get; private set; }

    public ComputeResources Held => new(_cpuNanos, _memoryBytes, _pids) { DiskBytes = _diskBytes };

    public (long CpuNanos, long MemoryBytes, long DiskBytes, int Tasks) Load =>
        (_cpuNanos, _memoryBytes, _diskBytes, Holding);

    public static NodeTasks CreateEmpty(RandomId node, InPlaceEditToken edit) =>
        new(node, edit, new SharedArray(edit, SpareCapacity));

    /// <summary>Returns the tasks, ordered by id.</summary>
    public IEnumerable<ServiceTask> GetAll() => _array.Tasks.Take(_count).OrderBy(t => t.Id);

    public NodeTasks With(ServiceTask task, InPlaceEditToken edit)
    {
        var changed = ToEditable(edit);
        if (!changed._array.TryAdd(task, changed._count))
        {
            changed._array = changed._array.Copy(changed._count, SpareCapacity + (changed._count / 4), edit);
            changed._array.TryAdd(task, changed._count);
        }

        changed._count++;
        changed.Count(task, 1);
        return changed;
    }

    public NodeTasks Without(ServiceTask task, InPlaceEditToken edit)
    {
        var changed = ToEditable(edit);
        changed.GetEditableArray(edit).Remove(changed.FindPosition(task), changed._count--);
        changed.Count(task, -1);
        return changed;
    }

    /// <summary>
    /// Replaces a task in one step instead of removing and adding it: most changes do not move a task.
    /// </summary>
    public NodeTasks Replace(ServiceTask old, ServiceTask task, InPlaceEditToken edit)
    {
        var changed = ToEditable(edit);
        changed.GetEditableArray(edit).Tasks[changed.FindPosition(old)] = task;
        changed.Count(old, -1);
        changed.Count(task, 1);
        return changed;
    }

    private NodeTasks ToEditable(InPlaceEditToken edit) =>
        _owner == edit
            ? this
            : new NodeTasks(Id, edit, _array)
            {
                _count = _count,
                _cpuNanos = _cpuNanos,
                _memoryBytes = _memoryBytes,
                _diskBytes = _diskBytes,
                _pids = _pids,
                Holding = Holding,
            };

    private SharedArray GetEditableArray(InPlaceEditToken edit) =>
        _array = _array.Owner == edit ? _array : _array.Copy(_count, SpareCapacity, edit);

    private int FindPosition(ServiceTask task)
    {
        for (var i = 0; i < _count; i++)
        {
            if (ReferenceEquals(_array.Tasks[i], task))
                return i;
        }

        throw new UnreachableException($"Task {task.Id} is missing from the index of its node's tasks.");
    }

    private void Count(ServiceTask task, int sign)
    {
        if (!task.HoldsResources)
            return;

        Holding += sign;
        _cpuNanos += sign * task.Reservation.CpuNanos;
        _memoryBytes += sign * task.Reservation.MemoryBytes;
        _diskBytes += sign * task.Reservation.DiskBytes;
        _pids += sign * task.Reservation.Pids;
    }

    /// <summary>An array shared by several versions; each version knows how many of the tasks belong to it.</summary>
    private sealed class SharedArray(InPlaceEditToken owner, int capacity)
    {
        private int _used;

        /// <summary>The edit that may modify existing entries; every version may append.</summary>
        public InPlaceEditToken Owner => owner;

        public ServiceTask[] Tasks { get; } = new ServiceTask[capacity];

        /// <returns>
        /// False when the list is full, or when another version has already appended here, even in a refused
        /// transaction.
        /// </returns>
        public bool TryAdd(ServiceTask task, int count)
        {
            if (count == Tasks.Length || Interlocked.CompareExchange(ref _used, count + 1, count) != count)
                return false;
            Tasks[count] = task;
            return true;
        }

        public void Remove(int position, int count)
        {
            Tasks[position] = Tasks[count - 1];
            Array.Clear(Tasks, count - 1, 1);
            _used = count - 1;
        }

        public SharedArray Copy(int count, int spare, InPlaceEditToken edit)
        {
            var copy = new SharedArray(edit, count + spare) { _used = count };
            Tasks.AsSpan(0, count).CopyTo(copy.Tasks);
            return copy;
        }
    }
}
