using Gantry.Wire;
using Gantry.Worker.Docker.Mapping;

namespace Gantry.Worker.Tasks;

/// <summary>Finds out when a task first listens on its main port. It opens no connection. Owned by the task's runner.</summary>
internal sealed class RoutePortMonitor(TaskRunnerContext context, TimeProvider time)
{
    private static readonly TimeSpan MinInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxInterval = TimeSpan.FromSeconds(10);

    /// <summary>A sidecar moves only after the old task has stopped, so a wait for its port would never end.</summary>
    private static readonly TimeSpan SidecarTimeout = TimeSpan.FromSeconds(30);

    private long? _closedSince;
    private int? _openedPort;
    private bool _hadSidecar;

    /// <summary>When to check again: after a tenth of the wait so far. Null if the port was not closed.</summary>
    public TimeSpan? Interval =>
        _closedSince is { } since
            ? TimeSpan.FromTicks(
                Math.Clamp(time.GetElapsedTime(since).Ticks / 10, MinInterval.Ticks, MaxInterval.Ticks)
            )
            : null;

    /// <returns>Whether the container runs, and has not listened yet.</returns>
    public bool CheckClosed(AssignedTask task, ObservedTaskContainer container)
    {
        if (HasOtherMainPort(task) || (_hadSidecar && !task.HasNetworkSidecar))
            _openedPort = null;
        _hadSidecar = task.HasNetworkSidecar;
        var isUnknown = _openedPort is null && task.RoutePort is not null && container.Phase == ContainerPhase.Running;
        if (isUnknown && (IsLeftToSidecar(task) || context.IsListening(container.Pid, task.RoutePort)))
            _openedPort = task.RoutePort;
        _closedSince = isUnknown && _openedPort is null ? _closedSince ?? time.GetTimestamp() : null;
        return _closedSince is not null;
    }

    private bool IsLeftToSidecar(AssignedTask task) =>
        task.HasNetworkSidecar && _closedSince is { } since && time.GetElapsedTime(since) >= SidecarTimeout;

    // A port that the service has given up still counts: the task serves it until its replacement listens on the new one.
    private bool HasOtherMainPort(AssignedTask task) =>
        _openedPort is { } opened
        && opened != task.RoutePort
        && task.RestartRules?.ServedPorts?.Contains(opened) == true;
}
