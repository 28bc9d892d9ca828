using Gantry.Model.Ids;
using Gantry.Wire;

namespace Gantry.Worker.Tasks;

/// <summary>Queues status reports of tasks: keeps the newest per task until the manager has stored it.</summary>
internal sealed class TaskStatusOutbox
{
    private readonly Lock _lock = new();
    private readonly Dictionary<TaskId, (ReportedTaskStatus Report, long Sequence)> _newest = [];
    private readonly Dictionary<TaskId, ReportedTaskStatus> _last = [];
    private long _sequence;
    private TaskCompletionSource _waiting = CreateSignal();
    private TaskCompletionSource _urgent = CreateSignal();

    /// <param name="isUrgent">False if the report can be delayed and batched, because it triggers no action.</param>
    public void Put(ReportedTaskStatus report, bool isUrgent)
    {
        lock (_lock)
        {
            _newest[report.Id] = (report, ++_sequence);
            _last[report.Id] = report;
            _waiting.TrySetResult();
            if (isUrgent)
                _urgent.TrySetResult();
        }
    }

    /// <summary>Queues the last report of the task again, also if the manager has stored it.</summary>
    /// <returns>False if there is no report to repeat.</returns>
    public bool TryRepeat(TaskId id)
    {
        lock (_lock)
        {
            if (!_last.TryGetValue(id, out var report))
                return false;
            Put(report, isUrgent: false);
            return true;
        }
    }

    /// <summary>Drops what <see cref="TryRepeat"/> keeps of a task that has left the node.</summary>
    public void Forget(TaskId id)
    {
        lock (_lock)
            _last.Remove(id);
    }

    /// <summary>Completes when there is a report to send.</summary>
    public Task WaitForReportAsync()
    {
        lock (_lock)
            return _waiting.Task;
    }

    /// <summary>Completes when there is an urgent report to send.</summary>
    public Task WaitForUrgentReportAsync()
    {
        lock (_lock)
            return _urgent.Task;
    }

    /// <returns>
    /// All unsent reports, oldest first, and the mark to pass to <see cref="Acknowledge"/> once they are stored.
    /// </returns>
    public (IReadOnlyList<ReportedTaskStatus> Reports, long Mark) TakePending()
    {
        lock (_lock)
        {
            if (_urgent.Task.IsCompleted)
                _urgent = CreateSignal();
            return ([.. _newest.Values.OrderBy(v => v.Sequence).Select(v => v.Report)], _sequence);
        }
    }

    /// <summary>Removes the reports that were stored; newer ones are kept.</summary>
    public void Acknowledge(long mark)
    {
        lock (_lock)
        {
            foreach (var (id, entry) in _newest)
            {
                if (entry.Sequence <= mark)
                    _newest.Remove(id);
            }

            if (_newest.Count == 0 && _waiting.Task.IsCompleted)
                _waiting = CreateSignal();
        }
    }

    private static TaskCompletionSource CreateSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
