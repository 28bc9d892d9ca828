using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Docker.Usage;
using Gantry.Worker.Tasks;

namespace Gantry.Nodes.Platform;

/// <summary>Finds the processes of containers in <c>/proc</c>, and has the node's process watch them.</summary>
internal sealed class HostProcesses(ContainerUsageReader reader, INodeProcess process) : IHostProcesses
{
    public bool IsRunning(ObservedTaskContainer container) => reader.IsRunning(container.Pid, container.Id);

    public void WatchExit(int pid, Action onEnded) => process.WatchExit(pid, onEnded);
}
