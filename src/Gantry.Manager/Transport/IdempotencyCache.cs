namespace Gantry.Manager.Transport;

/// <summary>
/// Remembers responses by Idempotency-Key, so that a client that lost a response can retry without repeating the
/// change. Kept in memory only: after a server restart a repeated request counts as new, which the store's own rules
/// make harmless.
/// </summary>
internal sealed class IdempotencyCache(TimeProvider time)
{
    public static readonly TimeSpan Retention = TimeSpan.FromMinutes(10);

    // Responses contain a plan, usually a few kilobytes: 10 MB in total at the usual size.
    private const int MaxEntries = 1_000;
    private const int MaxBytes = 32 << 20;

    private readonly Lock _lock = new();
    private readonly Dictionary<(string Caller, string Key), CachedResponse> _kept = [];
    private readonly Queue<(string Caller, string Key)> _order = [];
    private long _bytes;

    public async Task<ApiResponse> ExecuteOnceAsync(MutatingApiRequest request, Func<Task<ApiResponse>> change)
    {
        if (request.IdempotencyKey is not { } key)
            return await change();

        while (true)
        {
            var (kept, isFirst) = Claim((request.Caller.Name, key), request.Fingerprint);
            if (isFirst)
                return await ChangeAsync(request, key, kept, change);
            if (await kept.Answer.Task.WaitAsync(request.Aborted) is { } answer)
                return answer;
        }
    }

    private async Task<ApiResponse> ChangeAsync(MutatingApiRequest request, string key, CachedResponse kept, Func<Task<ApiResponse>> change)
    {
        try
        {
            var answer = await change();
            Store((request.Caller.Name, key), kept, answer);
            kept.Answer.SetResult(answer);
            return answer;
        }
        catch (Exception failure)
        {
            // Nothing was changed: the key may be used again.
            Forget((request.Caller.Name, key), kept);

            // A client that lost its connection retries while its first request is still being cancelled: the retry
            // must make the change, not fail with the cancellation of a request that nobody waits for.
            if (request.Aborted.IsCancellationRequested)
            {
                kept.Answer.SetResult(null);
                throw;
            }

            kept.Answer.SetException(failure);
            _ = kept.Answer.Task.Exception;
            throw;
        }
    }

    private (CachedResponse Kept, bool IsFirst) Claim((string Caller, string Key) key, string fingerprint)
    {
        lock (_lock)
        {
            DropOld();
            if (_kept.TryGetValue(key, out var known))
            {
                return known.Fingerprint == fingerprint
                    ? (known, false)
                    : throw ApiProblemFactory.CreateRefused($"Idempotency-Key '{key.Key}' was already used for a different request within the last ten minutes. Use a new key.");
            }

            var kept = new CachedResponse(fingerprint, time.GetUtcNow(), new TaskCompletionSource<ApiResponse?>(TaskCreationOptions.RunContinuationsAsynchronously));
            _kept[key] = kept;
            _order.Enqueue(key);
            return (kept, true);
        }
    }

    // A response that arrives after its key was forgotten is not stored.
    private void Store((string Caller, string Key) key, CachedResponse kept, ApiResponse answer)
    {
        lock (_lock)
        {
            if (_kept.GetValueOrDefault(key) != kept)
                return;
            kept.Bytes = answer.Body.Length;
            _bytes += kept.Bytes;
        }
    }

    private void Forget((string Caller, string Key) key, CachedResponse kept)
    {
        lock (_lock)
        {
            if (_kept.GetValueOrDefault(key) == kept)
                _kept.Remove(key);
        }
    }

    private void DropOld()
    {
        var since = time.GetUtcNow() - Retention;
        while (_order.TryPeek(out var oldest))
        {
            var isGone = !_kept.TryGetValue(oldest, out var kept);
            if (!isGone && kept!.At >= since && _order.Count <= MaxEntries && _bytes <= MaxBytes)
                return;
            _order.Dequeue();
            if (isGone)
                continue;
            _kept.Remove(oldest);
            _bytes -= kept!.Bytes;
        }
    }

    private sealed class CachedResponse(string fingerprint, DateTimeOffset at, TaskCompletionSource<ApiResponse?> answer)
    {
        public string Fingerprint => fingerprint;

        public DateTimeOffset At => at;

        /// <summary>Null when the client disconnected before anything was changed.</summary>
        public TaskCompletionSource<ApiResponse?> Answer => answer;

        /// <summary>0 until there is a response.</summary>
        public int Bytes { get; set; }
    }
}
