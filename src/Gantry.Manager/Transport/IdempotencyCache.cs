namespace Gantry.Manager.Transport;

/// <summary>
/// Remembers responses by Idempotency-Key, so that a client that lost a response can retry without repeating the
/// change. Kept in memory: <see cref="IdempotencyStore"/> covers a restart and a change of the leader.
/// </summary>
internal sealed class IdempotencyCache(TimeProvider time)
{
    public static readonly TimeSpan Retention = TimeSpan.FromMinutes(10);

    // Responses contain a plan, usually a few kilobytes: 10 MB in total at the usual size.
    private const int MaxEntries = 1_000;
    private const int MaxBytes = 32 << 20;

    private readonly Lock _lock = new();
    private readonly Dictionary<(string Caller, string Key), CachedResponse> _retained = [];
    private readonly Queue<(string Caller, string Key)> _order = [];
    private long _bytes;

    public async Task<ApiResponse> ExecuteOnceAsync(MutatingApiRequest request, Func<Task<ApiResponse>> change)
    {
        if (request.IdempotencyKey is not { } key)
            return await change();

        while (true)
        {
            var (cached, isFirst) = Claim((request.Caller.Name, key), request.Fingerprint);
            if (isFirst)
                return await ChangeAsync(request, key, cached, change);
            if (await cached.Answer.Task.WaitAsync(request.Aborted) is { } response)
                return response;
        }
    }

    private async Task<ApiResponse> ChangeAsync(
        MutatingApiRequest request,
        string key,
        CachedResponse cached,
        Func<Task<ApiResponse>> change
    )
    {
        try
        {
            var response = await change();
            Store((request.Caller.Name, key), cached, response);
            cached.Answer.SetResult(response);
            return response;
        }
        catch (Exception ex)
        {
            // Nothing was changed: the key may be used again.
            Forget((request.Caller.Name, key), cached);

            // A client that lost its connection retries while its first request is still being cancelled: the retry
            // must make the change, not fail with the cancellation of a request that nobody waits for.
            if (request.Aborted.IsCancellationRequested)
            {
                cached.Answer.SetResult(null);
                throw;
            }

            cached.Answer.SetException(ex);
            _ = cached.Answer.Task.Exception;
            throw;
        }
    }

    private (CachedResponse Kept, bool IsFirst) Claim((string Caller, string Key) key, string fingerprint)
    {
        lock (_lock)
        {
            DropOld();
            if (_retained.TryGetValue(key, out var known))
            {
                return known.Fingerprint == fingerprint
                    ? (known, false)
                    : throw ApiProblemFactory.CreateKeyReused(key.Key);
            }

            var cached = new CachedResponse(
                fingerprint,
                time.GetUtcNow(),
                new TaskCompletionSource<ApiResponse?>(TaskCreationOptions.RunContinuationsAsynchronously)
            );
            _retained[key] = cached;
            _order.Enqueue(key);
            return (cached, true);
        }
    }

    // A response that arrives after its key was forgotten is not stored.
    private void Store((string Caller, string Key) key, CachedResponse cached, ApiResponse response)
    {
        lock (_lock)
        {
            if (_retained.GetValueOrDefault(key) != cached)
                return;
            cached.Bytes = response.Body.Length;
            _bytes += cached.Bytes;
        }
    }

    private void Forget((string Caller, string Key) key, CachedResponse cached)
    {
        lock (_lock)
        {
            if (_retained.GetValueOrDefault(key) == cached)
                _retained.Remove(key);
        }
    }

    private void DropOld()
    {
        var since = time.GetUtcNow() - Retention;
        while (_order.TryPeek(out var oldest))
        {
            var isGone = !_retained.TryGetValue(oldest, out var cached);
            if (!isGone && cached!.At >= since && _order.Count <= MaxEntries && _bytes <= MaxBytes)
                return;
            _order.Dequeue();
            if (isGone)
                continue;
            _retained.Remove(oldest);
            _bytes -= cached!.Bytes;
        }
    }

    private sealed class CachedResponse(
        string fingerprint,
        DateTimeOffset timestamp,
        TaskCompletionSource<ApiResponse?> response
    )
    {
        public string Fingerprint => fingerprint;

        public DateTimeOffset At => timestamp;

        /// <summary>Null when the client disconnected before anything was changed.</summary>
        public TaskCompletionSource<ApiResponse?> Answer => response;

        /// <summary>The size of the entry; 0 until there is a response.</summary>
        public int Bytes { get; set; }
    }
}
