using Gantry.Wire;
using Gantry.Worker.Docker.Mapping;

namespace Gantry.Worker.Tasks;

/// <summary>Finds out when a task first listens on its main port. It opens no connection. Owned by the task's runner.</summary>
internal sealed class RoutePortMonitor(TaskRunnerContext context, TimeProvider time)
{
    private static readonly TimeSpan MinInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxInterval = TimeSpan.FromSeconds(10);

    private long? _closedSince;
    private bool _hasOpened;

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
        var isUnknown = !_hasOpened && task.RoutePort is not null && container.Phase == ContainerPhase.Running;
        _hasOpened |= isUnknown && context.IsListening(container.Pid, task.RoutePort);
        _closedSince = isUnknown && !_hasOpened ? _closedSince ?? time.GetTimestamp() : null;
        return _closedSince is not null;
    }
}
