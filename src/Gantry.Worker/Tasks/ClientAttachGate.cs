using Gantry.Model.Tasks;
using Gantry.Wire;
using Gantry.Worker.Docker.Mapping;

namespace Gantry.Worker.Tasks;

/// <summary>
/// Keeps the container of <c>gantry run</c> ready, but not started, until its client is attached or has not come in
/// time.
/// </summary>
internal sealed class ClientAttachGate(TimeProvider time)
{
    /// <summary>Generous, because a client that is late on a busy machine loses the output.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private long? _since;
    private bool _isOpen;

    /// <summary>
    /// Whether the last <see cref="GetDesiredState"/> held the container back: it must be asked again, although nothing
    /// changes.
    /// </summary>
    public bool IsHolding { get; private set; }

    /// <summary>The state that the runner may go to now.</summary>
    public DesiredTaskState GetDesiredState(AssignedTask task, ObservedTaskContainer? container)
    {
        lock (_lock)
        {
            var waits =
                task is { AwaitsClient: true, Desired: DesiredTaskState.Running }
                && container is { Phase: ContainerPhase.Created };
            _isOpen |= waits && time.GetElapsedTime(_since ??= time.GetTimestamp()) >= MaxWait;
            IsHolding = waits && !_isOpen;
            return IsHolding ? DesiredTaskState.Ready : task.Desired;
        }
    }

    /// <summary>Lets the container start, because a client is attached.</summary>
    /// <returns>False if the gate was not waiting: the client may have missed output.</returns>
    public bool TryOpen(Action wake)
    {
        lock (_lock)
        {
            if (_since is null || _isOpen)
                return false;
            _isOpen = true;
        }

        wake();
        return true;
    }
}
