namespace Gantry.Manager.Dispatch;

/// <summary>
/// Limits the rate at which all nodes together are sent DNS updates. Below the limit they are sent at once; above it
/// nodes take turns, and each gets the newest names when its turn comes. DNS updates must not delay task assignments.
/// </summary>
internal sealed class DnsUpdateThrottle(TimeProvider time)
{
    private const double BytesPerSecond = 25e6;

    /// <summary>Size of one address in a message.</summary>
    private const int BytesPerReplica = 20;

    /// <summary>Shorter waits are not worth a timer.</summary>
    private static readonly TimeSpan MinDelay = TimeSpan.FromMilliseconds(10);

    private readonly Lock _lock = new();
    private long _freeAt = time.GetTimestamp();

    /// <param name="replicas">How many addresses are to be sent; zero or less takes no time.</param>
    /// <returns>How long to wait before sending; zero: send now.</returns>
    public TimeSpan ReserveDelay(int replicas)
    {
        lock (_lock)
        {
            var now = time.GetTimestamp();
            var turn = _freeAt > now ? _freeAt : now;
            _freeAt = turn + (long)(Math.Max(0, replicas) * BytesPerReplica / BytesPerSecond * time.TimestampFrequency);
            var wait = time.GetElapsedTime(now, turn);
            return replicas <= 0 || wait < MinDelay ? TimeSpan.Zero : wait;
        }
    }
}
