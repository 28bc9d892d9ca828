using System.Buffers;
using System.Runtime.CompilerServices;
using System.Text;

namespace Gantry.Worker.Docker;

/// <summary>
/// Joins the log pieces of one output to full lines. The engine splits a line every 16 KiB, even within a character,
/// and writes an RFC 3339 time and a space before each piece; for a terminal's output it does not mark the pieces.
/// </summary>
internal sealed class LogLineAssembler(bool tty)
{
    /// <summary>The maximum line length in bytes, so that an endless line cannot fill the worker's memory.</summary>
    private const int MaxLineLength = 1 << 20;

    private const byte LineFeed = (byte)'\n';

    // Length of a timestamp with as many digits as a DateTimeOffset can hold, without its Z.
    private const int TicksEnd = 27;

    private readonly ArrayBufferWriter<byte> _pending = new();
    private DateTimeOffset _timestamp;
    private long _dropped;

    /// <summary>Joins the frames of a container's logs, which must have timestamps.</summary>
    /// <returns>For each frame the lines that it completes, and at the end those without a line end.</returns>
    public static async IAsyncEnumerable<IReadOnlyList<OutputLine>> ReadAsync(
        IAsyncEnumerable<OutputFrame> frames,
        bool tty,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        var outputs = new SortedDictionary<OutputStreamType, LogLineAssembler>();
        await foreach (var frame in frames.WithCancellation(ct))
        {
            if (!outputs.TryGetValue(frame.Source, out var lines))
                outputs[frame.Source] = lines = new LogLineAssembler(tty);
            yield return lines
                .Add(frame.Bytes.Span)
                .ConvertAll(line => new OutputLine(frame.Source, line.At, line.Text));
        }

        yield return
        [
            .. from output in outputs
            let rest = output.Value.Flush()
            where rest is not null
            select new OutputLine(output.Key, rest.Value.At, rest.Value.Text),
        ];
    }

    /// <returns>The lines that this piece completes.</returns>
    public List<(DateTimeOffset At, string Text)> Add(ReadOnlySpan<byte> piece)
    {
        if (!tty)
        {
            var timestamp = ReadTimestamp(ref piece);
            if (_pending.WrittenCount == 0)
                _timestamp = timestamp;
        }

        var lines = new List<(DateTimeOffset, string)>();
        for (var end = piece.IndexOf(LineFeed); end >= 0; end = piece.IndexOf(LineFeed))
        {
            AppendPending(piece[..end]);
            lines.Add(TakeLine());
            piece = piece[(end + 1)..];
        }

        AppendPending(piece);
        return lines;
    }

    /// <returns>The last line if it has no line end; null if there is none.</returns>
    public (DateTimeOffset At, string Text)? Flush() => _pending.WrittenCount > 0 ? TakeLine() : null;

    private void AppendPending(ReadOnlySpan<byte> text)
    {
        var retained = Math.Min(text.Length, MaxLineLength - _pending.WrittenCount);
        _pending.Write(text[..retained]);
        _dropped += text.Length - retained;
    }

    private (DateTimeOffset At, string Text) TakeLine()
    {
        var line = _pending.WrittenSpan;
        if (tty)
            _timestamp = ReadTimestamp(ref line);

        var stamp = _pending.WrittenSpan[..^line.Length];
        var text = Encoding.UTF8.GetString(stamp.IsEmpty ? line : Without(stamp, line)).TrimEnd('\r');
        if (_dropped > 0)
            text += $" [{_dropped} more bytes; read them with 'docker logs' on the node]";
        _pending.ResetWrittenCount();
        _dropped = 0;
        return (_timestamp, text);
    }

    // All pieces of a line have its time, to the nanosecond. Their lengths would not find them: the engine replaces a
    // character that it has cut with more bytes.
    private static ReadOnlySpan<byte> Without(ReadOnlySpan<byte> stamp, ReadOnlySpan<byte> line)
    {
        if (line.IndexOf(stamp) < 0)
            return line;
        var joined = new ArrayBufferWriter<byte>(line.Length);
        foreach (var piece in line.Split(stamp))
            joined.Write(line[piece]);
        return joined.WrittenSpan;
    }

    /// <param name="text">Set to the text after the time.</param>
    private static DateTimeOffset ReadTimestamp(ref ReadOnlySpan<byte> text)
    {
        var space = text.IndexOf((byte)' ');
        var stamp = space < 0 ? text.TrimEnd(LineFeed) : text[..space];
        if (!DateTimeOffset.TryParse(TruncateTimestamp(Encoding.ASCII.GetString(stamp)), out var timestamp))
            return default;
        text = space < 0 ? text[stamp.Length..] : text[(space + 1)..];
        return timestamp;
    }

    // Parsing would round the extra digits, and with a time later than its line, --since would skip that line.
    private static string TruncateTimestamp(string stamp) =>
        stamp.Length > TicksEnd && stamp[^1] == 'Z' ? $"{stamp[..TicksEnd]}Z" : stamp;
}

/// <summary>A line that a container wrote, without its end.</summary>
internal readonly record struct OutputLine(OutputStreamType Source, DateTimeOffset At, string Text);
