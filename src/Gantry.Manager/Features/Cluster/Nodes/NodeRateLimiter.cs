using System.Collections.Concurrent;
using Gantry.Model.Ids;

namespace Gantry.Manager.Features.Cluster.Nodes;

/// <summary>
/// Limits the request rate per node: a node that floods the manager is throttled, and the others are not affected.
/// </summary>
internal sealed class NodeRateLimiter(TimeProvider time)
{
    /// <summary>
    /// Requests per second. A worker sends one heartbeat a second and reports when something happens, one of each at a
    /// time.
    /// </summary>
    private const double RequestsPerSecond = 50;

    /// <summary>
    /// Maximum burst: a node with hundreds of tasks that all end at once needs a few reports, not hundreds.
    /// </summary>
    private const double MaxBurst = 200;

    public const string Flood = "The node sent too many requests and was throttled.";
    public const string RetryMessage = "Too many requests from this node: wait a second.";

    private readonly ConcurrentDictionary<NodeId, TokenBucket> _buckets = new();

    public bool TryAcquire(NodeId node)
    {
        var now = time.GetTimestamp();
        var bucket = _buckets.GetOrAdd(node, _ => new TokenBucket(MaxBurst, now));
        lock (bucket)
        {
            bucket.Left = Math.Min(
                MaxBurst,
                bucket.Left + (time.GetElapsedTime(bucket.At, now).TotalSeconds * RequestsPerSecond)
            );
            bucket.At = now;
            if (bucket.Left < 1)
                return false;
            bucket.Left--;
            return true;
        }
    }

    private sealed class TokenBucket(double left, long at)
    {
        public double Left { get; set; } = left;

        public long At { get; set; } = at;
    }
}
