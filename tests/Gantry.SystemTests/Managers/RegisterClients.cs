using System.Collections.Concurrent;
using System.Globalization;
using System.Net.Http.Json;
using Gantry.Model.Api;
using Gantry.SystemTests.Labs;
using Gantry.Testing;

namespace Gantry.SystemTests.Managers;

/// <summary>Clients on each manager that write and read one node label, and record what they see.</summary>
internal sealed class RegisterClients : IAsyncDisposable
{
    private const string Label = "register";
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _running;
    private long _lastValue;

    public RegisterClients(IEnumerable<ManagerNode> nodes) =>
        _running = Task.WhenAll(
            nodes.SelectMany(node => (Task[])[RunAsync(node, WriteAsync), RunAsync(node, ReadAsync)])
        );

    public ConcurrentQueue<RegisterOperation> History { get; } = [];

    public ConcurrentQueue<string> Failures { get; } = [];

    private static long Now => TimeProvider.System.GetTimestamp();

    /// <summary>Waits until a write that starts after this call is acknowledged.</summary>
    public Task WaitForWriteAsync(ManagerCluster cluster, string occasion)
    {
        var since = Now;
        return cluster.WaitUntilAsync(
            () => History.Any(o => o is { IsWrite: true, End: < long.MaxValue } && o.Start > since),
            $"a write succeeds {occasion}"
        );
    }

    /// <summary>Lets the requests in progress finish, so that the history is complete.</summary>
    public async Task StopAsync()
    {
        await _stopping.CancelAsync();
        await _running;
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _stopping.Dispose();
    }

    private async Task RunAsync(ManagerNode node, Func<HttpClient, Task> send)
    {
        using var http = node.CreateHttpClient();
        while (!_stopping.IsCancellationRequested)
        {
            try
            {
                await send(http);
            }
            catch (Exception ex) when (ex is HttpRequestException or TaskCanceledException)
            {
                Failures.Enqueue($"{TimeProvider.System.GetUtcNow():HH:mm:ss.fff} {node.Name}: {ex.Message}");
            }

            await Task.Delay(Pause, TimeProvider.System, CancellationToken.None);
        }
    }

    private async Task WriteAsync(HttpClient http)
    {
        var write = new RegisterOperation(IsWrite: true, Interlocked.Increment(ref _lastValue), Now, long.MaxValue);
        using var body = JsonContent.Create(
            new NodeUpdateRequest(LabelAdd: new Dictionary<string, string> { [Label] = $"{write.Value}" }),
            ApiJsonContext.Default.NodeUpdateRequest
        );
        await body.LoadIntoBufferAsync();

        // A follower sends only requests with a key to a second leader.
        if (write.Value % 2 == 0)
            body.Headers.Add("Idempotency-Key", $"{write.Start}");
        try
        {
            using var response = await http.PostAsync(new Uri("/v1/nodes/m1/update", UriKind.Relative), body);
            response.EnsureSuccessStatusCode();
            write = write with { End = Now };
        }
        finally
        {
            History.Enqueue(write);
        }
    }

    private async Task ReadAsync(HttpClient http)
    {
        var start = Now;
        using var response = await http.GetAsync(new Uri("/v1/nodes/m1", UriKind.Relative));
        var node = await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync(ApiJsonContext.Default.NodeItem);
        if (!response.Headers.Contains(FailoverProtocol.StaleHeader))
            History.Enqueue(
                new RegisterOperation(
                    IsWrite: false,
                    long.Parse(node!.Labels.GetValueOrDefault(Label, "0"), CultureInfo.InvariantCulture),
                    start,
                    Now
                )
            );
    }
}
