using System.Collections.Concurrent;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Tasks;

namespace Gantry.Testing.Machine;

/// <summary>A kernel in which each process runs until the test says otherwise.</summary>
internal sealed class ScriptedHostProcesses : IHostProcesses
{
    /// <summary>The PIDs of processes that no longer exist.</summary>
    public ConcurrentBag<int> Dead { get; } = [];

    /// <summary>What to call when a process has ended, by PID.</summary>
    public ConcurrentDictionary<int, Action> OnEnded { get; } = [];

    public bool IsRunning(ObservedTaskContainer container) => !Dead.Contains(container.Pid);

    public void WatchExit(int pid, Action onEnded) => OnEnded[pid] = onEnded;
}
