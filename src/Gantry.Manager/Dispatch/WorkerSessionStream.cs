using Gantry.Host.Streams;

namespace Gantry.Manager.Dispatch;

/// <summary>
/// A stream to a worker that ends with the session in which it was opened: a machine that lost power never closes it,
/// and its reader or writer would wait for ever. As after a close, writes are then discarded and reads find the end.
/// </summary>
internal sealed class WorkerSessionStream(Stream stream, CancellationToken ended) : UnseekableStream
{
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, ended);
        try
        {
            return await stream.ReadAsync(buffer, linkedCts.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return 0;
        }
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        new(SendAsync(token => stream.WriteAsync(buffer, token).AsTask(), cancellationToken));

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task FlushAsync(CancellationToken cancellationToken) =>
        SendAsync(stream.FlushAsync, cancellationToken);

    public override async ValueTask DisposeAsync()
    {
        await stream.DisposeAsync();
        await base.DisposeAsync();
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            stream.Dispose();
        base.Dispose(disposing);
    }

    private async Task SendAsync(Func<CancellationToken, Task> send, CancellationToken ct)
    {
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(ct, ended);
        try
        {
            await send(linkedCts.Token);
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            // The caller learns of the end when it reads the answer.
        }
    }
}
