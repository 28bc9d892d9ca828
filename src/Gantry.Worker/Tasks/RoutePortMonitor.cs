using Gantry.Model.Tasks;
using Gantry.Wire;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Networking;

namespace Gantry.Worker.Tasks;

/// <summary>Finds out when a task first listens on its main port, and on those of its routes. It opens no connection. Owned by the task's runner.</summary>
internal sealed class RoutePortMonitor(IHostNetwork network, TimeProvider time)
{
    private static readonly TimeSpan MinInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxInterval = TimeSpan.FromSeconds(10);

    /// <summary>Runtimes such as gVisor and Kata have their own network stack, whose sockets the host does not see.</summary>
    private static readonly string?[] HostKernelRuntimes = [null, "runc", "crun", "nvidia"];

    private long? _waitingSince;
    private int? _openedMainPort;
    private int _sidecars;
    private TaskPorts? _ports;

    /// <summary>When to check again: after a tenth of the wait so far. Null if no port was closed.</summary>
    public TimeSpan? Interval =>
        _waitingSince is { } since
            ? TimeSpan.FromTicks(
                Math.Clamp(time.GetElapsedTime(since).Ticks / 10, MinInterval.Ticks, MaxInterval.Ticks)
            )
            : null;

    /// <summary>Checks the ports that the container has not listened on yet, and adds the result to its status.</summary>
    public ObservedTaskStatus Check(ObservedTaskStatus status, AssignedTask task, ObservedTaskContainer container)
    {
        if (container.Phase != ContainerPhase.Running || task.RoutePort is not { } routePort)
        {
            _waitingSince = null;
            return status with { IsPortClosed = false, Ports = null };
        }

        var declared = new TaskPorts { Exposed = container.ExposedPorts };
        var mainPort = declared.Resolve(routePort);
        ForgetOutdated(task, mainPort);
        var wanted = (task.RoutePorts ?? []).Append(routePort).Select(declared.Resolve).OfType<int>().ToHashSet();
        if (!HasListenedOnAll(wanted))
            _ports = Read(task, container, wanted) ?? _ports;
        if (_ports?.IsListening(routePort) == true)
            _openedMainPort ??= mainPort;
        _waitingSince = HasListenedOnAll(wanted) ? null : _waitingSince ?? time.GetTimestamp();
        return status with { IsPortClosed = _openedMainPort is null, Ports = _ports };
    }

    private void ForgetOutdated(AssignedTask task, int? mainPort)
    {
        // The port may have been that of the sidecar which has stopped.
        if (task.NetworkSidecars < _sidecars)
        {
            _ports = null;
            _openedMainPort = null;
        }

        if (HasOtherMainPort(task, mainPort))
            _openedMainPort = null;
        _sidecars = task.NetworkSidecars;
    }

    private bool HasListenedOnAll(HashSet<int> wanted) => _ports is not null && wanted.IsSubsetOf(_ports.Listening);

    private TaskPorts? Read(AssignedTask task, ObservedTaskContainer container, HashSet<int> wanted)
    {
        var found = HostKernelRuntimes.Contains(task.Container.Runtime)
            ? network.ReadPorts(container.Pid, wanted)
            : new TaskPorts { Listening = [.. wanted] };
        if (found is null)
            return null;

        // The ingress reaches a container of the host's network through the loopback address.
        var isOnHost = task.Container.Namespaces?.Network == "host";
        var earlier = _ports?.Listening.Intersect(wanted) ?? [];
        return new TaskPorts
        {
            Listening = [.. found.Listening.Union(earlier).Union(isOnHost ? found.LoopbackOnly : []).Order()],
            LoopbackOnly = isOnHost ? [] : found.LoopbackOnly,
            Exposed = container.ExposedPorts,
        };
    }

    // A port that the service has given up still counts: the task serves it until its replacement listens on the new one.
    private bool HasOtherMainPort(AssignedTask task, int? mainPort) =>
        _openedMainPort is { } opened && opened != mainPort && task.RestartRules?.ServedPorts?.Contains(opened) == true;
}
