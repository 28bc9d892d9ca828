using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;

namespace Gantry.Host.Streams;

/// <summary>Reads streams that have one document in each line.</summary>
public static class LineStreamExtensions
{
    private static readonly StreamPipeReaderOptions Options = new(bufferSize: 32 << 10, leaveOpen: true);

    /// <summary>Yields the lines that have arrived together, without the empty ones. The last one needs no line feed.</summary>
    public static async IAsyncEnumerable<List<T>> ReadLinesAsync<T>(
        this Stream stream,
        Func<ReadOnlySpan<byte>, T> parse,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        var reader = PipeReader.Create(stream, Options);
        try
        {
            while (true)
            {
                var read = await reader.ReadAsync(ct);
                if (read.Buffer.IsEmpty)
                    yield break;

                var (lines, end) = Split(read.Buffer, parse);
                if (read.IsCompleted && lines is [])
                    (lines, end) = ([parse(read.Buffer.ToArray())], read.Buffer.End);
                reader.AdvanceTo(end, read.Buffer.End);
                yield return lines;
            }
        }
        finally
        {
            await reader.CompleteAsync();
        }
    }

    private static (List<T> Lines, SequencePosition End) Split<T>(
        ReadOnlySequence<byte> bytes,
        Func<ReadOnlySpan<byte>, T> parse
    )
    {
        var reader = new SequenceReader<byte>(bytes);
        List<T> lines = [];
        while (reader.TryReadTo(out ReadOnlySpan<byte> line, (byte)'\n'))
        {
            if (!line.IsEmpty)
                lines.Add(parse(line));
        }

        return (lines, reader.Position);
    }
}
