namespace Gantry.Worker.Dns;

/// <summary>
/// Tracks containers that are starting on several networks. The engine reports their addresses only after the start;
/// until then they are identified by a single subnet. Programs such as nginx query immediately, and exit if a name on
/// another network does not resolve.
/// </summary>
internal sealed class StartingDnsClients(TimeProvider time)
{
    /// <summary>
    /// The time allowed for a started container's addresses to reach the name table. This usually takes about 10 ms,
    /// but much longer on a busy node.
    /// </summary>
    private static readonly TimeSpan ListingTimeout = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Clients on one network are never listed, and wait this long meanwhile. Resolvers ask again after 2.5 s or more.
    /// </summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(10);

    private int _starting;
    private long _lastEnded;

    public bool IsAnyExpected =>
        Volatile.Read(ref _starting) > 0
        || (Volatile.Read(ref _lastEnded) is not 0 and var ended && time.GetElapsedTime(ended) < ListingTimeout);

    public async Task TrackAsync(Func<Task> start)
    {
        Interlocked.Increment(ref _starting);
        try
        {
            await start();
        }
        finally
        {
            Volatile.Write(ref _lastEnded, time.GetTimestamp());
            Interlocked.Decrement(ref _starting);
        }
    }

    public async Task WaitWhileAsync(Func<bool> isUnknown, CancellationToken ct)
    {
        var since = time.GetTimestamp();
        while (isUnknown() && time.GetElapsedTime(since) < MaxWait)
            await Task.Delay(Interval, time, ct);
    }
}
