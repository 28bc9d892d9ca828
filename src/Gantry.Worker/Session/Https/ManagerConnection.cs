using System.Net;
using System.Net.Http.Headers;
using System.Security.Authentication;
using System.Text;
using System.Text.Json;
using Gantry.Model.Managers;
using Gantry.Wire;
using Gantry.Worker.Tasks;

namespace Gantry.Worker.Session.Https;

/// <summary>
/// One connection to one manager. It is discarded with its session: a hanging connection is replaced, not waited for.
/// </summary>
internal sealed class ManagerConnection : IDisposable
{
    /// <summary>
    /// A report is answered once it is stored. Reconnecting would add to the work of a slow store, and heartbeats notice
    /// a dead connection sooner.
    /// </summary>
    private static readonly TimeSpan ReportTimeout = TimeSpan.FromMinutes(2);

    private static readonly MediaTypeHeaderValue Json = new("application/json");

    private readonly HttpClient _client;
    private readonly TimeProvider _time;

    public ManagerConnection(Uri manager, HttpMessageHandler handler, TimeProvider time)
    {
        Manager = manager;
        _time = time;
        Contact = new ManagerContactTracker(time);
        _client = new HttpClient(handler) { BaseAddress = manager, Timeout = Timeout.InfiniteTimeSpan };
    }

    public Uri Manager { get; }

    /// <summary>When data last arrived on this connection. Readers of endless streams must update it.</summary>
    public ManagerContactTracker Contact { get; }

    private TimeSpan ResponseTimeout => Contact.ResponseTimeout;

    public async Task<TAnswer> CallAsync<TAsked, TAnswer>(
        HttpMethod method,
        string path,
        TAsked request,
        CancellationToken ct
    )
    {
        using var response = await SendAsync(method, path, JsonWithoutDefaults.WriteBytes(request), ct);
        return await ReadAsync<TAnswer>(response, ct);
    }

    public async Task PostAsync<T>(string path, T reported, CancellationToken ct)
    {
        using var response = await SendAsync(
            HttpMethod.Post,
            path,
            JsonWithoutDefaults.WriteBytes(reported),
            ct,
            ReportTimeout
        );
    }

    /// <summary>Reads a public resource of the manager: its text, and the value of one response header.</summary>
    public async Task<(string Text, string? Said)> ShowAsync(string path, string header, int max, CancellationToken ct)
    {
        using var response = await SendAsync(HttpMethod.Get, path, body: null, ct);
        await using var text = await response.Content.ReadAsStreamAsync(ct);
        var bytes = new byte[max];
        var length = await text.ReadAtLeastAsync(bytes, bytes.Length, throwOnEndOfStream: false, ct);
        return (Encoding.ASCII.GetString(bytes, 0, length), GetHeader(response, header));
    }

    /// <returns>Null if the manager does not have the object.</returns>
    public async Task<TAnswer?> FindAsync<TAnswer>(string path, CancellationToken ct, string? stack = null)
        where TAnswer : class
    {
        var request = CreateRequest(HttpMethod.Get, path);
        if (stack is not null)
            request.Headers.Add(ManagerLinkProtocol.StackHeader, stack);
        using var response = await EnsureSuccessAsync(
            _client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, ct),
            ResponseTimeout,
            ct
        );
        return response.StatusCode == HttpStatusCode.NoContent ? null : await ReadAsync<TAnswer>(response, ct);
    }

    /// <summary>Opens an endless response.</summary>
    public async Task<Stream> ListenAsync(string path, CancellationToken ct)
    {
        var response = await SendAsync(HttpMethod.Get, path, body: null, ct);
        return await response.Content.ReadAsStreamAsync(ct);
    }

    /// <summary>Opens a bidirectional stream: the request body stays open while the response is read.</summary>
    /// <param name="closesConnection">Whether disposing the stream also disposes this connection.</param>
    public async Task<Stream> OpenAsync(string path, CancellationToken ct, bool closesConnection = false)
    {
        var body = new PushStreamContent();
        var request = CreateRequest(HttpMethod.Post, path);
        request.Content = body;
        var response = await EnsureSuccessAsync(
            _client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, ct),
            ResponseTimeout,
            ct
        );
        try
        {
            var opened = await body.Opened.WaitAsync(ResponseTimeout, _time, ct);
            return new HttpDuplexStream(await response.Content.ReadAsStreamAsync(ct), opened, body, response, _time)
            {
                Connection = closesConnection ? this : null,
            };
        }
        catch (Exception ex)
        {
            response.Dispose();
            if (ct.IsCancellationRequested)
                throw;
            throw new WorkerConnectionException($"Connection to {Manager} lost: {ex.Message}", ex);
        }
    }

    /// <summary>Sends the request of another client, and returns the response whatever its status.</summary>
    /// <exception cref="HttpRequestException">The connection failed.</exception>
    public async Task<HttpResponseMessage> RelayAsync(HttpMethod method, string path, Stream body, CancellationToken ct)
    {
        using var request = CreateRequest(method, path);
        request.Content = new StreamContent(body) { Headers = { ContentType = Json } };
        return await _client.SendAsync(request, ct);
    }

    public void Dispose() => _client.Dispose();

    private static string? GetHeader(HttpResponseMessage response, string header) =>
        response.Headers.TryGetValues(header, out var values) ? string.Join(',', values) : null;

    private static HttpRequestMessage CreateRequest(HttpMethod method, string path) =>
        new(method, path) { Version = HttpVersion.Version20, VersionPolicy = HttpVersionPolicy.RequestVersionExact };

    private static async Task<T> ReadAsync<T>(HttpResponseMessage response, CancellationToken ct) =>
        JsonWithoutDefaults.Read<T>(await response.Content.ReadAsByteArrayAsync(ct));

    private async Task<HttpResponseMessage> SendAsync(
        HttpMethod method,
        string path,
        byte[]? body,
        CancellationToken ct,
        TimeSpan? timeout = null
    )
    {
        var request = CreateRequest(method, path);
        if (body is not null)
            request.Content = new ByteArrayContent(body) { Headers = { ContentType = Json } };
        return await EnsureSuccessAsync(
            _client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, ct),
            timeout ?? ResponseTimeout,
            ct
        );
    }

    private async Task<HttpResponseMessage> EnsureSuccessAsync(
        Task<HttpResponseMessage> sent,
        TimeSpan timeout,
        CancellationToken ct
    )
    {
        try
        {
            var response = await sent.WaitAsync(timeout, _time, ct);
            if (response.IsSuccessStatusCode)
                return response;
            using (response)
                throw await ToExceptionAsync(response, ct);
        }
        catch (TimeoutException ex)
        {
            throw new WorkerConnectionException($"{Manager} did not respond within {timeout.TotalSeconds:0.#} s.", ex);
        }
        catch (HttpRequestException ex) when (GetInnermostException(ex) is AuthenticationException)
        {
            throw new WorkerConnectionException(
                $"{Manager} has a certificate from an unknown CA, or one that is not valid at the time of this machine, {_time.GetUtcNow():u}. If the clocks of both machines are right, the cluster's CA was rotated while this machine was offline, the manager has lost its data, or someone is intercepting the connection. If the CA was rotated, join again with a new token (gantry node token create). The machine then joins as the same node. If the manager has lost its data, keep this node as it is, and see docs/recovery.md.",
                ex
            );
        }
        // HttpClient reports its own connect timeout as a cancellation.
        catch (Exception ex)
            when (ex is HttpRequestException or OperationCanceledException { InnerException: TimeoutException })
        {
            throw new WorkerConnectionException($"Cannot reach {Manager}: {GetInnermostException(ex).Message}", ex);
        }
    }

    private async Task<WorkerConnectionException> ToExceptionAsync(HttpResponseMessage response, CancellationToken ct)
    {
        var body = await response.Content.ReadAsByteArrayAsync(ct);
        var isRefused =
            response.StatusCode is HttpStatusCode.Forbidden or HttpStatusCode.Unauthorized or HttpStatusCode.BadRequest;
        return new WorkerConnectionException(
            ReadProblemDetail(body) ?? $"{Manager} returned status {(int)response.StatusCode}."
        )
        {
            IsRefused = isRefused,
            IsRevoked = response.Headers.Contains(ManagerLinkProtocol.RevokedHeader),
            IsClone = response.Headers.Contains(ManagerLinkProtocol.CloneHeader),
            IsNotLeader = response.Headers.Contains(ManagerLinkProtocol.NotLeaderHeader),
        };
    }

    // Reads a problem document (RFC 9457); any other response is reported by its status.
    private static string? ReadProblemDetail(byte[] body)
    {
        try
        {
            using var document = JsonDocument.Parse(body);
            return document.RootElement.TryGetProperty("detail", out var detail) ? detail.GetString() : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static Exception GetInnermostException(Exception failure) =>
        failure.InnerException is { } inner ? GetInnermostException(inner) : failure;
}
