using System.Net;

namespace Gantry.Worker.Dns;

/// <summary>
/// Limits with a token bucket how often each client makes us ask upstream resolvers. Queries over the limit are
/// dropped, so that one container in a loop does not get the node banned there.
/// </summary>
internal sealed class UpstreamQueryRateLimiter(TimeProvider time)
{
    public const int QueriesPerSecond = 1_000;
    public const int Burst = 2_000;

    // A full bucket is the same as none, so it can be removed. Finding them means a walk over all clients, so not at
    // every query.
    private static readonly TimeSpan EvictionInterval = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private readonly Dictionary<IPAddress, Bucket> _buckets = [];
    private long _lastForgotten;

    public int RememberedClients
    {
        get
        {
            lock (_lock)
                return _buckets.Count;
        }
    }

    public bool TryTake(IPAddress client)
    {
        var now = time.GetTimestamp();
        lock (_lock)
        {
            var bucket = _buckets.TryGetValue(client, out var known) ? Refill(known, now) : new Bucket(Burst, now);
            var isAllowed = bucket.Tokens >= 1;
            if (time.GetElapsedTime(_lastForgotten, now) >= EvictionInterval)
                ForgetIdle(now);
            _buckets[client] = isAllowed ? bucket with { Tokens = bucket.Tokens - 1 } : bucket;
            return isAllowed;
        }
    }

    private Bucket Refill(Bucket bucket, long now)
    {
        var gained = time.GetElapsedTime(bucket.At, now).TotalSeconds * QueriesPerSecond;
        return new Bucket(Math.Min(Burst, bucket.Tokens + gained), now);
    }

    private void ForgetIdle(long now)
    {
        _lastForgotten = now;
        foreach (var (client, bucket) in _buckets)
        {
            if (Refill(bucket, now).Tokens >= Burst)
                _buckets.Remove(client);
        }
    }

    private readonly record struct Bucket(double Tokens, long At);
}
