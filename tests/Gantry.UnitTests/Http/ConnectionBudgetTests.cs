using System.Net;
using System.Net.Quic;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Threading.Channels;
using Gantry.Http;
using Gantry.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.UnitTests.Http;

/// <summary>
/// Which clients of a real listener lose their connection. It counts the bytes of each body; requests for <c>/known</c>
/// have credentials, and those for <c>/refused</c> are answered unread.
/// </summary>
public sealed class ConnectionBudgetTests : IAsyncLifetime
{
    private const int MaxConnections = 16;
    private const int MaxBytes = 1 << 20;
    private const int LargeBytes = MaxBytes * 2 / 5;

    private readonly ManualTime _time = new();
    private readonly Channel<bool> _accepted = Channel.CreateUnbounded<bool>();
    private readonly Channel<long> _received = Channel.CreateUnbounded<long>();
    private readonly List<TcpClient> _clients = [];
    private WebApplication _app = null!;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        var budget = new ConnectionBudget(MaxConnections, _time, NullLogger<ConnectionBudget>.Instance)
        {
            MaxBytes = MaxBytes,
        };
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder
            .WebHost.UseKestrel()
            .ConfigureKestrel(kestrel =>
            {
                kestrel.Limits.MinRequestBodyDataRate = null;
                kestrel.Limits.MaxRequestHeadersTotalSize = MaxBytes;
                kestrel.Limits.RequestHeadersTimeout = kestrel.Limits.KeepAliveTimeout = TimeSpan.FromDays(1);
                kestrel.Listen(IPAddress.Loopback, 0, listen => Listen(listen, HttpProtocols.Http1));
                kestrel.Listen(IPAddress.Loopback, 0, listen => Listen(listen, HttpProtocols.Http2));
                if (QuicListener.IsSupported)
                    kestrel.Listen(IPAddress.Loopback, 0, ListenQuic);
            });
        _app = builder.Build();
        _app.Use(ConnectionBudget.ServeRequestAsync);
        _app.Run(ServeAsync);
        await _app.StartAsync(Ct);

        void ListenQuic(ListenOptions listen)
        {
            listen.Protocols = HttpProtocols.Http3;
            listen.UseHttps(CreateCertificate());
            ((IMultiplexedConnectionBuilder)listen).Use(next =>
                connection => budget.ServeQuicConnectionAsync(connection, next)
            );
        }

        void Listen(ListenOptions listen, HttpProtocols protocols)
        {
            listen.Protocols = protocols;
            listen.Use(next => connection => budget.ServeConnectionAsync(connection, next));
            listen.Use(next =>
                connection =>
                {
                    _accepted.Writer.TryWrite(true);
                    if (protocols == HttpProtocols.Http2)
                        ConnectionBudget.WatchHttp2(connection, LargeBytes);
                    return next(connection);
                }
            );
        }
    }

    public async ValueTask DisposeAsync()
    {
        _clients.ForEach(client => client.Dispose());
        await _app.DisposeAsync();
    }

    [Fact]
    public async Task The_oldest_unfinished_body_goes_first_and_smaller_or_known_clients_stay()
    {
        var known = await BeginUploadAsync("/known", 2 * MaxBytes);
        var small = await BeginUploadAsync("/", 100);
        var oldest = await BeginUploadAsync("/", LargeBytes);
        await BeginUploadAsync("/", LargeBytes);

        var newest = await BeginUploadAsync("/", LargeBytes);

        Assert.Equal("", await ReadAsync(oldest));
        foreach (var client in (TcpClient[])[known, small, newest])
            Assert.StartsWith("HTTP/1.1 200", await FinishUploadAsync(client), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Unfinished_headers_count()
    {
        var clients = new List<TcpClient>();
        for (var count = 0; count < 3; count++)
            clients.Add(await SendAsync($"GET / HTTP/1.1\r\nX-Large: {new string('a', LargeBytes)}"));

        Assert.Equal("", await await Task.WhenAny(clients.Select(ReadAsync)));
    }

    [Fact]
    public async Task An_unfinished_block_of_HTTP2_headers_counts_with_the_size_that_it_may_reach()
    {
        // The preface, empty settings, and a HEADERS frame with ":method: GET" that lacks the flag END_HEADERS.
        const string start =
            "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\u0004\0\0\0\0\0\0\0\u0001\u0001\0\0\0\0\u0001\u0082";
        var clients = new List<TcpClient>();
        for (var count = 0; count < 3; count++)
            clients.Add(await SendAsync(start, isHttp2: true));

        await await Task.WhenAny(clients.Select(ReadAsync));
    }

    [Fact]
    public async Task Responses_of_HTTP2_count_until_they_are_sent()
    {
        const int requests = 2 * MaxBytes / (12 << 10);
        using var reading = CreateClient(HttpVersion.Version20);
        for (var count = 0; count < requests; count++)
            Assert.Equal("short", await reading.GetStringAsync("/short", Ct));
        await _accepted.Reader.ReadAsync(Ct);
        Assert.False(_accepted.Reader.TryRead(out _));

        // The preface, settings with a window of 0 for each stream, and complete requests.
        var stalled = new StringBuilder("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\u0006\u0004\0\0\0\0\0\0\u0004\0\0\0\0");
        for (var stream = 1; stream < requests; stream += 2)
            stalled.Append($"\0\0\u000d\u0001\u0005\0\0\0{(char)stream}\u0082\u0086\u0004\u0006/short\u0001\u0001a");
        var clients = new List<TcpClient>();
        for (var count = 0; count < 2; count++)
            clients.Add(await SendAsync(stalled.ToString(), isHttp2: true));

        await await Task.WhenAny(clients.Select(ReadAsync));
    }

    [Fact]
    public async Task With_too_many_connections_the_oldest_goes_and_a_new_request_passes()
    {
        var known = await BeginUploadAsync("/known", 1);
        var oldest = await SendAsync("");
        for (var count = 0; count < MaxConnections; count++)
            await SendAsync("");

        var visitor = await SendAsync("GET / HTTP/1.1\r\nHost: a.test\r\nConnection: close\r\n\r\n");

        Assert.Equal("", await ReadAsync(oldest));
        Assert.StartsWith("HTTP/1.1 200", await ReadAsync(visitor), StringComparison.Ordinal);
        Assert.StartsWith("HTTP/1.1 200", await FinishUploadAsync(known), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/refused")]
    [InlineData("/known/refused")]
    public async Task A_client_can_send_a_large_body_that_is_refused_and_then_try_again(string path)
    {
        var client = await SendAsync(
            $"PUT {path} HTTP/1.1\r\nHost: a.test\r\nContent-Length: {4 * MaxBytes}\r\n\r\n{new string('a', 4 * MaxBytes)}"
                + "GET / HTTP/1.1\r\nHost: a.test\r\nConnection: close\r\n\r\n"
        );

        Assert.Matches(@"(?s)\AHTTP/1.1 401.*HTTP/1.1 200", await ReadAsync(client));
    }

    [Fact]
    public async Task On_a_shared_connection_only_the_requests_of_strangers_end()
    {
        using var http = CreateClient(HttpVersion.Version20);
        await AssertOnlyStrangersEndAsync(http);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Release)]
    public async Task With_HTTP3_only_the_requests_of_strangers_end_and_finished_ones_do_not_count()
    {
        using var http = CreateClient(HttpVersion.Version30);
        for (var count = 0; count < 3 * MaxConnections; count++)
            Assert.Equal(
                HttpStatusCode.OK,
                (await http.PostAsync("/", new ByteArrayContent(new byte[LargeBytes]), Ct)).StatusCode
            );

        await AssertOnlyStrangersEndAsync(http);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Release)]
    public async Task With_too_many_connections_one_of_HTTP3_stays_only_while_it_has_a_known_request()
    {
        using var busy = CreateClient(HttpVersion.Version30);
        using var stranger = CreateClient(HttpVersion.Version30);
        var finish = new TaskCompletionSource();
        var known = busy.PostAsync("/known", new UnfinishedContent(200, finish.Task), Ct);
        await WaitForBodyAsync(200);
        var unknown = stranger.PostAsync("/", new UnfinishedContent(100, finish.Task), Ct);
        await WaitForBodyAsync(100);

        for (var count = 0; count < MaxConnections; count++)
            await SendAsync("");

        await Assert.ThrowsAsync<HttpRequestException>(() => unknown);
        finish.SetResult();
        Assert.Equal(HttpStatusCode.OK, (await known).StatusCode);
    }

    private static X509Certificate2 CreateCertificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return new CertificateRequest("CN=localhost", key, HashAlgorithmName.SHA256).CreateSelfSigned(
            DateTimeOffset.UnixEpoch,
            DateTimeOffset.UnixEpoch.AddYears(100)
        );
    }

    private HttpClient CreateClient(Version version)
    {
        Assert.SkipWhen(
            version.Major == 3 && !QuicListener.IsSupported,
            "HTTP/3 needs libmsquic, which Debian does not have."
        );
        var handler = new SocketsHttpHandler { UseProxy = false };
        handler.SslOptions.RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate is not null;
        return new HttpClient(handler)
        {
            BaseAddress = new Uri(_app.Urls.ElementAt(version.Major - 1)),
            DefaultRequestVersion = version,
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
    }

    private async Task AssertOnlyStrangersEndAsync(HttpClient http)
    {
        var finish = new TaskCompletionSource();
        var known = http.PostAsync("/known", new UnfinishedContent(2 * MaxBytes, finish.Task), Ct);
        await WaitForBodyAsync(2 * MaxBytes);

        var strangers = Enumerable
            .Range(0, 3)
            .Select(_ => http.PostAsync("/", new UnfinishedContent(LargeBytes, finish.Task), Ct))
            .ToList();

        await Assert.ThrowsAsync<HttpRequestException>(async () => await await Task.WhenAny(strangers));
        finish.SetResult();
        Assert.Equal(HttpStatusCode.OK, (await known).StatusCode);
    }

    private async Task ServeAsync(HttpContext http)
    {
        if (http.Request.Path.StartsWithSegments("/known"))
            ConnectionBudget.Exempt(http);
        if (http.Request.Path.Value!.EndsWith("/refused", StringComparison.Ordinal))
        {
            http.Response.StatusCode = StatusCodes.Status401Unauthorized;
            return;
        }

        if (http.Request.Path == "/short")
            await http.Response.WriteAsync("short", Ct);
        var buffer = new byte[4096];
        long total = 0;
        int count;
        while ((count = await http.Request.Body.ReadAsync(buffer, http.RequestAborted)) > 0)
            _received.Writer.TryWrite(total += count);
    }

    /// <summary>Sends a request without the last byte of its body, and waits until the server has read it.</summary>
    private async Task<TcpClient> BeginUploadAsync(string path, int bytes)
    {
        var client = await SendAsync(
            $"POST {path} HTTP/1.1\r\nHost: a.test\r\nConnection: close\r\nContent-Length: {bytes + 1}\r\n\r\n{new string('a', bytes)}"
        );
        await WaitForBodyAsync(bytes);
        return client;
    }

    private async Task WaitForBodyAsync(int bytes)
    {
        while (await _received.Reader.ReadAsync(Ct) < bytes)
            continue;
    }

    private static async Task<string> FinishUploadAsync(TcpClient client)
    {
        await client.GetStream().WriteAsync("a"u8.ToArray(), Ct);
        return await ReadAsync(client);
    }

    /// <summary>Opens a connection, a second after the one before it.</summary>
    private async Task<TcpClient> SendAsync(string text, bool isHttp2 = false)
    {
        _time.Advance(TimeSpan.FromSeconds(1));
        var client = new TcpClient();
        _clients.Add(client);
        await client.ConnectAsync(IPAddress.Loopback, new Uri(_app.Urls.ElementAt(isHttp2 ? 1 : 0)).Port, Ct);
        await _accepted.Reader.ReadAsync(Ct);
        await client
            .GetStream()
            .WriteAsync(Encoding.Latin1.GetBytes(text), Ct)
            .AsTask()
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return client;
    }

    /// <returns>All that the server sends; nothing if it resets the connection.</returns>
    private static async Task<string> ReadAsync(TcpClient client)
    {
        try
        {
            using var reader = new StreamReader(client.GetStream());
            return await reader.ReadToEndAsync(Ct);
        }
        catch (Exception ex) when (ex is IOException or InvalidOperationException)
        {
            return "";
        }
    }
}
