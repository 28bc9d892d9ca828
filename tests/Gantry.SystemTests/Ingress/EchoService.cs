using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Gantry.SystemTests.Ingress;

/// <summary>
/// An HTTP/1.1 server that notes the bytes of a request and answers as <see cref="Run"/> says. It is written on sockets
/// because a real server would normalize what is to be compared.
/// </summary>
internal sealed class EchoService : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _accepting;

    public EchoService()
    {
        _listener.Start();
        _accepting = AcceptAsync();
    }

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    public ExchangeRun Run { get; set; } = new(new Exchange(false, "", "GET", "/") { Response = new([], []) });

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _listener.Dispose();
        _stopping.Dispose();
    }

    private async Task AcceptAsync()
    {
        List<Task> connections = [];
        try
        {
            while (true)
                connections.Add(ServeAsync(await _listener.AcceptSocketAsync(_stopping.Token), _stopping.Token));
        }
        finally
        {
            await Task.WhenAll(connections);
        }
    }

    private async Task ServeAsync(Socket socket, CancellationToken ct)
    {
        socket.NoDelay = true;
        await using var stream = new NetworkStream(socket, ownsSocket: true);
        await using var input = new BufferedStream(stream);
        while (true)
        {
            var requestLine = (await ReadLineAsync(input, ct)).Split(' ');
            var run = Run;
            run.Note("method", requestLine[0]);
            run.Note("target", requestLine[1]);
            await ReadFieldsAsync(input, run, "request header", ct);
            if (run.Seen.TryGetValue("request header upgrade", out var protocol))
            {
                await WriteAsync(
                    stream,
                    $"HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: {protocol}\r\n\r\n",
                    ct
                );
                await WriteAsync(stream, await ReadLineAsync(input, ct), ct);
                return;
            }

            if (run.Exchange.Pattern == ExchangePattern.EarlyResponse)
            {
                await RespondAsync(stream, run, ct);
                return;
            }

            if (run.Seen.ContainsKey("request header expect"))
                await WriteAsync(stream, "HTTP/1.1 100 Continue\r\n\r\n", ct);
            run.Note("request body", await ReadBodyAsync(input, run, ct));
            await RespondAsync(stream, run, ct);
        }
    }

    private static async Task RespondAsync(Stream stream, ExchangeRun run, CancellationToken ct)
    {
        var (exchange, response) = (run.Exchange, run.Exchange.Response);
        if (exchange.Pattern == ExchangePattern.EarlyHints)
            await WriteAsync(stream, "HTTP/1.1 103 Early Hints\r\nLink: </a.css>; rel=preload\r\n\r\n", ct);
        var headers = string.Concat(response.Headers.Select(header => $"{header.Name}: {header.Value}\r\n"));
        var framing =
            response.Body is null ? ""
            : response.IsChunked ? "Transfer-Encoding: chunked\r\n"
            : $"Content-Length: {response.Body.Length}\r\n";
        var trailer = exchange.Pattern == ExchangePattern.Trailers ? "Trailer: X-Checksum\r\n" : "";
        await WriteAsync(
            stream,
            $"HTTP/1.1 {exchange.Status} Status\r\nDate: Sun, 06 Nov 1994 08:49:37 GMT\r\n{headers}{trailer}{framing}\r\n",
            ct
        );
        if (response.Body is { } body && exchange.Method != "HEAD")
            await (response.IsChunked ? WriteChunksAsync(stream, run, body, ct) : stream.WriteAsync(body, ct).AsTask());
    }

    private static async Task WriteChunksAsync(Stream stream, ExchangeRun run, byte[] body, CancellationToken ct)
    {
        foreach (var (index, chunk) in body.Chunk((body.Length / 2) + 1).Index())
        {
            if (run.Exchange.Pattern == ExchangePattern.PacedResponse)
                await (index == 0 ? run.ResponseBegun : run.ResponseBodyBegun).Task.WaitAsync(ct);
            await WriteAsync(stream, $"{chunk.Length:x}\r\n{Encoding.Latin1.GetString(chunk)}\r\n", ct);
        }

        await WriteAsync(
            stream,
            run.Exchange.Pattern == ExchangePattern.Trailers ? "0\r\nX-Checksum: 1\r\n\r\n" : "0\r\n\r\n",
            ct
        );
    }

    private static async Task<byte[]> ReadBodyAsync(Stream input, ExchangeRun run, CancellationToken ct)
    {
        if (!run.Seen.ContainsKey("request header transfer-encoding"))
            return await ReadAsync(
                int.Parse(
                    run.Seen.GetValueOrDefault("request header content-length", "0"),
                    CultureInfo.InvariantCulture
                )
            );
        List<byte> body = [];
        for (
            ;
            Convert.ToInt32(await ReadLineAsync(input, ct), 16) is > 0 and var length;
            await ReadLineAsync(input, ct)
        )
            body.AddRange(await ReadAsync(length));
        await ReadFieldsAsync(input, run, "request trailer", ct);
        return [.. body];

        async Task<byte[]> ReadAsync(int length)
        {
            var bytes = new byte[length];
            var count = Math.Min(1, length);
            await input.ReadExactlyAsync(bytes.AsMemory(0, count), ct);
            run.RequestBodyBegun.TrySetResult();
            await input.ReadExactlyAsync(bytes.AsMemory(count), ct);
            return bytes;
        }
    }

    private static async Task ReadFieldsAsync(Stream input, ExchangeRun run, string kind, CancellationToken ct)
    {
        while ((await ReadLineAsync(input, ct)).Split(':', 2) is [var name, var value])
            run.Note($"{kind} {name}", value.Trim(' '));
    }

    /// <exception cref="EndOfStreamException">The proxy has closed the connection.</exception>
    private static async Task<string> ReadLineAsync(Stream input, CancellationToken ct)
    {
        var (line, next) = (new StringBuilder(), new byte[1]);
        while (next[0] != '\n')
        {
            await input.ReadExactlyAsync(next, ct);
            line.Append((char)next[0]);
        }

        return line.ToString().TrimEnd('\r', '\n');
    }

    private static ValueTask WriteAsync(Stream stream, string text, CancellationToken ct) =>
        stream.WriteAsync(Encoding.Latin1.GetBytes(text), ct);
}
