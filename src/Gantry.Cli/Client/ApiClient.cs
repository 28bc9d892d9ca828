using System.Net.ServerSentEvents;
using System.Net.WebSockets;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Gantry.Cli.Output;
using Gantry.Client;
using Gantry.Host.Streams;
using Gantry.Model.Api;
using Gantry.Model.Threading;
using Gantry.Model.Users;

namespace Gantry.Cli.Client;

/// <summary>
/// Client of the control API. Each call uses its own connection, to the first server that responds, and is repeated if
/// a failover interrupts it.
/// </summary>
/// <param name="warn">Prints a warning.</param>
internal sealed class ApiClient(ApiClientConfiguration target, TimeProvider time, Action<string>? warn = null)
{
    /// <summary>The <see cref="CliException.Code"/> of a request that must be signed again.</summary>
    public const string SignatureTooOld = "signature_too_old";

    private const string EventStream = "text/event-stream";

    // Long enough for a server with slow fsync; streams have no timeout.
    public static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(60);

    private readonly ServerAddressList _servers = new(target);
    private long _earliestSignature;
    private bool _hasWarned;

    public ApiClientConfiguration Target => target;

    /// <summary>The server that has answered last; null until one has.</summary>
    public ApiAddress? LastAddress { get; private set; }

    /// <summary>Sends a call and reads the complete response.</summary>
    /// <exception cref="CliException">The server cannot be reached or has returned an error.</exception>
    public Task<T> CallAsync<T>(ApiRequest<T> request, CancellationToken ct) => CallAsync(request, CallTimeout, ct);

    /// <summary>Sends a call that may take longer than a minute.</summary>
    public Task<T> CallAsync<T>(ApiRequest<T> request, TimeSpan timeout, CancellationToken ct) =>
        SendWithTimeoutAsync(request, static (answer, token) => ReadAsync<T>(answer.Body, token), ct, timeout);

    /// <summary>Like <see cref="CallAsync{T}(ApiRequest{T}, CancellationToken)"/>, but returns null for what is not found.</summary>
    public async Task<T?> FindAsync<T>(ApiRequest<T> request, CancellationToken ct)
        where T : class
    {
        try
        {
            return await CallAsync(request, ct);
        }
        catch (CliException ex) when (ex.ExitCode == ExitCode.NotFound)
        {
            return null;
        }
    }

    /// <summary>Reads the complete response as raw bytes: JSON that is only printed need not be parsed.</summary>
    public Task<ReadOnlyMemory<byte>> GetBytesAsync(ApiRequest request, CancellationToken ct) =>
        SendWithTimeoutAsync(request, static (answer, token) => ReadAllAsync(answer.Body, token), ct);

    /// <summary>Yields the whole list, then each change. It reconnects if the connection breaks.</summary>
    /// <exception cref="CliException">The server returned an error, or could not be reached for a minute.</exception>
    public IAsyncEnumerable<ListUpdate<T>> WatchAsync<T>(ApiRequest<ListResponse<T>> list, CancellationToken ct)
        where T : class => new ServerSentEventReader(this, time).ReadAsync<T>(list, ct);

    /// <summary>Sends a call and ignores the response body.</summary>
    public async Task SendAsync(ApiRequest request, CancellationToken ct)
    {
        try
        {
            await SendWithTimeoutAsync(request, static (_, _) => Task.FromResult(true), ct);
        }
        catch (CliException ex) when (ex.Code == FailoverProtocol.AlreadyApplied)
        {
            // Only the response was lost.
        }
    }

    /// <summary>Sends a call and returns the successful response with its body unread.</summary>
    public Task<HttpExchange> OpenAsync(ApiRequest call, CancellationToken ct) =>
        SendWithRetriesAsync(call, static (answer, _) => Task.FromResult(answer), ct);

    /// <summary>Reads server-sent events until the server ends the stream.</summary>
    /// <exception cref="IOException">The connection broke: resume after the last id.</exception>
    public async IAsyncEnumerable<SseItem<string>> ReadEventsAsync(
        ApiRequest request,
        string? afterId,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        List<(string, string)> headers = [("Accept", EventStream)];
        if (afterId is not null)
            headers.Add(("Last-Event-ID", afterId));
        await using var answer = await OpenAsync(request with { Headers = headers }, ct);
        if (!answer.ContentType.StartsWith(EventStream, StringComparison.OrdinalIgnoreCase))
            throw CliException.CreateIncompatibleServerError(
                $"{target} did not return {request.Path} as an event stream."
            );
        await foreach (var item in SseParser.Create(answer.Body).EnumerateAsync(ct))
            yield return item;
    }

    /// <summary>Reads one JSON object per line until the server ends the stream.</summary>
    public async IAsyncEnumerable<T> ReadLinesAsync<T>(
        ApiRequest<T> request,
        Func<ReadOnlySpan<byte>, T> parse,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        await using var answer = await OpenAsync(request, ct);
        await using var lines = answer.Body.ReadLinesAsync(parse, ct).GetAsyncEnumerator(ct);
        while (await TranslateErrorsAsync(request, lines.MoveNextAsync().AsTask()))
        {
            foreach (var item in lines.Current)
                yield return item;
        }
    }

    public async Task<WebSocket> ConnectWebSocketAsync(
        ApiRequest<WebSocket> request,
        string protocol,
        CancellationToken ct
    )
    {
        using var invoker = new HttpMessageInvoker(new WebSocketUpgradeHandler(this, request));
        var socket = new ClientWebSocket { Options = { KeepAliveInterval = TimeSpan.FromSeconds(20) } };
        socket.Options.AddSubProtocol(protocol);
        try
        {
            // The handler chooses the server and the path. A socket that fails to connect disposes itself.
            await socket.ConnectAsync(new Uri("ws://localhost"), invoker, ct);
            return socket;
        }
        catch (WebSocketException ex)
        {
            throw ex.InnerException as CliException
                ?? CliException.CreateIncompatibleServerError(
                    $"{target} did not open {request.Path} as a WebSocket.",
                    ex
                );
        }
    }

    private async Task<T> SendWithTimeoutAsync<T>(
        ApiRequest request,
        Func<HttpExchange, CancellationToken, Task<T>> read,
        CancellationToken ct,
        TimeSpan? timeoutOverride = null
    )
    {
        var timeout = timeoutOverride ?? CallTimeout;
        try
        {
            return await TimeoutRunner.RunAsync(
                timeout,
                time,
                token => SendWithRetriesAsync(request, ReadWholeAsync, token),
                ct
            );
        }
        catch (TimeoutException)
        {
            throw CreateTimeoutError(request, timeout);
        }
        catch (OperationCanceledException ex) when (ct.IsCancellationRequested && !request.OnlyReads)
        {
            throw new CliException(
                ExitCode.Interrupted,
                "Interrupted before the server responded. The change may or may not have been applied.",
                "Run gantry events to see whether the change was applied.",
                ex
            );
        }

        async Task<T> ReadWholeAsync(HttpExchange answer, CancellationToken token)
        {
            await using (answer)
                return await TranslateErrorsAsync(request, read(answer, token));
        }
    }

    private async Task<T> SendWithRetriesAsync<T>(
        ApiRequest call,
        Func<HttpExchange, CancellationToken, Task<T>> read,
        CancellationToken ct
    )
    {
        call = call.MakeRepeatable();

        var retries = new RequestRetryState(call, _servers);
        while (true)
        {
            ApiAddress? address = null;
            var token = target.JobTokens is { } tokens ? await tokens.GetAsync(time, warn, ct) : target.Token;
            try
            {
                var addresses = retries.GetAddresses();
                var connector = new ServerConnector(target with { Addresses = addresses }, time)
                {
                    CanFailOver = addresses.Count > 1 && !call.IsUpgrade,
                };
                (address, var stream) = await connector.OpenAsync(ct);
                return await read(await SendOnceAsync(call, token, address, stream, ct), ct);
            }
            catch (CliException ex)
            {
                await Task.Delay(retries.GetDelayOrThrow(ex, address), time, ct);
            }
        }
    }

    private async Task<HttpExchange> SendOnceAsync(
        ApiRequest call,
        string? token,
        ApiAddress address,
        Stream stream,
        CancellationToken ct
    )
    {
        using var request = CreateRequest(call, token, address);
        HttpExchange? answer = null;
        try
        {
            answer = await TranslateErrorsAsync(call, HttpExchange.SendAsync(stream, request, ct));
            ReadClusterHeaders(answer, address);
            if (answer.Response.IsSuccessStatusCode || answer.Status == 101)
                return answer;
            var problem = await TranslateErrorsAsync(call, ApiProblemTranslator.ReadAsync(answer, address, ct));
            if (!uint.TryParse(answer.FindHeader(RequestSignature.EarliestTimeHeader), out var earliest))
                throw problem;
            _earliestSignature = earliest;
            throw new CliException(problem.ExitCode, problem.Message) { Code = SignatureTooOld };
        }
        catch
        {
            if (answer is not null)
                await answer.DisposeAsync();
            await stream.DisposeAsync();
            throw;
        }
    }

    private void ReadClusterHeaders(HttpExchange answer, ApiAddress address)
    {
        LastAddress = address;
        if (answer.FindHeader(FailoverProtocol.StaleHeader) is not { } seconds)
        {
            _servers.Prefer(address);
            if (answer.FindHeader(FailoverProtocol.ManagersHeader) is { } managers)
                _servers.UpdateManagers(managers);
        }
        else if (answer.Response.IsSuccessStatusCode && !Interlocked.Exchange(ref _hasWarned, true))
        {
            warn?.Invoke(
                $"The manager at {address} has had no leader for {seconds} s, so this output may be out of date. See 'gantry cluster status'."
            );
        }
    }

    private DateTimeOffset GetSignatureTime() =>
        DateTimeOffset.FromUnixTimeSeconds(Math.Max(time.GetUtcNow().ToUnixTimeSeconds(), _earliestSignature));

    private static async Task<ReadOnlyMemory<byte>> ReadAllAsync(Stream body, CancellationToken ct)
    {
        using var bytes = new MemoryStream();
        await body.CopyToAsync(bytes, ct);
        return bytes.ToArray();
    }

    private static async Task<T> ReadAsync<T>(Stream body, CancellationToken ct)
    {
        try
        {
            return await JsonSerializer.DeserializeAsync(body, ApiJsonContext.Get<T>(), ct)
                ?? throw CliException.CreateIncompatibleServerError(
                    "The server sent an empty response where a body was expected."
                );
        }
        catch (JsonException ex)
        {
            throw CliException.CreateIncompatibleServerError($"Cannot read the server's response: {ex.Message}", ex);
        }
    }

    private string BuildAuthorization(string token, ApiRequest request) =>
        EncodedCredential.TryParse(token, out var key) && key.Kind == CredentialKind.AccessKey
            ? $"{RequestSignature.Sign(key, request.Method.Method, request.Path, request.Body ?? [], GetSignatureTime())}"
            : $"Bearer {token}";

    private HttpRequestMessage CreateRequest(ApiRequest call, string? token, ApiAddress address)
    {
        var request = HttpExchange.CreateRequest(
            call,
            address is ApiAddress.Https https ? https.Authority : "localhost"
        );
        request.Headers.TryAddWithoutValidation("User-Agent", $"gantry/{ProductVersion.Text}");
        if (token is not null && (address is ApiAddress.Https || target.IsTokenFromEnvironment))
            request.Headers.TryAddWithoutValidation("Authorization", BuildAuthorization(token, call));

        return request;
    }

    private CliException CreateTimeoutError(ApiRequest request, TimeSpan timeout) =>
        new(ExitCode.Unreachable, $"{target} did not respond within {timeout.TotalSeconds:0} s.", GetHint(request));

    public static string GetHint(ApiRequest request) =>
        request.OnlyReads
            ? "Check the connection with gantry doctor, then retry."
            : "The change may or may not have been applied, so check before you retry. Run gantry doctor to check the connection to the server.";

    private async Task<T> TranslateErrorsAsync<T>(ApiRequest request, Task<T> reading)
    {
        try
        {
            return await reading;
        }
        catch (IOException ex)
        {
            throw new CliException(
                ExitCode.Unreachable,
                $"Connection to {target} lost: {ex.Message.TrimEnd('.')}.",
                GetHint(request),
                ex
            );
        }
    }
}
