using System.IO.Pipelines;

namespace Gantry.Http;

/// <summary>Shows a reader the frames that the server writes to a connection.</summary>
internal sealed class Http2FrameWriter(PipeWriter inner, Http2FrameReader frames) : PipeWriter
{
    private Memory<byte> _buffer;

    public override bool CanGetUnflushedBytes => inner.CanGetUnflushedBytes;

    public override long UnflushedBytes => inner.UnflushedBytes;

    public override Memory<byte> GetMemory(int sizeHint = 0) => _buffer = inner.GetMemory(sizeHint);

    public override Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    public override void Advance(int bytes)
    {
        frames.Read(_buffer.Span[..bytes]);
        _buffer = _buffer[bytes..];
        inner.Advance(bytes);
    }

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default) =>
        inner.FlushAsync(cancellationToken);

    public override void CancelPendingFlush() => inner.CancelPendingFlush();

    public override void Complete(Exception? exception = null) => inner.Complete(exception);
}
