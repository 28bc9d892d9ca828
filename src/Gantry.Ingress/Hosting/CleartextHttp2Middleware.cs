using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using Gantry.Http;
using Gantry.Model.Threading;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Gantry.Ingress.Hosting;

/// <summary>
/// Serves HTTP/2 without TLS, as gRPC clients send it, on the port of HTTP/1.1. Without TLS, a listener of Kestrel speaks
/// only one of the two. So a second listener without a socket gets the connections that begin with HTTP/2's preface.
/// </summary>
internal sealed class CleartextHttp2Middleware
{
    private readonly KestrelServerLimits _limits;
    private readonly TimeProvider _time;
    private ConnectionDelegate? _serveHttp2;

    /// <summary>Adds the second listener. Create this before the first one, so that it is ready first.</summary>
    public CleartextHttp2Middleware(KestrelServerOptions kestrel, TimeProvider time)
    {
        _limits = kestrel.Limits;
        _time = time;
        kestrel.Listen(Unbound, listen =>
        {
            listen.Protocols = HttpProtocols.Http2;
            listen.Use(next => _serveHttp2 = next);
        });
    }

    /// <summary>The address of a listener that accepts no connections itself.</summary>
    public static EndPoint Unbound { get; } = new UnboundEndPoint();

    /// <summary>The start of the preface (RFC 9113, 3.4). No request of HTTP/1.1 has this method.</summary>
    private static ReadOnlySpan<byte> Preface => "PRI "u8;

    public async Task InvokeAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        bool isHttp2;
        try
        {
            isHttp2 = await TimeoutRunner.RunAsync(
                _limits.KeepAliveTimeout,
                _time,
                ct => BeginsWithPrefaceAsync(connection.Transport.Input, ct),
                connection
                    .Features.GetRequiredFeature<IConnectionLifetimeNotificationFeature>()
                    .ConnectionClosedRequested
            );
        }
        catch (Exception ex) when (ex is TimeoutException or IOException or OperationCanceledException)
        {
            // Closes the connection.
            return;
        }

        if (isHttp2)
            ConnectionBudget.WatchHttp2(connection, _limits.MaxRequestHeadersTotalSize);
        await (isHttp2 ? _serveHttp2! : next)(connection);
    }

    private static async Task<bool> BeginsWithPrefaceAsync(PipeReader input, CancellationToken ct)
    {
        var read = await input.ReadAtLeastAsync(Preface.Length, ct);
        var isHttp2 = new SequenceReader<byte>(read.Buffer).IsNext(Preface);
        input.AdvanceTo(read.Buffer.Start);
        return isHttp2;
    }

    private sealed class UnboundEndPoint : EndPoint;
}
