using System.Buffers.Text;
using System.IO.Compression;
using System.Text;
using Gantry.Model.Api;

namespace Gantry.Worker.ContainerLogs;

/// <summary>Writes and reads a kept log: gzip of lines with the time, the stream or the kind of a gap, and the text.</summary>
internal sealed class KeptLogFile(string path) : IDisposable
{
    private const int TimeLength = 28;
    private const int BufferLength = 32 << 10;
    private static readonly string[] Tags = ["stdout", "stderr", LogLine.Discarded, LogLine.Damaged];

    private FileStream? _file;
    private StreamWriter? _writer;

    public int Lines { get; private set; }

    public DateTimeOffset First { get; private set; } = DateTimeOffset.MaxValue;

    public DateTimeOffset Last { get; private set; }

    /// <summary>The compressed bytes so far, without those in buffers.</summary>
    public long Bytes => _file?.Position ?? 0;

    /// <summary>Reads as far as possible. If the file is damaged, the last line says so.</summary>
    public static IEnumerable<LogLine> Read(string path, KeptLog log, string node)
    {
        var name = log.Owner.GetTaskName(node);
        using var texts = ReadTexts(path).GetEnumerator();
        var count = 0;
        bool isBroken;
        for (; TryMoveNext(texts, out isBroken) && Parse(texts.Current, name) is { } line; count++)
            yield return line;

        // GZipStream reports a wrong checksum, but not a file that ends early.
        if (isBroken || count != log.Lines)
            yield return LogLine.CreateGap(
                name,
                log.Last,
                LogLine.Damaged,
                $"The kept log of task {log.Owner.TaskId.Value.Shown} on node {node} is damaged. {count} of {log.Lines} lines could be read."
            );
    }

    /// <summary>Adds a line. The first one creates the file.</summary>
    public void Write(LogLine line)
    {
        _file ??= new FileStream(path, FileMode.CreateNew, FileAccess.Write, FileShare.None, bufferSize: 0);
        _writer ??= new StreamWriter(
            new GZipStream(_file, new ZLibCompressionOptions { CompressionLevel = 2 }, leaveOpen: true),
            bufferSize: BufferLength
        );
        _writer.Write($"{line.At.UtcDateTime:O} {line.Kind ?? line.Stream} {line.Text}\n");
        Lines++;
        First = line.At < First ? line.At : First;
        Last = line.At > Last ? line.At : Last;
    }

    /// <summary>Ends the file, and writes it to the disk.</summary>
    public void Complete()
    {
        _writer?.Dispose();
        _file?.Flush(flushToDisk: true);
        _file?.Dispose();
    }

    /// <summary>Deletes the file, unless it was moved.</summary>
    public void Dispose()
    {
        if (_file is null)
            return;
        using (_file)
        using (_writer)
            File.Delete(path);
    }

    // ReadLine would also split at the carriage returns of a progress bar.
    private static IEnumerable<ReadOnlyMemory<byte>> ReadTexts(string path)
    {
        using var stream = new GZipStream(File.OpenRead(path), CompressionMode.Decompress);
        var (buffer, length) = (new byte[BufferLength], 0);
        while (stream.Read(buffer.AsSpan(length)) is > 0 and var count)
        {
            var rest = buffer.AsMemory(0, length + count);
            while (rest.Span.IndexOf((byte)'\n') is >= 0 and var end)
            {
                yield return rest[..end];
                rest = rest[(end + 1)..];
            }

            length = rest.Length;
            if (length == buffer.Length)
                buffer = new byte[2 * length];
            rest.CopyTo(buffer);
        }
    }

    private static bool TryMoveNext(IEnumerator<ReadOnlyMemory<byte>> texts, out bool isBroken)
    {
        isBroken = false;
        try
        {
            return texts.MoveNext();
        }
        catch (Exception ex) when (ex is IOException or InvalidDataException or UnauthorizedAccessException)
        {
            isBroken = true;
            return false;
        }
    }

    private static LogLine? Parse(ReadOnlyMemory<byte> line, string name)
    {
        if (
            line.Length <= TimeLength
            || !Utf8Parser.TryParse(line.Span[..TimeLength], out DateTimeOffset at, out _, 'O')
        )
            return null;
        var rest = line.Span[(TimeLength + 1)..];
        foreach (var tag in Tags)
        {
            if (rest.Length <= tag.Length || !Ascii.Equals(rest[..tag.Length], tag))
                continue;
            var text = Encoding.UTF8.GetString(rest[(tag.Length + 1)..]);
            return tag is LogLine.Discarded or LogLine.Damaged
                ? LogLine.CreateGap(name, at, tag, text)
                : new LogLine(name, tag, at, text);
        }

        return null;
    }
}
