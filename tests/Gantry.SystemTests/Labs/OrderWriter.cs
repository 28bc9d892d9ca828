using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Labs;

/// <summary>
/// Places orders through the ingress of one machine until it is stopped, and records those that were acknowledged.
/// </summary>
internal sealed class OrderWriter : IAsyncDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentQueue<int> _acknowledged = [];
    private readonly Uri _orders;
    private readonly HttpClient _http;
    private readonly Task _writing;

    /// <param name="from">The network of the customer.</param>
    /// <param name="authority">PEM of the CA that issued the certificate of the shop.</param>
    public OrderWriter(HostNamespace from, LabMachine to, string authority, string host = "shop.test")
    {
        _orders = new($"https://{host}/orders");
        var handler = SecureClient.Trusting(authority);
        handler.ConnectCallback = (_, ct) => ConnectAsync(from, to, ct);
        _http = new HttpClient(handler) { Timeout = RequestTimeout };
        _writing = WriteAsync(_stop.Token);
    }

    /// <summary>The numbers that the shop gave to the orders.</summary>
    public IReadOnlyCollection<int> Acknowledged => _acknowledged;

    public int Failures { get; private set; }

    /// <summary>Why the last failed order failed, for messages.</summary>
    public string LastFailure { get; private set; } = "";

    /// <summary>Returns when the last order has its response.</summary>
    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await _writing;
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _http.Dispose();
        _stop.Dispose();
    }

    private async Task WriteAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                using var response = await _http.PostAsync(_orders, content: null, CancellationToken.None);
                using var body = JsonDocument.Parse(
                    await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync(CancellationToken.None)
                );
                _acknowledged.Enqueue(body.RootElement.GetProperty("order").GetInt32());
            }
            catch (Exception ex) when (ex is HttpRequestException or TaskCanceledException)
            {
                (LastFailure, Failures) = (
                    $"{TimeProvider.System.GetUtcNow():HH:mm:ss.fff} {ex.Message} {ex.InnerException?.Message}",
                    Failures + 1
                );
            }

            await Task.Delay(Pause, TimeProvider.System, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static async ValueTask<Stream> ConnectAsync(HostNamespace from, LabMachine to, CancellationToken ct)
    {
        var socket = NetworkNamespace.Open($"/run/netns/{from.Name}", SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(IPAddress.Parse(to.Address), 443, ct);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
