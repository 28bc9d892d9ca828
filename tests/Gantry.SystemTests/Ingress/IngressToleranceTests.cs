using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.RegularExpressions;
using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Ingress;

/// <summary>
/// Unusual requests and slightly wrong responses, written byte by byte, through Gantry, Caddy and nginx. What both of the
/// others pass, Gantry passes, except for what docs/ingress.md lists.
/// </summary>
public sealed partial class IngressToleranceTests : IAsyncLifetime
{
    private const int Combinations = 600;
    private const string Headers = "Host: a.test\r\nConnection: close\r\n";
    private const string Length = "Content-Length: 2\r\n\r\nok";
    private const string Chunked = "Transfer-Encoding: chunked\r\n";
    private const string Chunks = "\r\n2\r\nok\r\n0\r\n\r\n";
    private const string Get = $"GET / HTTP/1.1\r\n{Headers}\r\n";
    private const string Post = $"POST / HTTP/1.1\r\n{Headers}";
    private const string Ok = $"HTTP/1.1 200 OK\r\n{Length}";

    private static readonly string[] Requests =
    [
        "GET / HTTP/1.0\r\n\r\n",
        $"PUT / HTTP/1.0\r\nHost: a.test\r\n{Length}",
        "GET / HTTP/1.1\nHost: a.test\nConnection: close\n\n",
        .. Expand($"@ / HTTP/1.1\r\n{Headers}\r\n", "GET", "POST", "DELETE", "TRACE", "M-SEARCH"),
        .. Expand($"@ / HTTP/1.1\r\n{Headers}{Length}", "GET", "DELETE", "REPORT"),
        .. Expand(
            $"GET @ HTTP/1.1\r\n{Headers}\r\n",
            "http://b.test/x",
            "http://a.test?x",
            "/?%",
            "/?a=%00",
            "/%ff",
            "/?",
            "//",
            "/{|}"
        ),
        .. Expand(
            "GET / HTTP/1.1\r\nHost: @\r\nConnection: close\r\n\r\n",
            "a_b.test",
            "A.TEST.",
            "a.test:80",
            "[::1]:80",
            "xn--a.test"
        ),
        .. Expand(
            $"GET / HTTP/1.1\r\n{Headers}@\r\n\r\n",
            "X:a",
            "X:",
            "X.Y: 1",
            "Content-Length: 00",
            "Content-Type: a/b",
            "Range: x"
        ),
        .. Expand(
            $"GET / HTTP/1.1\r\n{Headers}@\r\n\r\n",
            "Cookie: a=1\r\nCookie: b=2",
            "TE: trailers",
            "Keep-Alive: 5",
            "Expires: 0"
        ),
        .. Expand($"{Post}Connection: Upgrade\r\nUpgrade: @\r\n{Length}", "h2c", "TLS/1.2"),
        .. Expand($"{Post}Transfer-Encoding: Chunked\r\n\r\n@0\r\n\r\n", "", "02\r\nok\r\n", "2;a=b\r\nok\r\n"),
    ];

    private static readonly string[] Responses =
    [
        "HTTP/1.1 200 OK\r\n\r\nok",
        "HTTP/1.1 200 OK\nContent-Length: 2\n\nok",
        .. Expand(
            $"@\r\n{Length}",
            "HTTP/1.1 200",
            "HTTP/1.1  200 OK",
            "HTTP/1.0 200 OK",
            "HTTP/2.0 200 OK",
            "HTTP/1.1 200 Schön"
        ),
        .. Expand($"HTTP/1.1 @ Status\r\n{Length}", "204", "205", "304", "600", "999"),
        .. Expand($"HTTP/1.1 @ Status\r\n{Chunked}{Chunks}", "204", "205", "304"),
        .. Expand($"HTTP/1.1 @\r\n\r\n{Ok}", "100 Continue", "102 Processing"),
        .. Expand(
            $"HTTP/1.1 200 OK\r\n@\r\n{Length}",
            "X: a\u001bb",
            "X: a\u007fb",
            "X/Y: 1",
            "Größe: 1",
            "Content-Length: 2",
            "Date: x"
        ),
        .. Expand(
            $"HTTP/1.1 200 OK\r\n@\r\n{Length}",
            "Content-Type: a\r\nContent-Type: b",
            "Connection: Upgrade\r\nUpgrade: h2",
            "Trailer: X"
        ),
        .. Expand($"HTTP/1.1 200 OK\r\nX-Large: {new string('a', 3000)}\r\n@\r\n{Length}", "X(: \u0001"),
        .. Expand("HTTP/1.1 200 OK\r\nContent-Length: @\r\n\r\nok", "02", "2 ", ""),
        .. Expand($"HTTP/1.1 200 OK\r\n{Chunked}@{Chunks}", "Content-Length: 2\r\n", "Content-Length: x\r\n"),
        .. Expand($"HTTP/1.1 200 OK\r\n{Chunked}\r\n@\r\nok\r\n0\r\n\r\n", "2;a", "2 ", "00000000000002"),
    ];

    /// <summary>Kestrel refuses these before Gantry sees them.</summary>
    private static readonly string[] RefusedRequests =
    [
        "POST / HTTP/1.0\r\nHost: a.test\r\n\r\n",
        $"GET / HTTP/1.2\r\n{Headers}\r\n",
        $"GET HTTP://a.test/ HTTP/1.1\r\n{Headers}\r\n",
        .. Expand("GET / HTTP/1.1\r\nHost: @\r\nConnection: close\r\n\r\n", "a.test:", "a+b.test"),
        .. Expand($"{Post}{Chunked}\r\n@\r\nok\r\n0\r\n\r\n", "2 ", "0000000002"),
    ];

    private readonly TcpListener _service = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _ended = new();
    private Task _serving = Task.CompletedTask;
    private ReferenceProxies _proxies = null!;
    private volatile string _response = Ok;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _service.Start();
        _serving = ServeAsync();
        _proxies = await ReferenceProxies.StartAsync(((IPEndPoint)_service.LocalEndpoint).Port, Ct);
    }

    public async ValueTask DisposeAsync()
    {
        await _proxies.DisposeAsync();
        await _ended.CancelAsync();
        await _serving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _service.Dispose();
        _ended.Dispose();
    }

    [Fact]
    public async Task What_nginx_and_Caddy_both_pass_Gantry_passes()
    {
        var random = new Random(85);
        var exchanges = Requests
            .Select(request => (request, Ok))
            .Concat(Responses.Select(response => (Get, response)))
            .Concat(random.GetItems(Requests, Combinations).Zip(random.GetItems(Responses, Combinations)));
        var compared = 0;
        List<string> failures = [];
        foreach (var (request, response) in exchanges)
        {
            _response = response;
            var expected = ReadOutcome(response);
            if (
                await SendAsync(_proxies.Nginx, request) != expected
                || await SendAsync(_proxies.Caddy, request) != expected
            )
                continue;
            compared++;
            var outcome = await SendAsync(_proxies.Gantry, request);
            if (outcome != expected)
                failures.Add($"{outcome} for {Regex.Escape(request)} and {Regex.Escape(response)}");
        }

        Assert.True(failures.Count == 0, string.Join('\n', failures.Take(20)));
        Assert.True(compared > Combinations / 2, $"Only {compared} exchanges have passed both references.");
    }

    [Fact]
    public async Task The_guide_lists_only_requests_that_are_still_refused()
    {
        foreach (var request in RefusedRequests)
        {
            Assert.Equal("200 ok", await SendAsync(_proxies.Caddy, request));
            Assert.Matches("^(400|505)", await SendAsync(_proxies.Gantry, request));
        }
    }

    [Theory]
    [InlineData($"{Post}Content-Length: 2\r\n{Chunked}{Chunks}", Ok, "400")]
    [InlineData($"{Post}Content-Length: 1\r\n{Length}", Ok, "400")]
    [InlineData($"{Post}Transfer-Encoding: gzip, chunked\r\n{Chunks}", Ok, "400")]
    [InlineData($"POST / HTTP/1.0\r\nHost: a.test\r\n{Chunked}{Chunks}", Ok, "400")]
    [InlineData(Get, $"HTTP/1.1 200 OK\r\nContent-Length: 1\r\n{Length}", "502")]
    public async Task Ambiguous_framing_is_refused(string request, string response, string status)
    {
        _response = response;

        Assert.StartsWith(status, await SendAsync(_proxies.Gantry, request), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData($"HTTP/1.1 204 No Content\r\n{Length}")]
    [InlineData($"HTTP/1.1 205 Reset Content\r\n{Length}")]
    [InlineData("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n")]
    public async Task The_access_log_has_the_status_that_the_client_got(string response)
    {
        _response = response;

        var status = (await SendAsync(_proxies.Gantry, $"GET /logged HTTP/1.1\r\n{Headers}\r\n"))[..3];

        await Eventually.HoldsAsync(
            async ct =>
                (await File.ReadAllTextAsync(_proxies.AccessLogPath, ct)).Contains(
                    $"/logged HTTP/1.1\" {status} ",
                    StringComparison.Ordinal
                ),
            Eventually.WaitTimeout,
            () => File.ReadAllTextAsync(_proxies.AccessLogPath, Ct),
            Ct
        );
    }

    [Fact]
    public async Task Large_unfinished_headers_lose_their_connections_and_a_new_request_passes()
    {
        var unfinished = $"GET / HTTP/1.1\r\nX-Large: {new string('a', 900_000)}";

        var strangers = Enumerable.Range(0, 12).Select(_ => SendAsync(_proxies.Gantry, unfinished)).ToList();

        // The time limit for headers would answer with 408.
        Assert.Equal("none", await await Task.WhenAny(strangers));
        Assert.Equal("200 ok", await SendAsync(_proxies.Gantry, Get));
    }

    private static IEnumerable<string> Expand(string template, params string[] values) =>
        values.Select(value => template.Replace("@", value, StringComparison.Ordinal));

    /// <returns>The last status, and whether the body has arrived if that status has one.</returns>
    private static string ReadOutcome(string response)
    {
        var status = StatusLine().Matches(response).LastOrDefault()?.Groups[1].Value ?? "none";
        var hasBody = status is not ("204" or "205" or "304") && Body().IsMatch(response);
        return hasBody ? $"{status} ok" : status;
    }

    private static async Task<string> SendAsync(int port, string request)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, port, Ct);
        var stream = client.GetStream();
        using var response = new MemoryStream();
        try
        {
            await stream.WriteAsync(Encoding.Latin1.GetBytes(request), Ct);
            await stream.CopyToAsync(response, Ct).WaitAsync(Eventually.WaitTimeout, Ct);
        }
        catch (IOException)
        {
            // A proxy that leaves a part of the request unread resets the connection.
        }

        return ReadOutcome(Encoding.Latin1.GetString(response.ToArray()));
    }

    private async Task ServeAsync()
    {
        while (true)
        {
            using var socket = await _service.AcceptSocketAsync(_ended.Token);
            await AnswerAsync(socket).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    // It closes the connection with the response's packet, so that no proxy sends another request on it.
    private async Task AnswerAsync(Socket socket)
    {
        const int tcpCork = 3;
        var buffer = new byte[1 << 16];
        var request = "";
        while (!CompleteRequest().IsMatch(request))
        {
            var count = await socket.ReceiveAsync(buffer, _ended.Token);
            if (count == 0)
                return;
            request += Encoding.Latin1.GetString(buffer, 0, count);
        }

        socket.SetRawSocketOption((int)ProtocolType.Tcp, tcpCork, BitConverter.GetBytes(1));
        await socket.SendAsync(Encoding.Latin1.GetBytes(_response), _ended.Token);
    }

    [GeneratedRegex(@"^HTTP/\d\.\d +(\d{3})", RegexOptions.Multiline)]
    private static partial Regex StatusLine();

    [GeneratedRegex(@"\nok(\r\n0\r\n.*)?\z", RegexOptions.Singleline)]
    private static partial Regex Body();

    [GeneratedRegex(
        @"\A(?!.*(chunked|length: 2)).*\r\n\r\n\z|\r\n\r\nok\z|\n0\r\n\r\n\z",
        RegexOptions.Singleline | RegexOptions.IgnoreCase
    )]
    private static partial Regex CompleteRequest();
}
