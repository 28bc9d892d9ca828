using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using Gantry.Model.Networks;

namespace Gantry.Ingress.Routing;

/// <summary>
/// One port of one task, with the connections to it. After it has left the configuration, its idle connections close at
/// once and its requests may continue until a timeout.
/// </summary>
internal sealed class Destination : IDisposable
{
    /// <summary>The default of Go's HTTP client, and so of Caddy and Traefik.</summary>
    private const int MaxResponseHeaderKibibytes = 10 << 10;

    /// <summary>
    /// The timeout is long enough for one lost packet. Connections to a removed container time out instead of being
    /// refused.
    /// </summary>
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(2);

    /// <summary>How long a destination to which no connection could be opened is the last choice.</summary>
    private static readonly TimeSpan FailureCooldown = TimeSpan.FromSeconds(5);

    /// <summary>A refusal costs no time, and a task that has just started will listen soon.</summary>
    private static readonly TimeSpan RefusalCooldown = TimeSpan.FromMilliseconds(250);

    private readonly TimeProvider _time;
    private readonly CancellationTokenSource _endedCts;
    private long _failedAt;
    private volatile bool _wasRefused;

    // One reference for being in the configuration, and one for each request.
    private int _uses = 1;

    public Destination(string address, int port, TimeProvider time)
    {
        _time = time;
        _endedCts = new CancellationTokenSource(Timeout.InfiniteTimeSpan, time);
        Ended = _endedCts.Token;
        Prefix = $"http://{NetworkSubnetCalculator.JoinHostPort(address, port)}/";
        Id = Convert.ToHexStringLower(SHA256.HashData(Encoding.ASCII.GetBytes(Prefix)).AsSpan(0, 8));
        var handler = CreateHandler();
        handler.ConnectCallback = ConnectAsync;
        Client = new HttpMessageInvoker(new UnbufferedUploadHandler(handler));
    }

    /// <summary>The URL prefix, for example <c>http://10.128.0.2:8080/</c>.</summary>
    public string Prefix { get; }

    /// <summary>Identifies the destination in cookies without revealing its address.</summary>
    public string Id { get; }

    public VisitorCounters Counters { get; } = new();

    public HttpMessageInvoker Client { get; }

    /// <summary>Cancelled when requests that still run after the destination left the configuration must end.</summary>
    public CancellationToken Ended { get; }

    public int Requests => Volatile.Read(ref _uses) - 1;

    public bool IsFailing =>
        Volatile.Read(ref _failedAt) is var at
        && at != 0
        && _time.GetElapsedTime(at) < (_wasRefused ? RefusalCooldown : FailureCooldown);

    /// <summary>Creates a handler that adds nothing to requests, and changes nothing in responses.</summary>
    [SuppressMessage("Usage", "CA2262", Justification = "The value is in kibibytes.")]
    public static SocketsHttpHandler CreateHandler() =>
        new()
        {
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
            AutomaticDecompression = DecompressionMethods.None,
            EnableMultipleHttp2Connections = true,
            ActivityHeadersPropagator = null,
            MaxResponseHeadersLength = MaxResponseHeaderKibibytes,
            RequestHeaderEncodingSelector = static (_, _) => Encoding.Latin1,
            ResponseHeaderEncodingSelector = static (_, _) => Encoding.Latin1,
        };

    /// <param name="failure">Why no connection could be opened.</param>
    public void MarkFailing(HttpRequestException failure)
    {
        _wasRefused = failure.InnerException is SocketException { SocketErrorCode: SocketError.ConnectionRefused };
        Volatile.Write(ref _failedAt, _time.GetTimestamp());
    }

    public void MarkWorking()
    {
        if (Volatile.Read(ref _failedAt) != 0)
            Volatile.Write(ref _failedAt, 0);
    }

    /// <returns>False if the destination left the configuration and has closed its connections.</returns>
    public bool TryBegin()
    {
        for (var uses = Volatile.Read(ref _uses); uses > 0; )
        {
            var seen = Interlocked.CompareExchange(ref _uses, uses + 1, uses);
            if (seen == uses)
                return true;
            uses = seen;
        }

        return false;
    }

    public void End()
    {
        if (Interlocked.Decrement(ref _uses) == 0)
            Dispose();
    }

    /// <summary>Marks the destination as removed from the configuration.</summary>
    /// <param name="bound">How long active requests may continue.</param>
    public void Retire(TimeSpan bound)
    {
        _endedCts.CancelAfter(bound);
        End();
    }

    public void Dispose()
    {
        Client.Dispose();
        _endedCts.Dispose();
    }

    private async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken ct)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        using var timeoutCts = new CancellationTokenSource(ConnectTimeout, _time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(ct, timeoutCts.Token);
        try
        {
            // Keep-alive is needed because a node that loses power never closes its connections.
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 15);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, 5);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, 3);
            await socket.ConnectAsync(context.DnsEndPoint, linkedCts.Token);
            Counters.CountConnection();
            return new EarlyResponseStream(socket);
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            socket.Dispose();
            throw new TimeoutException(
                $"{context.DnsEndPoint.Host} did not answer within {ConnectTimeout.TotalSeconds:0} s."
            );
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
