using System.Text.Json;
using Gantry.Host.Files;
using Gantry.Host.Streams;
using Gantry.Model.Ingress;
using Gantry.Wire;

namespace Gantry.Worker.Ingress;

/// <summary>Talks to the ingress of this node over its socket.</summary>
internal sealed class IngressControlClient(IngressRuntimeFolder folder) : IDisposable
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);

    private readonly HttpClient _http = new(
        new SocketsHttpHandler
        {
            // Do not reuse connections, so that each request reaches the newest process.
            PooledConnectionLifetime = TimeSpan.Zero,
            ConnectCallback = (_, ct) => SocketDialer.ConnectUnixAsync(folder.Control, ct),
        }
    )
    {
        BaseAddress = new Uri("http://ingress/"),
        Timeout = RequestTimeout,
    };

    /// <summary>The requests in a row that a process has accepted, and not answered in time.</summary>
    public int Timeouts { get; private set; }

    /// <returns>Null if no process answers.</returns>
    public Task<IngressStatus?> TryStatusAsync(CancellationToken ct) =>
        TrySendAsync(new HttpRequestMessage(HttpMethod.Get, ""), ct);

    /// <summary>Like <see cref="TryStatusAsync"/>, with <see cref="IngressStatus.Backends"/>.</summary>
    public Task<IngressStatus?> TryReadBackendsAsync(CancellationToken ct) =>
        TrySendAsync(new HttpRequestMessage(HttpMethod.Get, $"?{IngressStatus.BackendsParameter}"), ct);

    /// <returns>Null if no process answers. Otherwise the configuration is in effect.</returns>
    public Task<IngressStatus?> TryApplyAsync(byte[] config, CancellationToken ct) =>
        TrySendAsync(new HttpRequestMessage(HttpMethod.Put, "") { Content = new ByteArrayContent(config) }, ct);

    public void Dispose() => _http.Dispose();

    private async Task<IngressStatus?> TrySendAsync(HttpRequestMessage request, CancellationToken ct)
    {
        using (request)
        {
            try
            {
                using var response = await _http.SendAsync(request, ct);
                Timeouts = 0;
                return response.IsSuccessStatusCode
                    ? JsonWithoutDefaults.Read<IngressStatus>(await response.Content.ReadAsByteArrayAsync(ct))
                    : null;
            }
            catch (Exception ex)
                when (ex is HttpRequestException or JsonException
                    || (ex is OperationCanceledException && !ct.IsCancellationRequested)
                )
            {
                Timeouts = ex is OperationCanceledException ? Timeouts + 1 : 0;
                return null;
            }
        }
    }
}
