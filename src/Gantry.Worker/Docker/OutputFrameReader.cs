using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using System.Text;

namespace Gantry.Worker.Docker;

/// <summary>
/// Splits the engine's output streams into frames. Without a terminal each frame has a header: source, three zero
/// bytes, length as big-endian 32 bits. Only the Tty setting of the container or exec tells which format a stream has:
/// the content type is unreliable (engine 20.10 sends none for logs).
/// </summary>
/// <param name="createError">Creates the exception for a malformed stream.</param>
internal sealed class OutputFrameReader(Stream stream, Func<string, EngineException> createError)
{
    private const int HeaderLength = 8;
    private const int RawPieceLength = 16 * 1024;
    private const byte EngineErrorStream = 3;

    // The engine splits at 16 KiB. A much longer length means that the stream has no frames, and trusting it would
    // allocate up to 4 GiB.
    private const int MaxFrameLength = 4 * 1024 * 1024;

    private static readonly StreamPipeReaderOptions ReadAhead = new(
        bufferSize: 128 << 10,
        minimumReadSize: 64 << 10,
        leaveOpen: true
    );

    public IAsyncEnumerable<OutputFrame> ReadAsync(bool tty, CancellationToken ct) =>
        tty ? ReadRawAsync(ct) : ReadFramesAsync(ct);

    private async IAsyncEnumerable<OutputFrame> ReadFramesAsync([EnumeratorCancellation] CancellationToken ct)
    {
        // A log has a frame for each line.
        await using var frames = PipeReader.Create(stream, ReadAhead).AsStream();
        var header = new byte[HeaderLength];
        while (await ReadHeaderAsync(frames, header, ct))
        {
            var bytes = await ReadBodyAsync(frames, header, ct);
            if (header[0] == EngineErrorStream)
                throw createError($"Docker closed the stream: {Encoding.UTF8.GetString(bytes).Trim()}");
            yield return new OutputFrame((OutputStreamType)header[0], bytes);
        }
    }

    private async IAsyncEnumerable<OutputFrame> ReadRawAsync([EnumeratorCancellation] CancellationToken ct)
    {
        var buffer = new byte[RawPieceLength];
        while (await stream.ReadAsync(buffer, ct) is > 0 and var count)
            yield return new OutputFrame(OutputStreamType.StandardOutput, buffer.AsSpan(0, count).ToArray());
    }

    private async ValueTask<bool> ReadHeaderAsync(Stream frames, byte[] header, CancellationToken ct)
    {
        var count = await frames.ReadAtLeastAsync(header, HeaderLength, throwOnEndOfStream: false, ct);
        return count switch
        {
            HeaderLength => true,
            0 => false,
            _ => throw createError(
                $"the output ended in the middle of a frame header ({count} of {HeaderLength} bytes)"
            ),
        };
    }

    private async ValueTask<byte[]> ReadBodyAsync(Stream frames, byte[] header, CancellationToken ct)
    {
        var length = BinaryPrimitives.ReadUInt32BigEndian(header.AsSpan(4));
        if (header[0] is < 1 or > EngineErrorStream || length > MaxFrameLength)
            throw createError(
                $"the output is not in Docker's stream format (it starts with {Convert.ToHexString(header)})"
            );

        var bytes = GC.AllocateUninitializedArray<byte>((int)length);
        var count = await frames.ReadAtLeastAsync(bytes, bytes.Length, throwOnEndOfStream: false, ct);
        return count == bytes.Length
            ? bytes
            : throw createError($"the output ended in the middle of a frame ({count} of {length} bytes)");
    }
}

/// <summary>
/// A piece of a process's output as the engine sent it: at most 16 KiB of a line in logs, any size elsewhere. The
/// receiver owns the bytes.
/// </summary>
internal readonly record struct OutputFrame(OutputStreamType Source, ReadOnlyMemory<byte> Bytes);

/// <summary>The output that a process wrote to. With a terminal everything is standard output.</summary>
internal enum OutputStreamType
{
    StandardOutput = 1,
    StandardError = 2,
}
