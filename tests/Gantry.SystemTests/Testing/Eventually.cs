namespace Gantry.SystemTests.Testing;

/// <summary>Polls a condition until a deadline, for state that has no change notification.</summary>
internal static class Eventually
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// Keeps a test from hanging, and promises nothing about speed: on a busy machine, four containers can take 20 s to
    /// start.
    /// </summary>
    public static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);

    /// <summary>A node that is not native code compiles for about ten seconds, and a dozen of them may share one core.</summary>
    public static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(3);

    /// <param name="selector">Returns null until the condition holds.</param>
    /// <param name="claim">Describes the expected and the actual state for the failure message.</param>
    /// <returns>What was found, and after how long.</returns>
    public static async Task<(T Found, TimeSpan After)> FindAsync<T>(
        Func<CancellationToken, Task<T?>> selector,
        TimeSpan timeout,
        Func<Task<string>> claim,
        CancellationToken ct,
        TimeSpan? interval = null
    )
        where T : class
    {
        var time = TimeProvider.System;
        var start = time.GetTimestamp();
        while (true)
        {
            var found = await selector(ct);
            var elapsed = time.GetElapsedTime(start);
            if (found is not null)
                return (found, elapsed);
            if (elapsed > timeout)
                Assert.Fail(
                    $"After {elapsed.TotalSeconds:0.0} s (allowed: {timeout.TotalSeconds:0.0} s) it was still not so: {await claim()}"
                );
            await Task.Delay(interval ?? Interval, time, ct);
        }
    }

    /// <returns>The time until the condition held.</returns>
    public static async Task<TimeSpan> HoldsAsync(
        Func<CancellationToken, Task<bool>> condition,
        TimeSpan timeout,
        Func<Task<string>> claim,
        CancellationToken ct,
        TimeSpan? interval = null
    )
    {
        var (_, after) = await FindAsync<object>(
            async token => await condition(token) ? Interval : null,
            timeout,
            claim,
            ct,
            interval
        );
        return after;
    }
}
