using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Microsoft.Extensions.Logging;

namespace Gantry.Http;

/// <summary>
/// Bounds the memory that strangers can make a server hold, with idle connections, unfinished handshakes and headers, and
/// buffered bodies. When a limit is exceeded, the connections that have held the most for the longest time are closed, so a
/// new ordinary request still passes. Addresses play no part, because many visitors share that of a proxy. Thread-safe.
/// </summary>
/// <param name="maxConnections">The limit for connections without an exempt request.</param>
public sealed partial class ConnectionBudget(int maxConnections, TimeProvider time, ILogger<ConnectionBudget> log)
{
    public const long DefaultMaxBytes = 8 << 20;

    /// <summary>How far a listener may read ahead of the server. The budget sees only what the server has read.</summary>
    public const int MaxReadAheadBytes = 64 << 10;

    private static readonly TimeSpan LogInterval = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly HashSet<BudgetedConnection> _connections = [];
    private long _bytes;
    private int _counted;
    private long? _loggedAt;

    /// <summary>The limit for what all connections hold beyond the size of an ordinary request.</summary>
    public long MaxBytes { get; set; } = DefaultMaxBytes;

    /// <summary>
    /// Takes a request out of the budget, because it has valid credentials or has reached a task. Its connection is not
    /// closed while it lasts.
    /// </summary>
    public static void Exempt(HttpContext http) => http.Features.Get<BudgetedRequest>()?.Exempt();

    /// <summary>Reports that what a request has received was passed on, except for this many bytes.</summary>
    public static void ReportProgress(HttpContext http, long keptBytes) =>
        http.Features.Get<BudgetedRequest>()?.Connection.ReportProgress(keptBytes);

    /// <summary>Adds memory that the server holds for a request until it ends or becomes exempt, such as its response.</summary>
    public static void Charge(HttpContext http, long bytes)
    {
        if (http.Features.Get<BudgetedRequest>() is { } request)
            request.Connection.Charge(request, bytes);
    }

    /// <summary>Limits how many requests of one connection do expensive work at once. The others wait, and stay charged.</summary>
    /// <returns>Ends the turn. It may be disposed more than once.</returns>
    public static async Task<IDisposable?> WaitForTurnAsync(HttpContext http) =>
        http.Features.Get<BudgetedRequest>() is { } request
            ? await request.Connection.Turns.AcquireAsync(cancellationToken: http.RequestAborted)
            : null;

    /// <summary>Lets a request that is served inside the process exempt the one that has caused it.</summary>
    public static void Share(HttpContext from, HttpContext to) => to.Features.Set(from.Features.Get<BudgetedRequest>());

    /// <summary>The first middleware for requests.</summary>
    public static async Task ServeRequestAsync(HttpContext http, RequestDelegate next)
    {
        var request = http.Features.Get<BudgetedConnection>()?.BeginRequest(http);
        http.Features.Set(request);
        try
        {
            await next(http);
        }
        finally
        {
            request?.End();
        }
    }

    /// <summary>The first middleware after TLS. See <see cref="WatchHttp2"/>.</summary>
    public static Task ServeTlsConnectionAsync(ConnectionContext context, int maxHeaderBytes, ConnectionDelegate next)
    {
        var protocol = context.Features.GetRequiredFeature<ITlsApplicationProtocolFeature>().ApplicationProtocol;
        if (protocol.Span.SequenceEqual("h2"u8))
            WatchHttp2(context, maxHeaderBytes);
        return next(context);
    }

    /// <summary>
    /// Charges what a connection of HTTP/2 holds outside its requests: a block of headers that is not finished, of which a few
    /// compressed bytes can stand for the limit, and responses that the client does not let the server send.
    /// </summary>
    public static void WatchHttp2(ConnectionContext context, int maxHeaderBytes)
    {
        var connection = context.Features.GetRequiredFeature<BudgetedConnection>();
        var isInBlock = false;
        var received = new Http2FrameReader(Http2FrameReader.ClientPrefaceBytes, frame =>
        {
            if (frame.IsReset)
                connection.EndStream(frame.StreamId);
            if (!frame.HasHeaders || isInBlock != frame.EndsHeaders)
                return;
            isInBlock = !frame.EndsHeaders;
            connection.SetUnfinishedHeaders(isInBlock ? maxHeaderBytes : 0);
        });
        var sent = new Http2FrameReader(prefaceBytes: 0, frame =>
        {
            if (frame.EndsStream)
                connection.EndStream(frame.StreamId);
        });
        CountingPipeReader.Attach(context, bytes =>
        {
            foreach (var segment in bytes)
                received.Read(segment.Span);
        });
        context.Transport = new DuplexPipe(
            context.Transport.Input,
            new Http2FrameWriter(context.Transport.Output, sent)
        );
    }

    /// <summary>The first middleware for connections.</summary>
    public async Task ServeConnectionAsync(ConnectionContext context, ConnectionDelegate next)
    {
        var connection = Open(context, parent: null);
        try
        {
            await next(context);
        }
        finally
        {
            Close(connection);
        }
    }

    /// <summary>The first middleware for connections of HTTP/3. The connection and each of its requests count as one.</summary>
    public async Task ServeQuicConnectionAsync(MultiplexedConnectionContext context, MultiplexedConnectionDelegate next)
    {
        var connection = Open(context, parent: null);
        try
        {
            await using var watched = new BudgetedQuicConnection(context, OpenStream);
            await next(watched);
        }
        finally
        {
            Close(connection);
        }

        void OpenStream(ConnectionContext stream)
        {
            var opened = Open(stream, connection);
            stream.ConnectionClosed.Register(() => Close(opened));
        }
    }

    /// <summary>Changes the totals. Both arguments may be negative.</summary>
    internal void Add(long bytes, int connections)
    {
        if (bytes != 0)
            Interlocked.Add(ref _bytes, bytes);
        if (connections != 0)
            Interlocked.Add(ref _counted, connections);
    }

    /// <summary>Closes connections if a limit is exceeded. The caller must not hold the lock of a connection.</summary>
    internal void Enforce()
    {
        if (Volatile.Read(ref _bytes) <= MaxBytes && Volatile.Read(ref _counted) <= maxConnections)
            return;
        lock (_lock)
        {
            // Each round frees an eighth, so that a flood does not cause a sort for each of its connections.
            if (Volatile.Read(ref _bytes) > MaxBytes)
                EvictWhile(() => Volatile.Read(ref _bytes) > MaxBytes / 8 * 7, usage => usage.Bytes);
            if (Volatile.Read(ref _counted) > maxConnections)
                EvictWhile(() => Volatile.Read(ref _counted) > maxConnections / 8 * 7, usage => usage.Connections);
        }
    }

    private BudgetedConnection Open(BaseConnectionContext context, BudgetedConnection? parent)
    {
        var connection = new BudgetedConnection(context, parent, this, time);
        lock (_lock)
            _connections.Add(connection);
        connection.Open();
        return connection;
    }

    private void Close(BudgetedConnection connection)
    {
        connection.Close();
        lock (_lock)
            _connections.Remove(connection);
    }

    private void EvictWhile(Func<bool> isExceeded, Func<ConnectionUsage, long> getSize)
    {
        var now = time.GetTimestamp();
        var candidates = _connections
            .Select(connection => (Connection: connection, connection.Usage))
            .Where(candidate => getSize(candidate.Usage) > 0)
            .OrderByDescending(candidate => getSize(candidate.Usage) * (double)(now - candidate.Usage.Since + 1));
        foreach (var (connection, _) in candidates)
        {
            if (!isExceeded())
                return;
            connection.Evict();
            if (_loggedAt is { } loggedAt && time.GetElapsedTime(loggedAt) < LogInterval)
                continue;
            _loggedAt = now;
            LogEviction(connection.RemoteEndPoint);
        }
    }

    [LoggerMessage(
        LogLevel.Warning,
        "Clients without credentials hold too many connections or too much memory. Closing the oldest and largest, such as {Client}"
    )]
    private partial void LogEviction(EndPoint? client);
}
