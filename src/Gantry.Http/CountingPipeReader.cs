using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;

namespace Gantry.Http;

/// <summary>Reports each byte of a pipe once, when its reader first sees it.</summary>
internal sealed class CountingPipeReader(PipeReader inner, Action<long> onReceived) : PipeReader
{
    private ReadOnlySequence<byte> _buffer;
    private long _unconsumedBytes;

    public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default) =>
        CountAsync(inner.ReadAsync(cancellationToken));

    public override bool TryRead(out ReadResult result)
    {
        if (!inner.TryRead(out result))
            return false;
        Count(result.Buffer);
        return true;
    }

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        _unconsumedBytes = _buffer.IsEmpty ? 0 : _buffer.Slice(consumed).Length;
        _buffer = default;
        inner.AdvanceTo(consumed, examined);
    }

    public override void CancelPendingRead() => inner.CancelPendingRead();

    public override void Complete(Exception? exception = null) => inner.Complete(exception);

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<ReadResult> CountAsync(ValueTask<ReadResult> reading)
    {
        var result = await reading;
        Count(result.Buffer);
        return result;
    }

    private void Count(ReadOnlySequence<byte> buffer)
    {
        _buffer = buffer;
        var received = buffer.Length - _unconsumedBytes;
        if (received > 0)
            onReceived(received);
    }
}
