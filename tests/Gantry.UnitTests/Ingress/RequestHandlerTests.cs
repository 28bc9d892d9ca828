using System.Net;
using System.Net.Sockets;
using System.Text;
using Gantry.Ingress.Forwarding;
using Gantry.Ingress.Routing;
using Gantry.Model.Ingress;
using Microsoft.AspNetCore.Builder;

namespace Gantry.UnitTests.Ingress;

/// <summary>Requests through a real listener to tasks that answer, or are not there.</summary>
public sealed class RequestHandlerTests : IAsyncLifetime
{
    private const string Echo = "echo";

    private readonly List<TcpListener> _tasks = [];
    private readonly IngressRouteTableBuilder _tables = new(TimeProvider.System);
    private readonly HttpClient _http = new(new SocketsHttpHandler { AllowAutoRedirect = false, UseProxy = false });
    private readonly TaskCompletionSource _reachedHandler = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly WebApplication _app;
    private readonly RequestHandler _handler;

    public RequestHandlerTests()
    {
        _app = IngressTestHost.CreateServer(IPAddress.Loopback);
        _handler = IngressTestHost.CreateHandler(_app);
        _app.Run(http =>
        {
            var handling = _handler.HandleAsync(http);
            _reachedHandler.TrySetResult();
            return handling;
        });
    }

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => await _app.StartAsync(Ct);

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await _app.DisposeAsync();
        _tables.Dispose();
        foreach (var task in _tasks)
            task.Dispose();
    }

    [Fact]
    public async Task Any_request_that_reached_no_task_is_retried_on_another_task()
    {
        var port = Task("127.0.0.3", 0, "hello");
        Use(new IngressRoute(port), "127.0.0.2", "127.0.0.3");

        Assert.Equal("200 hello", await RequestAsync("POST", "body"));
        Assert.Equal("200 hello", await RequestAsync("POST", "body"));
    }

    [Fact]
    public async Task Without_a_ready_task_the_error_names_the_service()
    {
        Use(new IngressRoute(80));

        Assert.Equal("503 Service shop_web has no ready task.", await RequestAsync("GET", null));
    }

    [Fact]
    public async Task Requests_to_a_paused_service_are_answered_when_it_is_resumed()
    {
        var port = Task("127.0.0.2", 0, "hello");
        Use(new IngressRoute(port), isPaused: true, "127.0.0.2");
        var waiting = RequestAsync("GET", null);

        Assert.False(waiting.IsCompleted);
        Use(new IngressRoute(port), "127.0.0.2");

        Assert.Equal("200 hello", await waiting);
    }

    [Theory]
    [InlineData(true, "200 hello")]
    [InlineData(false, "503 Service shop_web has no ready task.")]
    public async Task A_request_that_no_task_accepts_waits_for_as_long_as_one_is_expected(bool arrives, string answer)
    {
        var route = new IngressRoute(Task("127.0.0.3", 0, "hello"));
        Expect(route, isExpected: true, "127.0.0.2");
        var waiting = RequestAsync("POST", "body");
        await _reachedHandler.Task;

        Expect(route, isExpected: true);
        Expect(route, arrives, arrives ? ["127.0.0.3"] : []);

        Assert.Equal(answer, await waiting);
    }

    [Fact]
    public async Task A_waiting_request_does_not_pass_a_password_that_its_route_gets_meanwhile()
    {
        var route = new IngressRoute(Task("127.0.0.3", 0, "hello"));
        Expect(route, isExpected: true);
        var waiting = RequestAsync("GET", null);
        await _reachedHandler.Task;

        Expect(route with { BasicAuthUsers = ["ada:{SHA}x"] }, isExpected: true, "127.0.0.3");

        Assert.StartsWith("503", await waiting, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_ACME_challenge_is_answered_for_any_host()
    {
        _handler.Use(
            IngressRouteTable.Empty,
            IngressConfig.None with
            {
                Challenges = [new AcmeChallenge("token", "token.key")],
            }
        );

        Assert.Equal("200 token.key", await RequestAsync("GET", null, "/.well-known/acme-challenge/token"));
        Assert.StartsWith(
            "404",
            await RequestAsync("GET", null, "/.well-known/acme-challenge/other"),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Clients_over_the_rate_limit_are_refused_even_after_a_configuration_change()
    {
        var port = Task("127.0.0.2", 0, "hello");
        var route = new IngressRoute(port) { RateLimit = new RateLimit(1, TimeSpan.FromHours(1)) };
        Use(route, "127.0.0.2");
        var first = await RequestAsync("GET", null);
        Use(route, "127.0.0.2");

        Assert.Equal(
            ("200 hello", "429 Too many requests. Try again later."),
            (first, await RequestAsync("GET", null))
        );
    }

    [Theory]
    [InlineData("2001:db8:0:1::1", "2001:db8:0:1:ffff::2", true)]
    [InlineData("2001:db8:0:1::1", "2001:db8:0:2::1", false)]
    [InlineData("192.0.2.1", "192.0.2.2", false)]
    public async Task The_rate_limit_counts_an_IPv6_network_as_one_client(string first, string second, bool isLimited)
    {
        var route = new IngressRoute(Task("127.0.0.2", 0, "hello"))
        {
            RateLimit = new RateLimit(1, TimeSpan.FromHours(1)),
        };
        var config = CreateConfig([route], "127.0.0.2") with { TrustedProxies = ["127.0.0.0/8"] };
        _handler.Use(_tables.Build(config), config);

        await AskAsAsync(first);

        Assert.Equal(isLimited, await AskAsAsync(second) != "hello");

        Task<string> AskAsAsync(string client) =>
            AskRawAsync($"GET / HTTP/1.1\r\nHost: a.test\r\nX-Forwarded-For: {client}\r\nConnection: close\r\n\r\n");
    }

    [Theory]
    [InlineData("/a%2Fb%20c?d=%2F", "/a%2Fb%20c?d=%2F")]
    [InlineData("/api/a%2Fb", "/a%2Fb")]
    [InlineData("/api/%25/%E2%82%AC", "/%25/%E2%82%AC")]
    [InlineData("/api", "/")]
    [InlineData("/100%?a=100%", "/100%25?a=100%")]
    [InlineData("/a?b=c#d", "/a?b=c%23d")]
    [InlineData("/api/x/%2E%2E/y", "/y")]
    [InlineData("/api/a\\..\\b%2F", "/a%5C..%5Cb%2F")]
    public async Task A_task_gets_the_path_as_the_client_encoded_it(string path, string expected)
    {
        var port = Task("127.0.0.2", 0, Echo);
        Use([new IngressRoute(port), new IngressRoute(port) { Paths = ["/api"], StripsPrefix = true }], "127.0.0.2");

        Assert.StartsWith(
            $"GET {expected} HTTP/1.1",
            await AskRawAsync($"GET {path} HTTP/1.1\r\nHost: a.test\r\nConnection: close\r\n\r\n"),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("10.0.0.0/8", "X-Forwarded-For: 127.0.0.1\r\n", "X-Forwarded-Proto: http\r\n")]
    [InlineData("127.0.0.0/8", "X-Forwarded-For: 192.0.2.9\r\n", "X-Forwarded-Proto: https\r\n")]
    public async Task Forwarded_headers_are_accepted_only_from_trusted_proxies(
        string trusted,
        string client,
        string scheme
    )
    {
        var port = Task("127.0.0.2", 0, Echo);
        var config = CreateConfig([new IngressRoute(port)], "127.0.0.2") with { TrustedProxies = [trusted] };
        _handler.Use(_tables.Build(config), config);

        // The first address is what the client claims itself; only the one behind it was added by the proxy.
        var seen = await AskRawAsync(
            "GET / HTTP/1.1\r\nHost: a.test\r\nX-Forwarded-For: 198.51.100.1, 192.0.2.9\r\nX-Forwarded-Proto: https\r\nX_Forwarded_Note: claimed\r\nConnection: close\r\n\r\n"
        );

        Assert.Contains(client, seen, StringComparison.Ordinal);
        Assert.Contains(scheme, seen, StringComparison.Ordinal);
        Assert.DoesNotContain("claimed", seen, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_body_that_exceeds_the_limit_while_streaming_is_a_client_error()
    {
        var port = Task("127.0.0.2", 0, Echo);
        Use(new IngressRoute(port) { MaxBodyBytes = 3 }, "127.0.0.2");

        Assert.Contains(
            "limit is 3 bytes",
            await AskRawAsync(
                "POST / HTTP/1.1\r\nHost: a.test\r\nTransfer-Encoding: chunked\r\nConnection: close\r\n\r\n5\r\nhello\r\n0\r\n\r\n"
            ),
            StringComparison.Ordinal
        );
    }

    private void Use(IngressRoute route, params string[] tasks) => Use([route], tasks);

    private void Use(IReadOnlyList<IngressRoute> routes, params string[] tasks)
    {
        var config = CreateConfig(routes, tasks);
        _handler.Use(_tables.Build(config), config);
    }

    private static IngressConfig CreateConfig(IReadOnlyList<IngressRoute> routes, params string[] tasks) =>
        new([new IngressBackendService("shop", "web", routes, tasks)]);

    private void Expect(IngressRoute route, bool isExpected, params string[] tasks)
    {
        var config = new IngressConfig([
            new IngressBackendService("shop", "web", [route], tasks) { ExpectsTask = isExpected },
        ]);
        _handler.Use(_tables.Build(config), config);
    }

    private void Use(IngressRoute route, bool isPaused, params string[] tasks)
    {
        var config = new IngressConfig([
            new IngressBackendService("shop", "web", [route], tasks) { IsPaused = isPaused },
        ]);
        _handler.Use(_tables.Build(config), config);
    }

    private async Task<string> RequestAsync(string method, string? body, string path = "/")
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), new Uri(new Uri(_app.Urls.First()), path))
        {
            Content = body is null ? null : new StringContent(body),
        };
        using var response = await _http.SendAsync(request, Ct);
        return $"{(int)response.StatusCode} {(await response.Content.ReadAsStringAsync(Ct)).TrimEnd()}";
    }

    /// <returns>The body of the answer, if that has one.</returns>
    private async Task<string> AskRawAsync(string request)
    {
        var address = new Uri(_app.Urls.First());
        using var client = new TcpClient(address.Host, address.Port);
        await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(request), Ct);
        using var reader = new StreamReader(client.GetStream());
        return (await reader.ReadToEndAsync(Ct)).Split("\r\n\r\n", 2)[^1];
    }

    /// <param name="port">0: a free one.</param>
    /// <param name="answer"><see cref="Echo"/>: it answers with the request.</param>
    private int Task(string address, int port, string answer)
    {
        var listener = new TcpListener(IPAddress.Parse(address), port);
        _tasks.Add(listener);
        listener.Start();
        _ = ServeAsync(listener, answer);
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }

    private static async Task ServeAsync(TcpListener listener, string answer)
    {
        try
        {
            while (true)
            {
                using var client = await listener.AcceptTcpClientAsync(Ct);
                var stream = client.GetStream();
                var buffer = new byte[4096];
                var read = await stream.ReadAsync(buffer, Ct);
                var body = answer == Echo ? Encoding.ASCII.GetString(buffer, 0, read) : answer;
                if (read > 0)
                    await stream.WriteAsync(
                        Encoding.ASCII.GetBytes(
                            $"HTTP/1.1 200 OK\r\nContent-Length: {body.Length}\r\nConnection: close\r\n\r\n{body}"
                        ),
                        Ct
                    );
            }
        }
        catch (Exception ex)
            when (ex is SocketException or ObjectDisposedException or OperationCanceledException or IOException)
        {
            // The test is over.
        }
    }
}
