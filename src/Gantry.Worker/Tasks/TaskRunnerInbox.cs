using Gantry.Model.Tasks;
using Gantry.Wire;

namespace Gantry.Worker.Tasks;

/// <summary>What other threads tell a runner: its newest assignment, and that it must look again.</summary>
internal sealed class TaskRunnerInbox(AssignedTask task, TimeProvider time)
{
    private readonly WakeSignal _wake = new();
    private readonly InterruptibleStep _longStep = new();
    private volatile AssignedTask _assignment = task;

    /// <summary>May change at any time, so a step reads it again after each wait.</summary>
    public AssignedTask Assignment => _assignment;

    public bool IsStopping => _assignment.Desired >= DesiredTaskState.Shutdown;

    public void Assign(AssignedTask next)
    {
        var previous = _assignment;
        _assignment = next;
        if (next.Desired != previous.Desired)
            _longStep.SetStopping(next.Desired >= DesiredTaskState.Shutdown);
        Wake();
    }

    public void Wake() => _wake.Signal();

    /// <summary>Waits until the runner is woken.</summary>
    /// <param name="limit">Null waits without a limit.</param>
    public Task WaitAsync(TimeSpan? limit, CancellationToken ct) =>
        limit is null ? _wake.ConsumeAsync(ct) : _wake.ConsumeAsync(limit.Value, time, ct);

    /// <inheritdoc cref="InterruptibleStep.RunAsync"/>
    public Task<T> RunUnlessStoppingAsync<T>(Func<CancellationToken, Task<T>> step, CancellationToken ct) =>
        _longStep.RunAsync(step, ct);
}
