using Gantry.Host.Streams;

namespace Gantry.Worker.Session.Https;

/// <summary>
/// A bidirectional stream over one request: writes go to the request body, reads come from the response body.
/// </summary>
internal sealed class HttpDuplexStream(
    Stream answer,
    Stream request,
    PushStreamContent body,
    HttpResponseMessage response,
    TimeProvider time
) : UnseekableStream
{
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Disposed with the stream; null if others use the connection too.</summary>
    public ManagerConnection? Connection { private get; init; }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        answer.ReadAsync(buffer, cancellationToken);

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    // Flush immediately, so that clients following a log get each line as it is written.
    public override async ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer,
        CancellationToken cancellationToken = default
    )
    {
        await request.WriteAsync(buffer, cancellationToken);
        await request.FlushAsync(cancellationToken);
    }

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    /// <summary>
    /// Ends the request and waits until the other side has received it: closing at once would lose data in transit.
    /// </summary>
    public override async ValueTask DisposeAsync()
    {
        body.Close();
        using var timeoutCts = new CancellationTokenSource(CloseTimeout, time);
        try
        {
            await answer.CopyToAsync(Null, timeoutCts.Token);
        }
        catch (Exception ex) when (ex is IOException or HttpRequestException or OperationCanceledException)
        {
            // The other side disconnected first or hangs, so the rest can be dropped.
        }

        await base.DisposeAsync();
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            body.Close();
            response.Dispose();
            Connection?.Dispose();
        }

        base.Dispose(disposing);
    }
}
