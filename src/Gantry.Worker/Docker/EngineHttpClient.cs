using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Gantry.Host.Streams;

namespace Gantry.Worker.Docker;

/// <summary>
/// Sends HTTP requests to the engine over its unix socket. Every failure is an <see cref="EngineException"/>; a call
/// that its caller cancels throws <see cref="OperationCanceledException"/>.
/// </summary>
internal sealed class EngineHttpClient(EngineAddress engine, TimeProvider time, EngineTimeouts timeouts) : IDisposable
{
    // Calls take milliseconds and the engine has its own locks, so more concurrent calls would only queue inside it.
    private const int MaxConcurrentCalls = 32;

    private readonly HttpMessageInvoker _calls = new(CreateHandler(engine, MaxConcurrentCalls));

    // Logs, events, waits and stops hold a connection as long as they last. In a shared pool they could use up all
    // connections and block every call, including the ping. So they have a pool of their own, without a limit.
    private readonly HttpMessageInvoker _streams = new(CreateHandler(engine, int.MaxValue));

    // A class instead of the struct itself, because several threads read and write it, and it must not tear.
    private NegotiatedVersion? _negotiated;

    public EngineTimeouts Deadlines => timeouts;

    public EngineAddress Engine => engine;

    /// <summary>Negotiates the API version again; later calls use it.</summary>
    public async Task<EngineApiVersion> PingAsync(CancellationToken ct)
    {
        var call = new EngineCallDescription("answer a ping");
        var negotiated = await RunWithTimeoutAsync(
            call,
            timeouts.Ping,
            async linkedToken =>
            {
                using var response = await SendAsync(
                    _calls,
                    call,
                    CreateRequest(HttpMethod.Get, "/_ping", body: null),
                    linkedToken
                );
                var offered = response.Headers.TryGetValues("Api-Version", out var values)
                    ? values.FirstOrDefault()
                    : null;
                if (_negotiated is { } known && known.Offered == offered)
                    return known;
                var newest = SelectVersion(call, offered);
                return new NegotiatedVersion(
                    newest <= EngineApiVersion.Newest ? newest : await VerifyNewestVersionAsync(call, linkedToken),
                    offered
                );
            },
            ct
        );
        _negotiated = negotiated;
        return negotiated.Version;
    }

    public ValueTask<EngineApiVersion> GetApiVersionAsync(CancellationToken ct) =>
        _negotiated is { } known ? ValueTask.FromResult(known.Version) : new ValueTask<EngineApiVersion>(PingAsync(ct));

    /// <summary>Returns the newest version that the engine has, which may be above the negotiated one.</summary>
    public async ValueTask<EngineApiVersion> GetOfferedVersionAsync(CancellationToken ct)
    {
        var negotiated = await GetApiVersionAsync(ct);
        return EngineApiVersion.Parse(_negotiated?.Offered) ?? negotiated;
    }

    /// <summary>Sends a call and ignores the response body.</summary>
    /// <param name="timeout">The timeout, or null for <see cref="EngineTimeouts.Call"/>.</param>
    public async Task SendAsync(
        EngineCallDescription call,
        HttpMethod method,
        EngineApiPath path,
        EngineRequestBody? body,
        CancellationToken ct,
        TimeSpan? timeout = null
    )
    {
        var version = await GetApiVersionAsync(ct);
        await RunWithTimeoutAsync(
            call,
            timeout ?? timeouts.Call,
            async linkedToken =>
            {
                using var response = await SendAsync(
                    _calls,
                    call,
                    CreateRequest(method, $"/v{version}{path}", body),
                    linkedToken
                );
                return response.StatusCode;
            },
            ct
        );
    }

    /// <param name="version">Null for the negotiated one.</param>
    public async Task<T> SendAsync<T>(
        EngineCallDescription call,
        HttpMethod method,
        EngineApiPath path,
        EngineRequestBody? body,
        JsonTypeInfo<T> answer,
        CancellationToken ct,
        EngineApiVersion? version = null
    )
    {
        version ??= await GetApiVersionAsync(ct);
        return await RunWithTimeoutAsync(
            call,
            timeouts.Call,
            async linkedToken =>
            {
                using var response = await SendAsync(
                    _calls,
                    call,
                    CreateRequest(method, $"/v{version}{path}", body),
                    linkedToken
                );
                await using var stream = await response.Content.ReadAsStreamAsync(linkedToken);
                return await JsonSerializer.DeserializeAsync(stream, answer, linkedToken)
                    ?? throw new JsonException("null instead of an object");
            },
            ct
        );
    }

    /// <summary>Opens a long-running call on the connections for streams. The response may be endless.</summary>
    /// <param name="timeout">Timeout for the first byte.</param>
    /// <param name="idleTimeout">Timeout for each later piece; null waits forever.</param>
    public async Task<EngineResponseStream> OpenAsync(
        EngineCallDescription call,
        HttpMethod method,
        EngineApiPath path,
        EngineRequestBody? body,
        TimeSpan timeout,
        TimeSpan? idleTimeout,
        CancellationToken ct
    )
    {
        var version = await GetApiVersionAsync(ct);
        return await RunWithTimeoutAsync(
            call,
            timeout,
            async linkedToken =>
            {
                var response = await SendAsync(
                    _streams,
                    call,
                    CreateRequest(method, $"/v{version}{path}", body),
                    linkedToken
                );
                var stream = await response.Content.ReadAsStreamAsync(linkedToken);
                return new EngineResponseStream(stream, call, engine, idleTimeout, time, owner: response);
            },
            ct
        );
    }

    /// <summary>Reads a stream of JSON values, as sent by events and pulls.</summary>
    public async IAsyncEnumerable<T> ReadValuesAsync<T>(
        EngineResponseStream stream,
        EngineCallDescription call,
        JsonTypeInfo<T> type,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        var values = JsonSerializer.DeserializeAsyncEnumerable(stream, type, topLevelValues: true, ct);
        await using var enumerator = values.GetAsyncEnumerator(ct);
        while (await MoveNextAsync())
        {
            if (enumerator.Current is { } value)
                yield return value;
        }

        async ValueTask<bool> MoveNextAsync()
        {
            try
            {
                return await enumerator.MoveNextAsync();
            }
            catch (JsonException ex)
            {
                throw EngineException.CreateUnreachable(call, engine, $"the stream was interrupted ({ex.Message})", ex);
            }
        }
    }

    /// <summary>Switches the connection to a raw bidirectional stream, as exec does.</summary>
    public async Task<HijackedEngineConnection> HijackAsync(
        EngineCallDescription call,
        EngineApiPath path,
        EngineRequestBody? body,
        CancellationToken ct
    )
    {
        var version = await GetApiVersionAsync(ct);
        return await RunWithTimeoutAsync(
            call,
            timeouts.Call,
            async linkedToken =>
            {
                Socket? socket = null;
                var invoker = new HttpMessageInvoker(CreateHandler(engine, connections: 1, opened => socket = opened));
                try
                {
                    var request = CreateRequest(HttpMethod.Post, $"/v{version}{path}", body);
                    request.Headers.Connection.Add("Upgrade");
                    request.Headers.Upgrade.Add(new ProductHeaderValue("tcp"));
                    var response = await SendAsync(invoker, call, request, linkedToken);
                    if (response.StatusCode != HttpStatusCode.SwitchingProtocols || socket is null)
                        throw EngineException.CreateRefused(
                            response.StatusCode,
                            call,
                            "it did not upgrade the connection"
                        );
                    var stream = await response.Content.ReadAsStreamAsync(linkedToken);
                    return new HijackedEngineConnection(
                        new EngineResponseStream(stream, call, engine, idleTimeout: null, time, owner: invoker),
                        socket
                    );
                }
                catch
                {
                    invoker.Dispose();
                    throw;
                }
            },
            ct
        );
    }

    public void Dispose()
    {
        _calls.Dispose();
        _streams.Dispose();
    }

    /// <summary>Sends every request to the socket, whatever its host name.</summary>
    public static SocketsHttpHandler CreateHandler(
        EngineAddress engine,
        int connections,
        Action<Socket>? onOpened = null
    ) =>
        new()
        {
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
            ActivityHeadersPropagator = null,
            MaxConnectionsPerServer = connections,
            ConnectCallback = async (_, ct) =>
            {
                var stream = (NetworkStream)await SocketDialer.ConnectUnixAsync(engine.SocketPath, ct);
                onOpened?.Invoke(stream.Socket);
                return stream;
            },
        };

    // The host name is never resolved: the connection always goes to the socket.
    private static HttpRequestMessage CreateRequest(HttpMethod method, string path, EngineRequestBody? body)
    {
        var request = new HttpRequestMessage(method, "http://engine" + path) { Content = body?.Content };
        if (body?.RegistryAuth is { } auth)
            request.Headers.Add("X-Registry-Auth", auth);
        return request;
    }

    private static async Task<HttpResponseMessage> SendAsync(
        HttpMessageInvoker invoker,
        EngineCallDescription call,
        HttpRequestMessage request,
        CancellationToken ct
    )
    {
        using var sent = request;
        var response = await invoker.SendAsync(request, ct);
        // 304: starting a running container or stopping a stopped one. Both are what the caller wanted.
        if ((int)response.StatusCode is < 300 or 304)
            return response;

        using var failed = response;
        throw await EngineExceptionMapper.ReadAsync(response, call, ct);
    }

    private static EngineApiVersion SelectVersion(EngineCallDescription call, string? offered)
    {
        if (EngineApiVersion.Parse(offered) is not { } newest)
            throw EngineException.CreateUnsupported(
                call,
                $"the server at this socket is not a Docker Engine (API version '{offered}')"
            );
        if (newest < EngineApiVersion.Oldest)
        {
            throw EngineException.CreateUnsupported(
                call,
                $"it supports API version {newest}, but Gantry needs at least {EngineApiVersion.Oldest} (Docker Engine 20.10). Upgrade Docker"
            );
        }

        return newest;
    }

    // Engines drop old versions: 29 refuses everything below 1.44. A ping does not report the oldest one, so an engine
    // that is newer than Gantry is asked for it.
    private async Task<EngineApiVersion> VerifyNewestVersionAsync(EngineCallDescription call, CancellationToken ct)
    {
        using var response = await SendAsync(_calls, call, CreateRequest(HttpMethod.Get, "/version", body: null), ct);
        await using var stream = await response.Content.ReadAsStreamAsync(ct);
        var engineVersion = await JsonSerializer.DeserializeAsync(stream, DockerJsonContext.Default.EngineVersion, ct);
        if (EngineApiVersion.Parse(engineVersion?.OldestApiVersion) is { } oldest && oldest > EngineApiVersion.Newest)
        {
            throw EngineException.CreateUnsupported(
                call,
                $"it no longer supports API versions below {oldest}, but this version of Gantry supports at most {EngineApiVersion.Newest}. Upgrade Gantry"
            );
        }

        return EngineApiVersion.Newest;
    }

    private async Task<T> RunWithTimeoutAsync<T>(
        EngineCallDescription call,
        TimeSpan timeout,
        Func<CancellationToken, Task<T>> work,
        CancellationToken ct
    )
    {
        using var timer = new CancellationTokenSource(timeout, time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(ct, timer.Token);
        try
        {
            return await work(linkedCts.Token);
        }
        // A cancelled read of a socket may end in an IOException, so check the tokens and not the exception's type.
        catch (Exception ex) when (ct.IsCancellationRequested && ex is not EngineException)
        {
            throw new OperationCanceledException(ex.Message, ex, ct);
        }
        catch (Exception ex) when (timer.IsCancellationRequested && ex is not EngineException)
        {
            throw EngineException.CreateTimeout(call, engine, timeout);
        }
        catch (Exception ex) when (EngineExceptionMapper.Translate(ex, call, engine) is { } fault)
        {
            // The engine may be a different version next time: an upgrade restarts it.
            if (fault.Failure == EngineFailureReason.Unreachable)
                _negotiated = null;
            throw fault;
        }
    }

    /// <param name="Offered">The newest version that the engine supports, from its ping response.</param>
    private sealed record NegotiatedVersion(EngineApiVersion Version, string? Offered);
}

/// <summary>A connection that was switched from HTTP to a process's input and output.</summary>
internal sealed record HijackedEngineConnection(EngineResponseStream Stream, Socket Socket)
{
    /// <summary>Closes only the sending half. HttpClient's stream cannot do that, hence the socket.</summary>
    public void CloseSending()
    {
        try
        {
            Socket.Shutdown(SocketShutdown.Send);
        }
        catch (Exception ex) when (ex is SocketException or ObjectDisposedException)
        {
            // The process has ended and closed the connection: there is no input left to close.
        }
    }
}
