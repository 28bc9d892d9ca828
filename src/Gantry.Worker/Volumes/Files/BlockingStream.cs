using System.IO.Pipelines;
using Gantry.Host.Streams;

namespace Gantry.Worker.Volumes.Files;

/// <summary>
/// Lets code that blocks on files use a stream that is only asynchronous. Disposing it leaves that stream open.
/// </summary>
internal sealed class BlockingStream : UnseekableStream
{
    private const int BufferBytes = 1 << 18;

    private readonly Stream _stream;
    private readonly CancellationToken _ct;

    private BlockingStream(Stream stream, CancellationToken ct) => (_stream, _ct) = (stream, ct);

    /// <summary>For a pipe between such work and its reader.</summary>
    public static PipeOptions PipeOptions { get; } =
        new(minimumSegmentSize: 1 << 17, pauseWriterThreshold: 1 << 21, resumeWriterThreshold: 1 << 20);

    /// <summary>
    /// Runs the work on a thread of its own, so that reading a large volume does not delay heartbeats and tasks. The
    /// work must flush what it writes.
    /// </summary>
    public static Task<T> RunAsync<T>(Stream stream, Func<Stream, T> work, CancellationToken ct) =>
        Task.Factory.StartNew(
            () => work(new BufferedStream(new BlockingStream(stream, ct), BufferBytes)),
            ct,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );

    /// <inheritdoc cref="RunAsync{T}"/>
    public static Task RunAsync(Stream stream, Action<Stream> work, CancellationToken ct) =>
        RunAsync(
            stream,
            blocking =>
            {
                work(blocking);
                return true;
            },
            ct
        );

    public override int Read(byte[] buffer, int offset, int count) =>
        _stream.ReadAsync(buffer.AsMemory(offset, count), _ct).AsTask().GetAwaiter().GetResult();

    public override void Write(byte[] buffer, int offset, int count) =>
        _stream.WriteAsync(buffer.AsMemory(offset, count), _ct).AsTask().GetAwaiter().GetResult();
}
