namespace Gantry.Worker.Tasks;

/// <summary>
/// Runs a step that may take minutes and is cancelled when the task must stop: a pull, <c>pre_start</c>,
/// <c>post_start</c>.
/// </summary>
internal sealed class InterruptibleStep
{
    private volatile CancellationTokenSource? _running;
    private volatile bool _isStopping;

    /// <param name="isStopping">True cancels the step that runs now, and later ones.</param>
    public void SetStopping(bool isStopping)
    {
        _isStopping = isStopping;
        if (isStopping)
            _running?.Cancel();
    }

    /// <exception cref="OperationCanceledException">The task is being stopped.</exception>
    public async Task<T> RunAsync<T>(Func<CancellationToken, Task<T>> step, CancellationToken ct)
    {
        using var running = CancellationTokenSource.CreateLinkedTokenSource(ct);
        _running = running;
        try
        {
            return _isStopping ? throw new OperationCanceledException() : await step(running.Token);
        }
        finally
        {
            _running = null;
        }
    }
}
