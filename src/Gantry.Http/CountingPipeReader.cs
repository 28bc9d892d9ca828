using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Connections;

namespace Gantry.Http;

/// <summary>Reports each byte of a pipe once, when its reader first sees it.</summary>
internal sealed class CountingPipeReader(PipeReader inner, Action<ReadOnlySequence<byte>> onReceived) : PipeReader
{
    private ReadOnlySequence<byte> _buffer;

    /// <summary>The bytes that the reader has seen and left in the pipe.</summary>
    public long UnconsumedBytes { get; private set; }

    /// <summary>Puts a new reader in place of the connection's input.</summary>
    public static CountingPipeReader Attach(ConnectionContext connection, Action<ReadOnlySequence<byte>> onReceived)
    {
        var reader = new CountingPipeReader(connection.Transport.Input, onReceived);
        connection.Transport = new DuplexPipe(reader, connection.Transport.Output);
        return reader;
    }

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
        UnconsumedBytes = _buffer.IsEmpty ? 0 : _buffer.Slice(consumed).Length;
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
        if (buffer.Length > UnconsumedBytes)
            onReceived(buffer.Slice(UnconsumedBytes));
    }
}
