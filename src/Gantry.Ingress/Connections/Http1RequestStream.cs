using System.Runtime.CompilerServices;
using System.Text;
using System.Text.RegularExpressions;
using Gantry.Host.Streams;

namespace Gantry.Ingress.Connections;

/// <summary>
/// An HTTP/1.1 connection to a task, which reports whether an unanswered request has arrived there. If a connection ends
/// without a response, <see cref="SocketsHttpHandler"/> sends a request without a body three more times, whatever its
/// method (findings/socketshttphandler-repeats-a-post.sh). It does not do so if the read throws.
/// </summary>
/// <param name="inner"><paramref name="socket"/>, or TLS on top of it.</param>
internal sealed partial class Http1RequestStream(Stream inner, TaskSocketStream socket) : UnseekableStream
{
    /// <summary>The handler writes a request in the execution context of its caller, and reports its start in no other way.</summary>
    private static readonly AsyncLocal<object?> CurrentRequest = new();

    /// <summary>A read waits on an idle connection, and may end while the next request begins.</summary>
    private readonly Lock _lock = new();
    private ResponseHeadRepairer _head;
    private object? _request;
    private StreamPosition _requestStart;
    private bool _isReused;
    private bool _awaitsResponse;
    private bool _isUnusable;

    /// <summary>Marks what the calling async method writes from now on as one request.</summary>
    public static void BeginRequest() => CurrentRequest.Value = new object();

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public override async ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer,
        CancellationToken cancellationToken = default
    )
    {
        if (CurrentRequest.Value is { } request && request != _request)
            Begin(request);
        await inner.WriteAsync(buffer, cancellationToken);

        // Fail before more of the body is read from the client than can be sent again.
        if (socket.IsClosedByTask && _awaitsResponse && socket.WasClosedBefore(_requestStart))
            throw new UndeliveredRequestException(_isReused);
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        // An empty buffer only waits for data.
        var count = await inner.ReadAsync(buffer, cancellationToken);
        if (!buffer.IsEmpty)
            Observe(buffer.Span[..count]);
        return count;
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            inner.Dispose();
        base.Dispose(disposing);
    }

    private void Begin(object request)
    {
        lock (_lock)
        {
            _isReused = _request is not null;
            if (_isUnusable)
                throw new UndeliveredRequestException(_isReused);
            _request = request;
            _requestStart = socket.Progress;
            _awaitsResponse = true;
        }
    }

    private void Observe(Span<byte> received)
    {
        lock (_lock)
        {
            var isStartOfResponse = _awaitsResponse;
            _awaitsResponse = false;
            if (isStartOfResponse)
                _head.Begin(received);
            else
                _head.Continue(received);
            _isUnusable |= received.IsEmpty || (isStartOfResponse && AnnouncesForbiddenBody(received));
            if (!isStartOfResponse || !received.IsEmpty)
                return;
            if (socket.WasClosedBefore(_requestStart))
                throw new UndeliveredRequestException(_isReused);
            throw new IOException("The task closed the connection without a response.");
        }
    }

    // The handler reads no body after a 204. One that follows anyway would be taken for the next client's response.
    private static bool AnnouncesForbiddenBody(ReadOnlySpan<byte> response) =>
        response.StartsWith("HTTP/1.1 204"u8) && BodyHeader().IsMatch(Encoding.Latin1.GetString(response));

    [GeneratedRegex(@"\n(content-length: *0*[1-9]|transfer-encoding:)", RegexOptions.IgnoreCase)]
    private static partial Regex BodyHeader();
}
