using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Testing;
using Microsoft.AspNetCore.Http;

namespace Gantry.UnitTests.Manager.Transport;

/// <summary>
/// Tests that an idempotency key applies a change only once, for ten minutes, within the cache limits and under
/// concurrency.
/// </summary>
public sealed class IdempotencyCacheTests
{
    private const int MaxKept = 1_000;
    private const int MaxBytes = 32 << 20;

    private static readonly TimeSpan TenMinutes = TimeSpan.FromMinutes(10);

    private readonly ManualTime _time = new();
    private readonly IdempotencyCache _requests;
    private int _changes;

    public IdempotencyCacheTests() => _requests = new IdempotencyCache(_time);

    [Fact]
    public async Task A_repeat_within_ten_minutes_returns_the_cached_response_without_executing()
    {
        var first = await ChangeAsync("k");
        _time.Advance(TenMinutes);

        Assert.Same(first, await ChangeAsync("k"));
        Assert.Equal(1, _changes);
    }

    [Fact]
    public async Task A_key_expires_after_ten_minutes()
    {
        var first = await ChangeAsync("k");
        _time.Advance(TenMinutes + TimeSpan.FromSeconds(1));

        Assert.NotSame(first, await ChangeAsync("k"));
        Assert.Equal(2, _changes);
    }

    [Fact]
    public async Task After_ten_minutes_a_key_can_be_reused_for_another_request()
    {
        await ChangeAsync("k", path: "/one");
        _time.Advance(TenMinutes + TimeSpan.FromSeconds(1));

        await ChangeAsync("k", path: "/two");

        Assert.Equal(2, _changes);
    }

    [Fact]
    public async Task Concurrent_duplicates_execute_once_and_share_the_response()
    {
        var gate = new TaskCompletionSource<ApiResponse>();
        var first = _requests.ExecuteOnceAsync(Request("k"), () => CountAsync(gate.Task));
        var second = _requests.ExecuteOnceAsync(Request("k"), () => CountAsync(gate.Task));
        Assert.False(second.IsCompleted);

        gate.SetResult(new ApiResponse(202, []));

        Assert.Same(await first, await second);
        Assert.Equal(1, _changes);
    }

    [Fact]
    public async Task Concurrent_duplicates_share_a_failure_and_the_key_can_be_retried()
    {
        var gate = new TaskCompletionSource<ApiResponse>();
        var first = _requests.ExecuteOnceAsync(Request("k"), () => CountAsync(gate.Task));
        var second = _requests.ExecuteOnceAsync(Request("k"), () => CountAsync(gate.Task));

        gate.SetException(new InvalidOperationException("full"));

        await Assert.ThrowsAsync<InvalidOperationException>(() => first);
        await Assert.ThrowsAsync<InvalidOperationException>(() => second);
        await ChangeAsync("k");
        Assert.Equal(2, _changes);
    }

    [Fact]
    public async Task Cancelling_a_duplicate_does_not_cancel_the_original_request()
    {
        var gate = new TaskCompletionSource<ApiResponse>();
        using var stopCts = new CancellationTokenSource();
        var first = _requests.ExecuteOnceAsync(Request("k"), () => CountAsync(gate.Task));
        var second = _requests.ExecuteOnceAsync(Request("k", client: stopCts), () => CountAsync(gate.Task));

        await stopCts.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => second);
        gate.SetResult(new ApiResponse(202, []));

        Assert.Equal(202, (await first).Status);
    }

    [Fact]
    public async Task A_retry_makes_the_change_if_the_original_client_disconnects()
    {
        using var stopCts = new CancellationTokenSource();
        var never = new TaskCompletionSource<ApiResponse>();
        var first = _requests.ExecuteOnceAsync(Request("k", client: stopCts), () =>
            CountAsync(never.Task.WaitAsync(stopCts.Token))
        );
        var retry = _requests.ExecuteOnceAsync(Request("k"), () =>
            CountAsync(Task.FromResult(new ApiResponse(202, [])))
        );
        var anotherRetry = _requests.ExecuteOnceAsync(Request("k"), () =>
            CountAsync(Task.FromResult(new ApiResponse(202, [])))
        );

        await stopCts.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
        Assert.Equal(202, (await retry).Status);
        Assert.Same(await retry, await anotherRetry);
        Assert.Equal(2, _changes);
    }

    [Fact]
    public async Task Keys_are_scoped_per_caller()
    {
        await ChangeAsync("k", caller: "ann");
        await ChangeAsync("k", caller: "bob");

        Assert.Equal(2, _changes);
    }

    [Fact]
    public async Task The_oldest_keys_are_evicted_at_the_count_limit()
    {
        for (var i = 0; i <= MaxKept + 1; i++)
            await ChangeAsync($"k{i}");
        var before = _changes;

        await ChangeAsync($"k{MaxKept + 1}");
        Assert.Equal(before, _changes);
        await ChangeAsync("k0");

        Assert.Equal(before + 1, _changes);
    }

    [Fact]
    public async Task The_oldest_responses_are_evicted_at_the_size_limit()
    {
        foreach (var key in (string[])["a", "b", "c"])
            await ChangeAsync(key, bytes: MaxBytes / 2);
        var before = _changes;

        await ChangeAsync("c");
        Assert.Equal(before, _changes);
        await ChangeAsync("a");

        Assert.Equal(before + 1, _changes);
    }

    [Fact]
    public async Task A_response_for_an_evicted_key_uses_no_cache_space()
    {
        var gate = new TaskCompletionSource<ApiResponse>();
        var slow = _requests.ExecuteOnceAsync(Request("slow"), () => CountAsync(gate.Task));
        _time.Advance(TenMinutes + TimeSpan.FromSeconds(1));
        await ChangeAsync("other");
        gate.SetResult(new ApiResponse(200, new byte[MaxBytes + 1]));
        await slow;

        await ChangeAsync("k");
        var before = _changes;
        await ChangeAsync("k");

        Assert.Equal(before, _changes);
    }

    private Task<ApiResponse> ChangeAsync(string key, string path = "/change", string caller = "ann", int bytes = 10) =>
        _requests.ExecuteOnceAsync(Request(key, path, caller), () =>
            CountAsync(Task.FromResult(new ApiResponse(200, new byte[bytes])))
        );

    private Task<ApiResponse> CountAsync(Task<ApiResponse> response)
    {
        _changes++;
        return response;
    }

    private static MutatingApiRequest Request(
        string key,
        string path = "/change",
        string caller = "ann",
        CancellationTokenSource? client = null
    )
    {
        var http = new DefaultHttpContext { RequestAborted = client?.Token ?? CancellationToken.None };
        (http.Request.Method, http.Request.Path, http.Request.Headers["Idempotency-Key"]) = ("POST", path, key);
        http.Features.Set(new Caller(caller, AccessLevel.Write));
        return new MutatingApiRequest(http, ReadOnlyMemory<byte>.Empty);
    }
}
