using System.Net;

namespace Gantry.Worker.Dns;

/// <summary>Caches upstream replies for their TTL, and combines identical concurrent queries into one.</summary>
internal sealed class UpstreamReplyCache(UpstreamQueryForwarder upstreams, TimeProvider time)
{
    /// <summary>The maximum cache size in bytes: roughly ten thousand typical replies.</summary>
    public const int MaxBytes = 4 << 20;

    private readonly Lock _lock = new();
    private readonly Dictionary<UpstreamReplyCacheKey, TaskCompletionSource<UpstreamQueryResult>> _inFlight = [];

    // Two generations: entries that are not used while the young one fills are evicted with the old one. This
    // approximates LRU without its bookkeeping.
    private Dictionary<UpstreamReplyCacheKey, CachedReply> _young = [];
    private Dictionary<UpstreamReplyCacheKey, CachedReply> _old = [];
    private int _youngBytes;

    /// <summary>The current size of the cached replies, in bytes.</summary>
    public int Bytes
    {
        get
        {
            lock (_lock)
                return _young.Values.Concat(_old.Values).Sum(r => r.Bytes);
        }
    }

    /// <param name="own">The container's own DNS servers, which may know other names than those of the host.</param>
    /// <returns>A cached reply with an arbitrary ID and the remaining TTLs, or null if there is none.</returns>
    public byte[]? Find(in DnsQuery query, IReadOnlyList<IPEndPoint> own)
    {
        var cacheKey = CreateKey(query, own);
        lock (_lock)
            return Find(cacheKey);
    }

    /// <summary>Remembers a reply, if it may be used again.</summary>
    public void Store(in DnsQuery query, IReadOnlyList<IPEndPoint> own, byte[] reply)
    {
        if (CachedReply.FromPacket(reply, query, time.GetTimestamp()) is not { } cached)
            return;
        var cacheKey = CreateKey(query, own);
        lock (_lock)
            Store(cacheKey, cached);
    }

    /// <summary>Returns a known reply, or asks for one.</summary>
    /// <param name="packet">The packet from which <paramref name="query"/> was parsed.</param>
    /// <returns>Null if no server gave a reply.</returns>
    public async Task<byte[]?> QueryAsync(
        ReadOnlyMemory<byte> packet,
        DnsQuery query,
        IReadOnlyList<IPEndPoint> own,
        CancellationToken ct
    )
    {
        var cacheKey = CreateKey(query, own);
        while (true)
        {
            var outcome = new TaskCompletionSource<UpstreamQueryResult>(
                TaskCreationOptions.RunContinuationsAsynchronously
            );
            TaskCompletionSource<UpstreamQueryResult>? other;
            lock (_lock)
            {
                if (Find(cacheKey) is { } known)
                    return known;
                if (!_inFlight.TryGetValue(cacheKey, out other))
                    _inFlight.Add(cacheKey, outcome);
            }

            if (other is null)
                return await QueryUpstreamAsync(cacheKey, packet, query, own, outcome, ct);

            // If the first client cancels before the reply arrives, a waiting client repeats the query.
            if (await other.Task.WaitAsync(ct) is { IsAbandoned: false } shared)
                return shared.Reply;
        }
    }

    private async Task<byte[]?> QueryUpstreamAsync(
        UpstreamReplyCacheKey cacheKey,
        ReadOnlyMemory<byte> packet,
        DnsQuery query,
        IReadOnlyList<IPEndPoint> own,
        TaskCompletionSource<UpstreamQueryResult> outcome,
        CancellationToken ct
    )
    {
        var result = new UpstreamQueryResult(null, IsAbandoned: true);
        try
        {
            var reply = await upstreams.QueryAsync(packet, query, own, ct);
            result = new UpstreamQueryResult(reply, IsAbandoned: false);
            return reply;
        }
        finally
        {
            if (result.Reply is { } reply)
                Store(query, own, reply);
            lock (_lock)
                _inFlight.Remove(cacheKey);
            outcome.SetResult(result);
        }
    }

    private byte[]? Find(UpstreamReplyCacheKey cacheKey)
    {
        if (_young.TryGetValue(cacheKey, out var reply))
            return reply.CopyWithAge(time.GetElapsedTime(reply.At));
        if (!_old.Remove(cacheKey, out reply) || reply.CopyWithAge(time.GetElapsedTime(reply.At)) is not { } used)
            return null;
        Store(cacheKey, reply);
        return used;
    }

    private void Store(UpstreamReplyCacheKey cacheKey, CachedReply reply)
    {
        if (_youngBytes + reply.Bytes > MaxBytes / 2)
            (_old, _young, _youngBytes) = (_young, [], 0);
        _youngBytes += reply.Bytes - (_young.GetValueOrDefault(cacheKey)?.Bytes ?? 0);
        _young[cacheKey] = reply;
    }

    private UpstreamReplyCacheKey CreateKey(in DnsQuery query, IReadOnlyList<IPEndPoint> own) =>
        new(
            query.Name,
            query.Type,
            DnsReplyWriter.GetUpstreamFlags(query),
            query.HasEdns,
            query.DnssecOk,
            string.Join(' ', upstreams.SelectServers(own))
        );

    /// <param name="IsAbandoned">Whether the client cancelled the query before the reply arrived.</param>
    private sealed record UpstreamQueryResult(byte[]? Reply, bool IsAbandoned);
}

/// <summary>The inputs that determine an upstream reply.</summary>
/// <param name="Flags">The query flags that are forwarded upstream.</param>
/// <param name="Servers">The upstream servers to query, in order.</param>
internal readonly record struct UpstreamReplyCacheKey(
    string Name,
    ushort Type,
    ushort Flags,
    bool HasEdns,
    bool DnssecOk,
    string Servers
);
