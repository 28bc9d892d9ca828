using System.Collections.Concurrent;

namespace Gantry.SystemTests.Testing;

/// <summary>Polls a published port, with a new connection for each request, and records failures.</summary>
internal sealed class PortCaller : IAsyncDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    private readonly CancellationTokenSource _end = new();
    private readonly ConcurrentQueue<string> _failures = new();
    private readonly HttpClient _http = new(
        new SocketsHttpHandler { PooledConnectionLifetime = TimeSpan.Zero, UseProxy = false }
    )
    {
        Timeout = TimeSpan.FromSeconds(3),
    };

    private readonly Task _calling;
    private int _answers;

    public PortCaller(int port)
    {
        _calling = CallAsync(new Uri($"http://127.0.0.1:{port}/"), _end.Token);
    }

    public IReadOnlyCollection<string> Failures => _failures;

    /// <summary>Waits for the given number of additional responses.</summary>
    public async Task WaitUntilAnsweredAsync(int answers, CancellationToken ct)
    {
        var from = Volatile.Read(ref _answers);
        await Eventually.HoldsAsync(
            _ => Task.FromResult(Volatile.Read(ref _answers) >= from + answers),
            Eventually.WaitTimeout,
            () => Task.FromResult($"{answers} answers; {string.Join("; ", _failures)}"),
            ct
        );
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _calling;
        _end.Dispose();
        _http.Dispose();
    }

    private async Task CallAsync(Uri page, CancellationToken ct)
    {
        using var timer = new PeriodicTimer(Interval, TimeProvider.System);
        try
        {
            while (await timer.WaitForNextTickAsync(ct))
                await RequestAsync(page, ct);
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            // Polling was stopped.
        }
    }

    private async Task RequestAsync(Uri page, CancellationToken ct)
    {
        try
        {
            var text = await _http.GetStringAsync(page, ct);
            if (text.Length > 0)
                Interlocked.Increment(ref _answers);
        }
        catch (Exception ex) when (ex is HttpRequestException or TaskCanceledException && !ct.IsCancellationRequested)
        {
            _failures.Enqueue($"{TimeProvider.System.GetUtcNow():HH:mm:ss.fff} {ex.Message}");
        }
    }
}
