using Gantry.Worker.Docker.Mapping;

namespace Gantry.Worker.Tasks;

/// <summary>The processes of containers, as the kernel of a node's machine sees them.</summary>
internal interface IHostProcesses
{
    /// <summary>Whether the container's first process still exists. Also false if this worker cannot see it.</summary>
    bool IsRunning(ObservedTaskContainer container);

    /// <inheritdoc cref="ContainerExitWatcher.Watch"/>
    void WatchExit(int pid, Action onEnded);
}
