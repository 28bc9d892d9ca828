using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Gantry.Ingress.Connections;
using Gantry.Ingress.Forwarding;
using Gantry.Ingress.Routing;
using Gantry.Model.Ingress;
using Gantry.Testing;
using Microsoft.AspNetCore.Builder;

namespace Gantry.UnitTests.Ingress;

/// <summary>How often a request runs if its connection fails. The tasks are sockets, and count what they receive.</summary>
public sealed class RetryTests : IAsyncLifetime
{
    private const string Hello = "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhello";

    private static readonly string[] Addresses = ["127.0.0.2", "127.0.0.3", "127.0.0.4"];

    private readonly List<TcpListener> _listeners = [];
    private readonly List<Task> _tasks = [];
    private readonly ConcurrentQueue<string> _received = new();
    private readonly CancellationTokenSource _ended = new();
    private readonly IngressRouteTableBuilder _tables = new(TimeProvider.System);
    private readonly WebApplication _app = IngressTestHost.CreateServer(IPAddress.Loopback);
    private RequestHandler _handler = null!;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _handler = IngressTestHost.CreateHandler(_app);
        _app.Run(_handler.HandleAsync);
        await _app.StartAsync(Ct);
    }

    public async ValueTask DisposeAsync()
    {
        await _ended.CancelAsync();
        await Task.WhenAll(_tasks).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _listeners.ForEach(listener => listener.Dispose());
        await _app.DisposeAsync();
        _tables.Dispose();
        _ended.Dispose();
    }

    [Theory]
    [InlineData("GET", "", 2)]
    [InlineData("HEAD", "", 2)]
    [InlineData("OPTIONS", "", 2)]
    [InlineData("POST", "", 1)]
    [InlineData("POST", "Content-Length: 0\r\n", 1)]
    [InlineData("POST", "Content-Length: 4\r\nExpect: 100-continue\r\n", 1)]
    [InlineData("PUT", "", 1)]
    [InlineData("PATCH", "", 1)]
    [InlineData("DELETE", "", 1)]
    public async Task A_request_that_ends_each_task_runs_once_or_twice_if_its_method_is_safe(
        string method,
        string headers,
        int runs
    )
    {
        foreach (var isReset in (bool[])[false, true])
        {
            _received.Clear();
            Use(new IngressRoute(StartTasks(Addresses, socket => DropAsync(socket, isReset))), Addresses);

            var response = await SendAsync(method, headers, headers.Contains('4') ? "body" : "");

            Assert.StartsWith("HTTP/1.1 502", response, StringComparison.Ordinal);
            Assert.Equal(runs, _received.Count);
        }
    }

    [Fact]
    public async Task A_route_can_turn_repetition_off_and_still_skips_tasks_that_do_not_listen()
    {
        var port = StartTasks(Addresses[..2], socket => DropAsync(socket, isReset: false));
        Use(new IngressRoute(port) { NeverRepeats = true }, Addresses);

        foreach (var _ in Addresses)
            Assert.StartsWith("HTTP/1.1 502", await SendAsync("GET"), StringComparison.Ordinal);

        Assert.Equal(Addresses.Length, _received.Count);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task A_safe_request_that_one_connection_drops_is_answered_on_the_next(int replicas)
    {
        var port = StartTasks(Addresses[..replicas], socket =>
            _received.IsEmpty ? DropAsync(socket, isReset: true) : AnswerAsync(socket, Hello)
        );
        Use(new IngressRoute(port), Addresses[..replicas]);

        Assert.EndsWith("hello", await SendAsync("GET"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task No_POST_is_lost_or_repeated_when_the_task_closes_each_connection_after_its_response()
    {
        const int requests = 300;

        // TCP_CORK holds the response back until the close, so no request can arrive between the two.
        var port = StartTasks(Addresses[..1], async socket =>
        {
            await ReceiveAsync(socket);
            socket.SetRawSocketOption((int)ProtocolType.Tcp, optionName: 3, BitConverter.GetBytes(1));
            await socket.SendAsync(Encoding.ASCII.GetBytes(Hello), _ended.Token);
        });
        Use(new IngressRoute(port), Addresses[0]);

        await Parallel.ForAsync(0, requests, new ParallelOptions { MaxDegreeOfParallelism = 8 }, async (_, _) =>
            Assert.EndsWith("hello", await SendAsync("POST", "Content-Length: 0\r\n"), StringComparison.Ordinal)
        );

        Assert.Equal(requests, _received.Count);
    }

    [Fact]
    public async Task A_request_that_crosses_the_close_of_its_connection_is_known_to_be_undelivered()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(listener.LocalEndpoint, Ct);
        (await listener.AcceptSocketAsync(Ct)).Dispose();
        await socket.ReceiveAsync(new byte[1], Ct);
        await using var tcp = new TaskSocketStream(socket, new ManualTime(), CancellationToken.None);
        await using var connection = new Http1RequestStream(tcp, tcp);

        Http1RequestStream.BeginRequest();
        await connection.WriteAsync("POST / HTTP/1.1\r\n\r\n"u8.ToArray(), Ct);

        await Assert.ThrowsAsync<UndeliveredRequestException>(() => connection.ReadAsync(new byte[1], Ct).AsTask());
    }

    [Fact]
    public async Task The_headers_of_a_short_request_wait_for_its_body()
    {
        Use(new IngressRoute(StartTasks(Addresses[..1], socket => AnswerAsync(socket, Hello))), Addresses[0]);

        await SendAsync("POST", "Content-Length: 4\r\n", "body");

        Assert.EndsWith("\r\n\r\nbody", Assert.Single(_received), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_reset_does_not_prove_that_a_request_is_undelivered()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(listener.LocalEndpoint, Ct);
        await using var connection = new TaskSocketStream(socket, new ManualTime(), CancellationToken.None);
        var start = connection.Progress;

        (await listener.AcceptSocketAsync(Ct)).Close(timeout: 0);

        await Assert.ThrowsAsync<IOException>(() => connection.ReadAsync(new byte[1], Ct).AsTask());
        Assert.False(connection.WasClosedBefore(start));
    }

    [Theory]
    [InlineData("204 No Content")]
    [InlineData("205 Reset Content")]
    public async Task A_status_without_content_is_passed_on_without_the_body_that_the_task_sends_anyway(string status)
    {
        var port = StartTasks(Addresses[..1], socket =>
            AnswerAsync(socket, $"HTTP/1.1 {status}\r\nContent-Length: 7\r\n\r\ndeleted")
        );
        Use(new IngressRoute(port), Addresses[0]);

        var response = await SendAsync("DELETE");

        Assert.StartsWith($"HTTP/1.1 {status}", response, StringComparison.Ordinal);
        Assert.EndsWith("\r\n\r\n", response, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_late_body_of_a_204_is_not_taken_for_the_next_response()
    {
        var port = StartTasks(Addresses[..1], async socket =>
        {
            if (!_received.IsEmpty)
            {
                await AnswerAsync(socket, Hello);
                return;
            }

            await AnswerAsync(socket, "HTTP/1.1 204 No Content\r\nContent-Length: 9\r\n\r\n");
            await AnswerAsync(socket, "deleted\r\n");
        });
        Use(new IngressRoute(port), Addresses[0]);
        await SendAsync("DELETE");

        Assert.EndsWith("hello", await SendAsync("POST", "Content-Length: 4\r\n", "body"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_request_waits_for_the_only_task_while_its_listen_queue_is_full()
    {
        using var listener = new TcpListener(IPAddress.Parse(Addresses[0]), 0);
        listener.Start(backlog: 0);
        using var queued = new TcpClient();
        await queued.ConnectAsync((IPEndPoint)listener.LocalEndpoint, Ct);
        var time = new ManualTime();
        using var tables = new IngressRouteTableBuilder(time);
        var route = new IngressRoute(((IPEndPoint)listener.LocalEndpoint).Port)
        {
            ConnectTimeout = TimeSpan.FromHours(1),
        };
        var config = new IngressConfig([new IngressBackendService("shop", "web", [route], [Addresses[0]])]);
        var table = tables.Build(config);
        _handler.Use(table, config);
        var task = table.Find("a.test", "/")!.Upstream.Choose(client: null, preferred: null, [])!;

        var response = SendAsync("POST", "Content-Length: 4\r\n", "body");
        while (!task.IsFailing)
        {
            // Only to the end of an attempt. On a busy machine, this loop could otherwise outrun the request by the whole hour.
            if (time.UntilNextTimer is { TotalMinutes: < 30 } next)
                time.Advance(next);
            await Task.Yield();
        }

        (await listener.AcceptSocketAsync(Ct)).Dispose();
        using var accepted = await listener.AcceptSocketAsync(Ct);
        await AnswerAsync(accepted, Hello);
        Assert.EndsWith("hello", await response, StringComparison.Ordinal);
    }

    private void Use(IngressRoute route, params string[] tasks)
    {
        var config = new IngressConfig([new IngressBackendService("shop", "web", [route], tasks)]);
        _handler.Use(_tables.Build(config), config);
    }

    // HttpClient would repeat requests itself.
    private async Task<string> SendAsync(string method, string headers = "", string body = "")
    {
        var address = new Uri(_app.Urls.First());
        using var client = new TcpClient();
        await client.ConnectAsync(address.Host, address.Port, Ct);
        var request = $"{method} / HTTP/1.1\r\nHost: a.test\r\nConnection: close\r\n{headers}\r\n{body}";
        await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(request), Ct);
        using var reader = new StreamReader(client.GetStream());
        return await reader.ReadToEndAsync(Ct);
    }

    /// <returns>The port, which is the same for all tasks of a service.</returns>
    private int StartTasks(string[] addresses, Func<Socket, Task> serve)
    {
        var port = 0;
        foreach (var address in addresses)
        {
            var listener = new TcpListener(IPAddress.Parse(address), port);
            _listeners.Add(listener);
            listener.Start();
            port = ((IPEndPoint)listener.LocalEndpoint).Port;
            _tasks.Add(AcceptAsync(listener));
        }

        return port;

        async Task AcceptAsync(TcpListener listener)
        {
            List<Task> connections = [];
            try
            {
                while (true)
                    connections.Add(ServeAsync(await listener.AcceptSocketAsync(_ended.Token)));
            }
            finally
            {
                await Task.WhenAll(connections);
            }
        }

        async Task ServeAsync(Socket socket)
        {
            using (socket)
                await serve(socket);
        }
    }

    private async Task ReceiveAsync(Socket socket)
    {
        var buffer = new byte[4096];
        var count = await socket.ReceiveAsync(buffer, _ended.Token);
        if (count == 0)
            throw new EndOfStreamException();
        _received.Enqueue(Encoding.ASCII.GetString(buffer, 0, count));
    }

    private async Task DropAsync(Socket socket, bool isReset)
    {
        await ReceiveAsync(socket);
        socket.LingerState = new LingerOption(isReset, 0);
    }

    private async Task AnswerAsync(Socket socket, string response)
    {
        await ReceiveAsync(socket);
        await socket.SendAsync(Encoding.ASCII.GetBytes(response), _ended.Token);
    }
}
