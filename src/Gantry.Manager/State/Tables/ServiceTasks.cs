using Gantry.Model.Tasks;

namespace Gantry.Manager.State.Tables;

/// <summary>
/// The tasks of one service in list order: by slot, then age, then id. Stored in sorted chunks: a change copies one
/// chunk and the list of chunks, however large the service is.
/// </summary>
internal sealed class ServiceTasks : TrieLeaf
{
    // Half a kilobyte to copy; a service of 10,000 tasks has about 300 chunks.
    private const int MaxChunkSize = 64;

    // Most services have one or two tasks.
    private const int SpareCapacity = 2;

    private readonly InPlaceEditToken _owner;
    private readonly List<TaskBlock> _chunks;

    private ServiceTasks(ServiceSortKey name, InPlaceEditToken owner, List<TaskBlock> chunks, int waiting)
        : base(name.Id.Value)
    {
        Name = name;
        _owner = owner;
        _chunks = chunks;
        Waiting = waiting;
    }

    public ServiceSortKey Name { get; }

    public bool IsEmpty => _chunks.Count == 0;

    /// <summary>The number of tasks that need a node.</summary>
    public int Waiting { get; private set; }

    public static ServiceTasks CreateEmpty(ServiceSortKey service, InPlaceEditToken edit) => new(service, edit, [], 0);

    public IEnumerable<ServiceTask> GetAll()
    {
        foreach (var chunk in _chunks)
        {
            for (var i = 0; i < chunk.Count; i++)
                yield return chunk.Tasks[i];
        }
    }

    /// <summary>Adds the task, replacing an earlier state of it.</summary>
    public ServiceTasks With(ServiceTask task, InPlaceEditToken edit)
    {
        var list = ToEditable(edit);
        list.Put(task, edit);
        return list;
    }

    public ServiceTasks Without(ServiceTask task, InPlaceEditToken edit)
    {
        var list = ToEditable(edit);
        list.Remove(task, edit);
        return list;
    }

    private static int Compare(ServiceTask x, ServiceTask y)
    {
        if (x.Slot != y.Slot)
            return x.Slot.CompareTo(y.Slot);

        var byAge = x.CreatedAt.CompareTo(y.CreatedAt);
        return byAge != 0 ? byAge : x.Id.CompareTo(y.Id);
    }

    private ServiceTasks ToEditable(InPlaceEditToken edit) =>
        _owner == edit ? this : new ServiceTasks(Name, edit, [.. _chunks], Waiting);

    private void Put(ServiceTask task, InPlaceEditToken edit)
    {
        if (_chunks.Count == 0)
            _chunks.Add(new TaskBlock(edit, new ServiceTask[SpareCapacity], 0));

        var index = FindChunk(task);
        var chunk = GetEditableChunk(index, edit);
        var position = chunk.FindPosition(task);
        if (position >= 0)
        {
            Count(chunk.Tasks[position], -1);
            Count(task, 1);
            chunk.Tasks[position] = task;
            return;
        }

        if (chunk.Count == MaxChunkSize)
        {
            _chunks.Insert(
                index + 1,
                chunk.SplitAt(~position == MaxChunkSize ? MaxChunkSize - 1 : MaxChunkSize / 2, edit)
            );
            Put(task, edit);
            return;
        }

        chunk.Insert(~position, task);
        Count(task, 1);
    }

    private void Remove(ServiceTask task, InPlaceEditToken edit)
    {
        var index = FindChunk(task);
        var chunk = GetEditableChunk(index, edit);
        var position = chunk.FindPosition(task);
        Count(chunk.Tasks[position], -1);
        chunk.RemoveAt(position);
        if (chunk.Count == 0)
            _chunks.RemoveAt(index);
    }

    private void Count(ServiceTask task, int sign) => Waiting += task.WantsNode ? sign : 0;

    /// <summary>The last chunk that starts before the task, or the first chunk.</summary>
    private int FindChunk(ServiceTask task)
    {
        var (low, high) = (0, _chunks.Count - 1);
        while (low < high)
        {
            var middle = (low + high + 1) / 2;
            if (Compare(_chunks[middle].Tasks[0], task) <= 0)
                low = middle;
            else
                high = middle - 1;
        }

        return low;
    }

    private TaskBlock GetEditableChunk(int index, InPlaceEditToken edit)
    {
        var chunk = _chunks[index];
        return chunk.Owner == edit ? chunk : _chunks[index] = chunk.Copy(edit);
    }

    private sealed class TaskBlock(InPlaceEditToken owner, ServiceTask[] tasks, int count)
    {
        private ServiceTask[] _tasks = tasks;

        public InPlaceEditToken Owner => owner;

        public ServiceTask[] Tasks => _tasks;

        public int Count { get; private set; } = count;

        public TaskBlock Copy(InPlaceEditToken edit)
        {
            var copy = new ServiceTask[Math.Min(Count + SpareCapacity, MaxChunkSize)];
            _tasks.AsSpan(0, Count).CopyTo(copy);
            return new TaskBlock(edit, copy, Count);
        }

        /// <returns>The index, or its bitwise complement where the task would be inserted.</returns>
        public int FindPosition(ServiceTask task)
        {
            var (low, high) = (0, Count - 1);
            while (low <= high)
            {
                var middle = (low + high) / 2;
                var order = Compare(_tasks[middle], task);
                if (order == 0)
                    return middle;
                if (order < 0)
                    low = middle + 1;
                else
                    high = middle - 1;
            }

            return ~low;
        }

        public void Insert(int position, ServiceTask task)
        {
            if (Count == _tasks.Length)
                Array.Resize(ref _tasks, Math.Min(Count * 2, MaxChunkSize));
            Array.Copy(_tasks, position, _tasks, position + 1, Count - position);
            _tasks[position] = task;
            Count++;
        }

        public void RemoveAt(int position)
        {
            Count--;
            Array.Copy(_tasks, position + 1, _tasks, position, Count - position);
            Array.Clear(_tasks, Count, 1);
        }

        /// <summary>Keeps the tasks before the position and returns the rest.</summary>
        public TaskBlock SplitAt(int position, InPlaceEditToken edit)
        {
            var rest = new ServiceTask[MaxChunkSize];
            _tasks.AsSpan(position, Count - position).CopyTo(rest);
            Array.Clear(_tasks, position, Count - position);
            var cut = new TaskBlock(edit, rest, Count - position);
            Count = position;
            return cut;
        }
    }
}
