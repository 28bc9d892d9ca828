namespace Gantry.Model.Threading;

/// <summary>
/// Wakes all waiters when something changes. It carries no data, so waiters must read the state again.
/// </summary>
public sealed class ChangeSignal
{
    private TaskCompletionSource _next = CreateSource();

    /// <summary>
    /// Completes at the next change. Read it before looking at the state, so that no change is missed.
    /// </summary>
    public Task Next => Volatile.Read(ref _next).Task;

    public void Raise() => Interlocked.Exchange(ref _next, CreateSource()).TrySetResult();

    private static TaskCompletionSource CreateSource() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
