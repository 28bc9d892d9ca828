using System.Net;
using System.Net.Quic;
using System.Net.Sockets;
using Gantry.Host.Files;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Gantry.Ingress.Hosting;

/// <summary>
/// Serves HTTP/3 on the UDP port with the same number as the HTTPS port, if libmsquic is installed. The library cannot
/// inherit a socket, and two processes on one port would receive each other's packets. A new process therefore waits
/// for the old one, and clients use TCP meanwhile.
/// </summary>
internal sealed partial class Http3Listener(
    IPEndPoint address,
    IngressRuntimeFolder folder,
    TimeProvider time,
    ILogger log
)
{
    /// <summary>How long open requests may continue once another process waits for the port.</summary>
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(250);

    private readonly string _altSvc = $"h3=\":{address.Port}\"";
    private readonly FileLock _portLock = FileLock.OpenFile(folder.Http3Lock);
    private volatile bool _isListening;

    /// <param name="https">The descriptor of the listening TCP socket.</param>
    /// <returns>Null if there is no HTTPS socket or libmsquic is missing.</returns>
    public static Http3Listener? CreateForSocket(
        ulong? https,
        IngressRuntimeFolder folder,
        TimeProvider time,
        ILogger log
    )
    {
        if (https is not { } descriptor || !QuicListener.IsSupported)
            return null;
        using var socket = new Socket(new SafeSocketHandle((nint)descriptor, ownsHandle: false));
        return new Http3Listener((IPEndPoint)socket.LocalEndPoint!, folder, time, log);
    }

    /// <summary>Tells clients that came over TLS that they may use HTTP/3 (RFC 9114 3.1.1).</summary>
    public RequestDelegate WithAltSvcHeader(RequestDelegate answer) =>
        http =>
        {
            if (_isListening && http.Request.IsHttps)
                http.Response.Headers.AltSvc = _altSvc;
            return answer(http);
        };

    /// <summary>Blocks until no other process has the port.</summary>
    /// <returns>False if this process was finished first.</returns>
    public bool WaitForPort(CancellationToken finished)
    {
        while (!_portLock.TryAcquire())
        {
            if (finished.WaitHandle.WaitOne(RetryInterval))
                return false;
        }

        return true;
    }

    /// <summary>Call it after <see cref="WaitForPort"/>. The port is bound on the calling thread.</summary>
    /// <param name="create">Returns the server for an address, not started.</param>
    public async Task RunAsync(Func<IPEndPoint, WebApplication> create, CancellationToken finished)
    {
        using var lease = _portLock;
        await using var server = create(address);
        try
        {
            await server.StartAsync(CancellationToken.None);
        }
        catch (Exception ex) when (ex is IOException or SocketException)
        {
            LogNotListening(log, address, ex.Message);
            return;
        }

        _isListening = true;
        await Task.Delay(Timeout.InfiniteTimeSpan, time, finished)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _isListening = false;
        using var timeoutCts = new CancellationTokenSource(DrainTimeout, time);
        await server.StopAsync(timeoutCts.Token);
    }

    [LoggerMessage(LogLevel.Warning, "HTTP/3 is off: cannot listen on UDP {Address}: {Reason}")]
    private static partial void LogNotListening(ILogger log, IPEndPoint address, string reason);
}
