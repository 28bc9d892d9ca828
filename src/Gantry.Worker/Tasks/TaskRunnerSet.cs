using Gantry.Model.Ids;

namespace Gantry.Worker.Tasks;

/// <summary>The runners of all tasks of a node. Only <see cref="NodeTaskReconciler"/> changes it; any thread may read.</summary>
internal sealed class TaskRunnerSet
{
    private volatile IReadOnlyList<TaskRunner> _current = [];

    public IReadOnlyList<TaskRunner> Current => _current;

    public TaskRunner? Find(TaskId id) => _current.FirstOrDefault(runner => runner.Id == id);

    public void Add(TaskRunner runner) => _current = [.. _current, runner];

    public void Replace(IEnumerable<TaskRunner> runners) => _current = [.. runners];

    /// <summary>Wakes the runners that may wait for the start of this task, or share its namespaces.</summary>
    public void WakeFollowers(TaskId task)
    {
        foreach (var runner in _current)
        {
            if (runner.Id != task)
                runner.CheckOtherTasks();
        }
    }
}
