using System.Net;
using System.Net.Http.Headers;
using System.Net.Security;
using System.Security.Authentication;
using System.Text.Json;
using Gantry.Model.Wire;

namespace Gantry.Worker.Session.Https;

/// <summary>One connection to one manager. It is discarded with its session: a hanging connection is replaced, not waited for.</summary>
internal sealed class ManagerConnection : IDisposable
{
    /// <summary>Timeout for a small request and its response.</summary>
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan DialTimeout = TimeSpan.FromSeconds(5);
    private static readonly MediaTypeHeaderValue Json = new("application/json");

    private readonly HttpClient _client;
    private readonly TimeProvider _time;

    public ManagerConnection(Uri manager, SslClientAuthenticationOptions tls, TimeProvider time)
    {
        Manager = manager;
        _time = time;
        Contact = new ManagerContactTracker(time);
        var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
            ActivityHeadersPropagator = null,
            ConnectTimeout = DialTimeout,
            SslOptions = tls,
        };
        _client = new HttpClient(handler) { BaseAddress = manager, Timeout = Timeout.InfiniteTimeSpan };
    }

    public Uri Manager { get; }

    /// <summary>When data last arrived on this connection. Readers of endless streams must update it.</summary>
    public ManagerContactTracker Contact { get; }

    public async Task<TAnswer> CallAsync<TAsked, TAnswer>(HttpMethod method, string path, TAsked asked, CancellationToken ct)
    {
        using var answer = await SendAsync(method, path, JsonWithoutDefaults.WriteBytes(asked), ct);
        return await ReadAsync<TAnswer>(answer, ct);
    }

    public async Task PostAsync<T>(string path, T told, TimeSpan? within, CancellationToken ct)
    {
        using var answer = await SendAsync(HttpMethod.Post, path, JsonWithoutDefaults.WriteBytes(told), ct, within);
    }

    /// <summary>Reads a public resource of the manager: its text, and the value of one response header.</summary>
    public async Task<(string Text, string? Said)> ShowAsync(string path, string header, int most, CancellationToken ct)
    {
        using var answer = await SendAsync(HttpMethod.Get, path, body: null, ct);
        await using var text = await answer.Content.ReadAsStreamAsync(ct);
        var bytes = new byte[most];
        var length = await text.ReadAtLeastAsync(bytes, bytes.Length, throwOnEndOfStream: false, ct);
        return (System.Text.Encoding.ASCII.GetString(bytes, 0, length), GetHeader(answer, header));
    }

    /// <returns>Null if the manager does not have it.</returns>
    public async Task<TAnswer?> FindAsync<TAnswer>(string path, CancellationToken ct)
        where TAnswer : class
    {
        using var answer = await SendAsync(HttpMethod.Get, path, body: null, ct);
        return answer.StatusCode == HttpStatusCode.NoContent ? null : await ReadAsync<TAnswer>(answer, ct);
    }

    /// <summary>Opens an endless response.</summary>
    public async Task<Stream> ListenAsync(string path, CancellationToken ct)
    {
        var answer = await SendAsync(HttpMethod.Get, path, body: null, ct);
        return await answer.Content.ReadAsStreamAsync(ct);
    }

    /// <summary>Opens a bidirectional stream: the request body stays open while the response is read.</summary>
    public async Task<Stream> OpenAsync(string path, CancellationToken ct)
    {
        var body = new PushStreamContent();
        var request = CreateRequest(HttpMethod.Post, path);
        request.Content = body;
        var answer = await EnsureSuccessAsync(_client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, ct), ResponseTimeout, ct);
        try
        {
            var opened = await body.Opened.WaitAsync(ResponseTimeout, _time, ct);
            return new HttpDuplexStream(await answer.Content.ReadAsStreamAsync(ct), opened, body, answer, _time);
        }
        catch (Exception cut)
        {
            answer.Dispose();
            if (ct.IsCancellationRequested)
                throw;
            throw new WorkerConnectionException($"Connection to {Manager} lost: {cut.Message}", cut);
        }
    }

    public void Dispose() => _client.Dispose();

    private static string? GetHeader(HttpResponseMessage answer, string header) =>
        answer.Headers.TryGetValues(header, out var values) ? string.Join(',', values) : null;

    private static HttpRequestMessage CreateRequest(HttpMethod method, string path) =>
        new(method, path) { Version = HttpVersion.Version20, VersionPolicy = HttpVersionPolicy.RequestVersionExact };

    private static async Task<T> ReadAsync<T>(HttpResponseMessage answer, CancellationToken ct) =>
        JsonWithoutDefaults.Read<T>(await answer.Content.ReadAsByteArrayAsync(ct));

    private async Task<HttpResponseMessage> SendAsync(HttpMethod method, string path, byte[]? body, CancellationToken ct, TimeSpan? within = null)
    {
        var request = CreateRequest(method, path);
        if (body is not null)
            request.Content = new ByteArrayContent(body) { Headers = { ContentType = Json } };
        return await EnsureSuccessAsync(_client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, ct), within ?? ResponseTimeout, ct);
    }

    private async Task<HttpResponseMessage> EnsureSuccessAsync(Task<HttpResponseMessage> sent, TimeSpan within, CancellationToken ct)
    {
        try
        {
            var answer = await sent.WaitAsync(within, _time, ct);
            if (answer.IsSuccessStatusCode)
                return answer;
            using (answer)
                throw await ToExceptionAsync(answer, ct);
        }
        catch (TimeoutException late)
        {
            throw new WorkerConnectionException($"{Manager} did not respond within {within.TotalSeconds:0.#} s.", late);
        }
        catch (HttpRequestException failed) when (GetInnermostException(failed) is AuthenticationException)
        {
            throw new WorkerConnectionException($"{Manager} has a certificate from an unknown CA: the cluster's CA was rotated while this machine was offline, or someone is intercepting the connection. If the CA was rotated, join again with a new token (gantry node token create). The machine then joins as the same node.", failed);
        }
        catch (HttpRequestException failed)
        {
            throw new WorkerConnectionException($"Cannot reach {Manager}: {GetInnermostException(failed).Message}", failed);
        }
    }

    private async Task<WorkerConnectionException> ToExceptionAsync(HttpResponseMessage answer, CancellationToken ct)
    {
        var body = await answer.Content.ReadAsByteArrayAsync(ct);
        var isRefused = answer.StatusCode is HttpStatusCode.Forbidden or HttpStatusCode.Unauthorized or HttpStatusCode.BadRequest;
        return new WorkerConnectionException(ReadProblemDetail(body) ?? $"{Manager} returned status {(int)answer.StatusCode}.") { IsRefused = isRefused };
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

    private static Exception GetInnermostException(Exception failure) => failure.InnerException is { } inner ? GetInnermostException(inner) : failure;
}
