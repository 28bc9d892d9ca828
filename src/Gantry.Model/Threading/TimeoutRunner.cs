namespace Gantry.Model.Threading;

/// <summary>Runs operations with a timeout.</summary>
public static class TimeoutRunner
{
    /// <exception cref="TimeoutException">The operation timed out and was cancelled.</exception>
    public static async Task<T> RunAsync<T>(
        TimeSpan span,
        TimeProvider time,
        Func<CancellationToken, Task<T>> work,
        CancellationToken ct
    )
    {
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var working = work(linkedCts.Token);

        // Start the timer only if the operation is still running at its first await. A local server has answered by
        // then, and initializing the runtime's timers takes longer than a short command's call.
        await using var timer = working.IsCompleted
            ? null
            : time.CreateTimer(_ => linkedCts.Cancel(), null, span, Timeout.InfiniteTimeSpan);
        try
        {
            return await working;
        }
        catch (OperationCanceledException ex) when (!ct.IsCancellationRequested)
        {
            throw new TimeoutException($"Timed out after {span.TotalSeconds:0} s.", ex);
        }
    }
}
