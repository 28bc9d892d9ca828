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
        using var timeoutCts = new CancellationTokenSource(span, time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(ct, timeoutCts.Token);
        try
        {
            return await work(linkedCts.Token);
        }
        catch (OperationCanceledException ex) when (!ct.IsCancellationRequested)
        {
            throw new TimeoutException($"Timed out after {span.TotalSeconds:0} s.", ex);
        }
    }
}
