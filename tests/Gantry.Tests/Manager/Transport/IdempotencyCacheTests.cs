using Gantry.Manager.Operations;
using Gantry.Manager.Transport;
using Gantry.Tests.Testing;
using Microsoft.AspNetCore.Http;

namespace Gantry.Tests.Manager.Transport;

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
    public async Task Within_ten_minutes_the_same_answer_comes_again_and_nothing_is_done()
    {
        var first = await ChangeAsync("k");
        _time.Advance(TenMinutes);

        Assert.Same(first, await ChangeAsync("k"));
        Assert.Equal(1, _changes);
    }

    [Fact]
    public async Task After_ten_minutes_the_key_is_new()
    {
        var first = await ChangeAsync("k");
        _time.Advance(TenMinutes + TimeSpan.FromSeconds(1));

        Assert.NotSame(first, await ChangeAsync("k"));
        Assert.Equal(2, _changes);
    }

    [Fact]
    public async Task After_ten_minutes_the_key_may_stand_for_another_request()
    {
        await ChangeAsync("k", path: "/one");
        _time.Advance(TenMinutes + TimeSpan.FromSeconds(1));

        await ChangeAsync("k", path: "/two");

        Assert.Equal(2, _changes);
    }

    [Fact]
    public async Task Two_at_once_make_one_change_and_get_one_answer()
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
    public async Task When_the_first_of_two_fails_both_hear_it_and_the_key_may_try_again()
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
    public async Task A_second_that_leaves_does_not_take_the_first_with_it()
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
    public async Task When_the_client_of_the_first_disconnects_its_retry_makes_the_change()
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
    public async Task Callers_have_keys_of_their_own()
    {
        await ChangeAsync("k", caller: "ann");
        await ChangeAsync("k", caller: "bob");

        Assert.Equal(2, _changes);
    }

    [Fact]
    public async Task Of_very_many_the_oldest_are_forgotten()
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
    public async Task Of_very_large_answers_the_oldest_are_forgotten()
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
    public async Task An_answer_that_comes_when_its_key_is_forgotten_takes_no_room_from_others()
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
