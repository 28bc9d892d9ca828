using System.Collections.Concurrent;
using System.Net;
using System.Net.WebSockets;
using System.Text;
using Gantry.Ingress.Forwarding;
using Gantry.Ingress.Routing;
using Gantry.Model.Ingress;
using Gantry.Testing;
using Gantry.UnitTests.Compose;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Gantry.UnitTests.Ingress;

/// <summary>
/// What each option of a route does to requests, between a real listener and tasks that are real web servers.
/// </summary>
public sealed class RouteOptionTests : IAsyncLifetime
{
    private const string First = "127.0.0.2";
    private const string Second = "127.0.0.3";

    private static readonly TimeSpan Short = TimeSpan.FromMilliseconds(200);

    private readonly IngressRouteTableBuilder _tables = new(TimeProvider.System);
    private readonly HttpClient _http = new(
        new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            UseProxy = false,
            UseCookies = false,
        }
    );
    private readonly ConcurrentDictionary<string, bool> _sick = new();
    private readonly List<WebApplication> _apps = [];
    private RequestHandler _handler = null!;
    private Uri _ingress = null!;
    private IngressRoute _route = null!;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _ingress = await ListenAsync(IPAddress.Loopback, HttpProtocols.Http1, http => _handler.HandleAsync(http));
        _handler = IngressTestHost.CreateHandler(_apps[0]);
        var port = (await ListenAsync(IPAddress.Parse(First), HttpProtocols.Http1, TaskAsync)).Port;
        await ListenAsync(IPAddress.Parse(Second), HttpProtocols.Http1, TaskAsync, port);
        _route = new IngressRoute(port);
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        _tables.Dispose();
        foreach (var app in _apps)
            await app.DisposeAsync();
    }

    [Theory]
    [InlineData("127.0.0.0/8", null, 200)]
    [InlineData("10.0.0.0/8", null, 403)]
    [InlineData(null, "127.0.0.1/32", 403)]
    [InlineData(null, "10.0.0.0/8", 200)]
    [InlineData("127.0.0.0/8", "127.0.0.1/32", 403)]
    public async Task Only_allowed_addresses_that_are_not_denied_pass(string? allow, string? deny, int status)
    {
        Use(_route with { Allow = allow is null ? [] : [allow], Deny = deny is null ? [] : [deny] }, First);

        Assert.Equal(status, (await GetAsync("/", ("X-Forwarded-For", "10.0.0.1"))).Status);
    }

    [Theory]
    [InlineData("ann:geheim", true, 200)]
    [InlineData("ann:wrong", true, 401)]
    [InlineData("", true, 401)]
    [InlineData("ann:geheim", false, 401)]
    public async Task Basic_auth_accepts_the_users_in_its_secret_and_nobody_until_the_secret_arrives(
        string login,
        bool hasSecret,
        int status
    )
    {
        var config = CreateConfig(_route with { BasicAuth = "users" }, First) with
        {
            Passwords = [new("users", 1) { Text = hasSecret ? "ann:{SHA}kGByAB793z4R5tK1eC9Hd/4Dhzk=" : null }],
        };
        _handler.Use(_tables.Build(config), config);

        var answer = await GetAsync(
            "/",
            ("Authorization", $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes(login))}")
        );

        Assert.Equal((status, status == 401), (answer.Status, answer.Headers.ContainsKey("WWW-Authenticate")));
    }

    [Theory]
    [InlineData("allow", 403)]
    [InlineData("deny", 403)]
    [InlineData("a secret that has not arrived", 401)]
    [InlineData("users", 401)]
    [InlineData("rate limit", 429)]
    [InlineData("body limit", 413)]
    [InlineData("maintenance", 503)]
    public async Task A_restriction_applies_as_soon_as_it_is_added_to_a_route(string restriction, int status)
    {
        Use(_route, First);
        Assert.Equal(200, await PostAsync());

        Use(
            restriction switch
            {
                "allow" => _route with { Allow = ["10.0.0.0/8"] },
                "deny" => _route with { Deny = ["127.0.0.0/8"] },
                "a secret that has not arrived" => _route with { BasicAuth = "users" },
                "users" => _route with { BasicAuthUsers = ["ann:{SHA}kGByAB793z4R5tK1eC9Hd/4Dhzk="] },
                "rate limit" => _route with { RateLimit = new RateLimit(1, TimeSpan.FromHours(1)) },
                "body limit" => _route with { MaxBodyBytes = 3 },
                _ => _route with { Maintenance = "Back at noon." },
            },
            First
        );

        // This one uses up the rate limit.
        await PostAsync();
        Assert.Equal(status, await PostAsync());

        async Task<int> PostAsync()
        {
            using var body = new StringContent("hello");
            using var response = await _http.PostAsync(_ingress, body, Ct);
            return (int)response.StatusCode;
        }
    }

    [Fact]
    public async Task A_client_whose_body_is_too_large_is_told_that_its_connection_ends()
    {
        Use(_route with { MaxBodyBytes = 3 }, First);
        using var body = new StringContent("hello");

        using var response = await _http.PostAsync(_ingress, body, Ct);

        Assert.Equal((413, true), ((int)response.StatusCode, response.Headers.ConnectionClose));
    }

    [Theory]
    [InlineData("auto:a.test", true, "http", false, 308)]
    [InlineData("auto:a.test", true, "https", false, 200)]
    [InlineData("auto:a.test", false, "https", false, 308)]
    [InlineData("internal:a.test", true, "http", false, 200)]
    [InlineData("internal:a.test", false, "http", false, 308)]
    [InlineData("internal:a.test", true, "http", true, 308)]
    [InlineData("internal:a.test", true, "https", true, 401)]
    public async Task The_default_redirect_to_HTTPS_waits_for_a_certificate_and_spares_a_proxy(
        string certificate,
        bool isDefault,
        string forwarded,
        bool hasPassword,
        int status
    )
    {
        var route = _route with
        {
            Tls = IngressTlsKeywords.Auto,
            IsTlsDefault = isDefault,
            BasicAuthUsers = hasPassword ? ["ann:{SHA}W6ph5Mm5Pz8GgiULbPgzG37mj9g="] : null,
        };
        var config = CreateConfig(route, [First]) with
        {
            HttpsPort = 443,
            Certificates = [new(certificate, 1, ["a.test"])],
        };
        _handler.Use(_tables.Build(config), config);

        Assert.Equal(status, (await GetAsync("/", ("Host", "a.test"), ("X-Forwarded-Proto", forwarded))).Status);
    }

    [Theory]
    [InlineData("https://new.test", false, 307, "https://new.test/a?b=c")]
    [InlineData("https://new.test/start", true, 308, "https://new.test/start")]
    public async Task A_redirect_keeps_the_path_unless_it_names_one(
        string to,
        bool isPermanent,
        int status,
        string location
    )
    {
        Use(_route with { RedirectTo = to, IsPermanent = isPermanent });

        var answer = await GetAsync("/a?b=c");

        Assert.Equal((status, location), (answer.Status, answer.Headers["Location"]));
    }

    [Fact]
    public async Task The_host_is_preserved_while_the_path_and_the_request_and_response_headers_are_rewritten()
    {
        Use(
            _route with
            {
                Replace = new PathRewriteRule("^/old/(.*)", "/new/$1"),
                RequestHeaders = new Dictionary<string, string> { ["X-Set"] = "ours", ["X-Gone"] = "" },
                ResponseHeaders = new Dictionary<string, string> { ["X-Frame-Options"] = "DENY", ["X-Task"] = "" },
            },
            First
        );

        var answer = await GetAsync("/old/page", ("Host", "Shop.test"), ("X-Set", "theirs"), ("X-Gone", "here"));

        Assert.Equal("Shop.test /new/page ours ", answer.Body);
        Assert.Equal(("DENY", false), (answer.Headers["X-Frame-Options"], answer.Headers.ContainsKey("X-Task")));
    }

    [Fact]
    public async Task Forward_auth_decides_access_and_identity_and_fails_closed()
    {
        var auth = await ListenAsync(IPAddress.Parse(Second), HttpProtocols.Http1, http =>
        {
            if (http.Request.Headers.Cookie == "session=1")
            {
                http.Response.Headers["X-Set"] = "ann";
                http.Response.Headers.SetCookie = new(["session=2; HttpOnly", "private=1"]);
            }
            else
                http.Response.Redirect(
                    $"https://login.test{http.Request.Path}?to={http.Request.Headers["X-Forwarded-Uri"]}"
                );
            return Task.CompletedTask;
        });
        var route = _route with
        {
            ForwardAuth = new($"http://sso:{auth.Port}/verify")
            {
                CopyHeaders = ["X-Set", "X-Gone"],
                CopyCookies = ["session"],
            },
        };
        var web = new IngressBackendService("shop", "web", [route], [First])
        {
            AuthServices = new Dictionary<string, string> { ["sso"] = "shop_sso" },
        };
        var config = new IngressConfig([web, new IngressBackendService("shop", "sso", [], [Second])]);
        _handler.Use(_tables.Build(config), config);

        Assert.Equal("https://login.test/verify?to=/page", (await GetAsync("/page")).Headers["Location"]);
        Assert.Equal(
            "a.test /page ann ",
            (await GetAsync("/page", ("Host", "a.test"), ("Cookie", "session=1"), ("X-Gone", "theirs"))).Body
        );
        Assert.Equal("session=2; HttpOnly", (await GetAsync("/page", ("Cookie", "session=1"))).Headers["Set-Cookie"]);
        Use(route, First);
        Assert.Equal(502, (await GetAsync("/page", ("Cookie", "session=1"))).Status);
    }

    [Fact]
    public async Task Text_is_compressed_for_clients_that_accept_it()
    {
        Use(
            _route with
            {
                Compresses = true,
                ResponseHeaders = new Dictionary<string, string> { ["Content-Type"] = "text/html" },
            },
            First
        );
        using var decoding = new HttpClient(
            new SocketsHttpHandler { AutomaticDecompression = DecompressionMethods.All, UseProxy = false }
        );

        Assert.Equal("gzip", (await GetAsync("/", ("Accept-Encoding", "gzip"))).Headers["Content-Encoding"]);
        Assert.Equal((await GetAsync("/")).Body, await decoding.GetStringAsync(_ingress, Ct));
    }

    [Theory]
    [InlineData("https://a.test", "https://a.test")]
    [InlineData("https://b.test", null)]
    public async Task Only_listed_origins_may_read_responses(string origin, string? allowed)
    {
        Use(_route with { CorsOrigins = ["https://a.test"] }, First);

        Assert.Equal(
            allowed,
            (await GetAsync("/", ("Origin", origin))).Headers.GetValueOrDefault("Access-Control-Allow-Origin")
        );
    }

    [Theory]
    [InlineData("/docs//private", 400)]
    [InlineData("/docs//public", 200)]
    public async Task A_path_that_could_be_read_as_a_protected_one_is_refused(string path, int status)
    {
        var config = new IngressConfig([
            new("shop", "web", [_route, _route with { Paths = ["/docs/private"], Allow = ["10.0.0.0/8"] }], [First]),
        ]);
        _handler.Use(_tables.Build(config), config);

        Assert.Equal(status, (await GetAsync(path)).Status);
    }

    [Fact]
    public async Task Clients_get_the_maintenance_message_during_maintenance()
    {
        Use(_route with { Maintenance = "Back at noon." }, First);

        Assert.Equal(
            (503, "Back at noon.\n"),
            await GetAsync("/") is var answer ? (answer.Status, answer.Body) : default
        );
    }

    [Theory]
    [InlineData(LoadBalancingPolicy.RoundRobin, 2)]
    [InlineData(LoadBalancingPolicy.Random, 2)]
    [InlineData(LoadBalancingPolicy.PowerOfTwo, 2)]
    [InlineData(LoadBalancingPolicy.Hash, 1)]
    public async Task A_policy_spreads_the_requests_of_one_client_or_keeps_them_together(
        LoadBalancingPolicy policy,
        int tasks
    )
    {
        Use(_route with { Policy = policy }, First, Second);

        Assert.Equal(tasks, (await GetTasksAsync(40)).Count);
    }

    [Fact]
    public async Task The_task_with_the_fewest_open_requests_gets_the_next_request()
    {
        Use(_route with { Policy = LoadBalancingPolicy.LeastRequests }, First, Second);
        using var open = await _http.GetAsync(
            new Uri(_ingress, "/events"),
            HttpCompletionOption.ResponseHeadersRead,
            Ct
        );

        Assert.NotEqual(open.Headers.GetValues("X-Task").Single(), Assert.Single(await GetTasksAsync(4)));
    }

    [Fact]
    public async Task A_sticky_client_stays_with_its_task_as_long_as_that_is_there()
    {
        Use(_route with { IsSticky = true }, First, Second);
        var first = await GetAsync("/");
        var cookie = ("Cookie", first.Headers["Set-Cookie"].Split(';')[0]);

        Assert.Equal([first.Headers["X-Task"]], await GetTasksAsync(4, cookie));
        var other = first.Headers["X-Task"] == First ? Second : First;
        Use(_route with { IsSticky = true }, other);
        Assert.Equal([other], await GetTasksAsync(1, cookie));
    }

    [Fact]
    public async Task A_task_that_fails_its_health_check_gets_no_requests_even_if_it_is_the_last()
    {
        Use(_route with { Health = new IngressHealthCheck("/health", Short) }, First, Second);

        _sick[First] = true;
        await WaitUntilAsync(Second);
        _sick[Second] = true;
        await WaitUntilAsync("503");
        _sick[First] = false;
        await WaitUntilAsync(First);

        async Task WaitUntilAsync(string only)
        {
            using var timeoutCts = CancellationTokenSource.CreateLinkedTokenSource(Ct);
            timeoutCts.CancelAfter(TimeSpan.FromSeconds(30));
            while (!(await GetTasksAsync(4)).SetEquals([only]))
                timeoutCts.Token.ThrowIfCancellationRequested();
        }
    }

    [Fact]
    public async Task A_request_times_out_if_the_task_never_responds_or_stalls()
    {
        Use(_route with { ResponseTimeout = Short }, First);
        Assert.Equal(504, (await GetAsync("/never")).Status);

        Use(_route with { IdleTimeout = Short }, First);
        Assert.Equal(504, (await GetAsync("/never")).Status);
        await Assert.ThrowsAsync<HttpRequestException>(async () =>
            (await _http.GetAsync(new Uri(_ingress, "/events"), Ct)).EnsureSuccessStatusCode()
        );
    }

    [Fact]
    public async Task Events_arrive_as_they_are_written_for_as_long_as_their_task_runs_after_it_has_left_the_route()
    {
        var time = new ManualTime();
        using var tables = new IngressRouteTableBuilder(time);
        var isLate = new TaskCompletionSource();
        var task = await ListenAsync(IPAddress.Parse(First), HttpProtocols.Http1, async http =>
        {
            await http.Response.WriteAsync("first\n", Ct);
            await isLate.Task;
            await http.Response.WriteAsync("last", Ct);
        });
        var config = CreateConfig(new IngressRoute(task.Port), First);
        _handler.Use(tables.Build(config), config);
        using var events = new StreamReader(await _http.GetStreamAsync(_ingress, Ct));
        Assert.Equal("first", await events.ReadLineAsync(Ct));

        _handler.Use(tables.Build(IngressConfig.None), IngressConfig.None);
        time.Advance(TimeSpan.FromHours(1));
        isLate.SetResult();

        Assert.Equal("last", await events.ReadToEndAsync(Ct));
    }

    [Fact]
    public async Task A_WebSocket_survives_a_configuration_change()
    {
        Use(_route, First);
        using var socket = new ClientWebSocket();
        await socket.ConnectAsync(new Uri($"ws://{_ingress.Authority}/"), Ct);

        Use(_route with { IsSticky = true }, First, Second);

        var echo = new byte[5];
        await socket.SendAsync("hello"u8.ToArray(), WebSocketMessageType.Text, endOfMessage: true, Ct);
        await socket.ReceiveAsync(echo, Ct);
        Assert.Equal("hello"u8.ToArray(), echo);
    }

    [Fact]
    public async Task A_grpc_call_reaches_its_task_over_http2_and_returns_with_its_trailers()
    {
        var task = await ListenAsync(IPAddress.Parse(First), HttpProtocols.Http2, async http =>
        {
            await http.Request.Body.CopyToAsync(http.Response.Body, Ct);
            http.Response.AppendTrailer("grpc-status", "0");
        });
        var ingress = await ListenAsync(IPAddress.Loopback, HttpProtocols.Http2, _handler.HandleAsync);
        Use(new IngressRoute(task.Port), First);
        byte[] message = [0, 0, 0, 0, 1, 7];
        using var call = new HttpRequestMessage(HttpMethod.Post, new Uri(ingress, "/shop.Orders/Get"))
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent(message) { Headers = { ContentType = new("application/grpc") } },
        };

        using var response = await _http.SendAsync(call, Ct);

        Assert.Equal(message, await response.Content.ReadAsByteArrayAsync(Ct));
        Assert.Equal(["0"], response.TrailingHeaders.GetValues("grpc-status"));
    }

    [Fact]
    public async Task The_users_of_a_Traefik_label_need_their_password()
    {
        Use(
            TraefikLabelTests.ReadMiddleware("basicAuth.users=ann:{SHA}qUqP5cyxm6YcTAhz05Hph5gvu9M=") with
            {
                Port = _route.Port,
                Hosts = [],
            },
            First
        );

        Assert.Equal(
            401,
            (await GetAsync("/", ("Authorization", $"Basic {Convert.ToBase64String("ann:other"u8)}"))).Status
        );
        Assert.Equal(
            200,
            (await GetAsync("/", ("Authorization", $"Basic {Convert.ToBase64String("ann:test"u8)}"))).Status
        );
    }

    [Fact]
    public async Task A_redirect_by_pattern_leaves_other_requests_alone()
    {
        Use(
            TraefikLabelTests.ReadMiddleware(
                "redirectRegex.regex=^http://www.(.*) redirectRegex.replacement=https://$${1}"
            ) with
            {
                Port = _route.Port,
                Hosts = [],
            },
            First
        );

        Assert.Equal("https://a.test/x?y", (await GetAsync("/x?y", ("Host", "www.a.test"))).Headers["Location"]);
        Assert.Equal(200, (await GetAsync("/x?y", ("Host", "a.test"))).Status);
    }

    [Fact]
    public async Task A_burst_limits_the_requests_that_come_at_once()
    {
        Use(
            TraefikLabelTests.ReadMiddleware("rateLimit.average=10 rateLimit.period=1h rateLimit.burst=3") with
            {
                Port = _route.Port,
                Hosts = [],
            },
            First
        );

        Assert.Equal([First], await GetTasksAsync(3));
        Assert.Equal(429, (await GetAsync("/")).Status);
    }

    private static IngressConfig CreateConfig(IngressRoute route, params string[] tasks) =>
        new([new IngressBackendService("shop", "web", [route], tasks)]);

    private void Use(IngressRoute route, params string[] tasks)
    {
        var config = CreateConfig(route, tasks);
        _handler.Use(_tables.Build(config), config);
    }

    private async Task<(int Status, string Body, Dictionary<string, string> Headers)> GetAsync(
        string path,
        params (string Name, string Value)[] headers
    )
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(_ingress, path));
        foreach (var (name, value) in headers)
            request.Headers.TryAddWithoutValidation(name, value);
        using var response = await _http.SendAsync(request, Ct);
        return (
            (int)response.StatusCode,
            await response.Content.ReadAsStringAsync(Ct),
            response
                .Headers.NonValidated.Concat(response.Content.Headers.NonValidated)
                .ToDictionary(h => h.Key, h => $"{h.Value}")
        );
    }

    /// <returns>Sends requests and returns the tasks that responded, or the status code where none did.</returns>
    private async Task<HashSet<string>> GetTasksAsync(int requests, params (string, string)[] headers)
    {
        HashSet<string> tasks = [];
        for (var i = 0; i < requests; i++)
            tasks.Add(
                await GetAsync("/", headers) is var answer && answer.Status == 200
                    ? answer.Headers["X-Task"]
                    : $"{answer.Status}"
            );
        return tasks;
    }

    private async Task TaskAsync(HttpContext http)
    {
        var (request, self) = (http.Request, $"{http.Connection.LocalIpAddress}");
        http.Response.Headers["X-Task"] = self;
        if (http.WebSockets.IsWebSocketRequest)
        {
            using var socket = await http.WebSockets.AcceptWebSocketAsync();
            var buffer = new byte[16];
            await socket.SendAsync(
                buffer.AsMemory(0, (await socket.ReceiveAsync(buffer, Ct)).Count),
                WebSocketMessageType.Text,
                endOfMessage: true,
                Ct
            );
            await socket.ReceiveAsync(buffer, http.RequestAborted);
            return;
        }

        http.Response.StatusCode = request.Path == "/health" && _sick.GetValueOrDefault(self) ? 500 : 200;
        if (request.Path != "/never")
            await http.Response.WriteAsync(
                request.Path == "/events"
                    ? "data: first\n\n"
                    : $"{request.Host} {request.Path} {request.Headers["X-Set"]} {request.Headers["X-Gone"]}",
                Ct
            );
        if (request.Path.Value is "/never" or "/events")
            await new TaskCompletionSource()
                .Task.WaitAsync(http.RequestAborted)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task<Uri> ListenAsync(
        IPAddress address,
        HttpProtocols protocols,
        RequestDelegate answer,
        int port = 0
    )
    {
        var app = IngressTestHost.CreateServer(address, protocols, port);
        _apps.Add(app);
        if (!address.Equals(IPAddress.Loopback))
            app.UseWebSockets();
        app.Run(answer);
        await app.StartAsync(Ct);
        return new Uri(app.Urls.First());
    }
}
