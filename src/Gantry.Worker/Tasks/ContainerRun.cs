using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Probes;

namespace Gantry.Worker.Tasks;

/// <summary>
/// What a runner knows about one run of its container, from a start to the next. A restart replaces the whole object,
/// so nothing of the previous process carries over.
/// </summary>
internal sealed class ContainerRun(TaskHealthMonitor health, RoutePortMonitor ports, IHostProcesses processes)
{
    private int _watchedPid;
    private volatile int _endedPid;
    private volatile bool _isExitReported;

    public TaskHealthMonitor Health => health;

    public RoutePortMonitor Ports => ports;

    /// <summary>Whether the kernel had the container's first process when it was last checked.</summary>
    public bool HadProcess { get; set; }

    /// <summary>Whether this is a restart whose <c>post_start</c> hook has not run yet.</summary>
    public bool NeedsPostStart { get; set; }

    /// <summary>Whether the task was reported as running since this run began.</summary>
    public bool IsStartReported { get; set; }

    /// <summary>Whether the exit was reported while the task stays running. Thread-safe.</summary>
    public bool IsExitReported
    {
        get => _isExitReported;
        set => _isExitReported = value;
    }

    /// <summary>The last lines of the log, read once when the run fails or becomes unhealthy.</summary>
    public string? LastOutput { get; set; }

    public bool HasProcess(ObservedTaskContainer container) =>
        container.Pid != _endedPid && processes.IsRunning(container);

    /// <summary>Whether the process is gone while the engine, which notices later than the kernel, says it runs.</summary>
    public bool HasEnded(ObservedTaskContainer container) =>
        container is { Phase: ContainerPhase.Running, Pid: > 0 }
        && container.Pid == _watchedPid
        && !HasProcess(container);

    /// <summary>Does nothing if the process is already watched.</summary>
    /// <param name="onEnded">Called on another thread.</param>
    public void WatchProcess(int pid, Action onEnded)
    {
        if (pid == _watchedPid)
            return;
        _watchedPid = pid;
        processes.WatchExit(pid, () =>
        {
            _endedPid = pid;
            onEnded();
        });
    }
}
