using System.IO.Pipelines;

namespace Gantry.Host.Streams;

/// <summary>
/// Combines two streams into one: reads come from <paramref name="input"/>, writes go to <paramref name="output"/>.
/// </summary>
public sealed class DuplexStream(Stream input, Stream output) : UnseekableStream
{
    // Images pass through: in the default's blocks of 4 KB that takes twice the CPU.
    private static readonly PipeOptions LargeBlocks = new(
        minimumSegmentSize: 1 << 16,
        pauseWriterThreshold: 1 << 20,
        resumeWriterThreshold: 1 << 19,
        useSynchronizationContext: false
    );

    /// <summary>Creates two connected in-process streams. A writer waits for a slow reader, as on a network.</summary>
    public static (Stream One, Stream Other) CreatePair()
    {
        var forth = new Pipe(LargeBlocks);
        var back = new Pipe(LargeBlocks);
        return (
            new DuplexStream(back.Reader.AsStream(), forth.Writer.AsStream()),
            new DuplexStream(forth.Reader.AsStream(), back.Writer.AsStream())
        );
    }

    /// <summary>
    /// Copies in both directions until either side closes its own, which means that it has sent everything or left.
    /// </summary>
    public static async Task JoinAsync(Stream one, Stream other, CancellationToken ct)
    {
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(ct);
        Task[] ways = [one.CopyToAsync(other, linkedCts.Token), other.CopyToAsync(one, linkedCts.Token)];
        var first = await Task.WhenAny(ways);
        await linkedCts.CancelAsync();
        await Task.WhenAll(ways)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        await first;
    }

    public override int Read(byte[] buffer, int offset, int count) => input.Read(buffer, offset, count);

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        input.ReadAsync(buffer, cancellationToken);

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override void Write(byte[] buffer, int offset, int count) => output.Write(buffer, offset, count);

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        output.WriteAsync(buffer, cancellationToken);

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override void Flush() => output.Flush();

    public override Task FlushAsync(CancellationToken cancellationToken) => output.FlushAsync(cancellationToken);

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            output.Dispose();
            input.Dispose();
        }

        base.Dispose(disposing);
    }
}
