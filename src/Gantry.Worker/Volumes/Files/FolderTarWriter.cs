using System.Globalization;
using System.IO.Pipelines;
using System.Text;
using Gantry.Host.Files;
using Microsoft.Win32.SafeHandles;

namespace Gantry.Worker.Volumes.Files;

/// <summary>
/// Writes a folder as a tar archive, which <c>tar --xattrs --xattrs-include='*' -x</c> extracts with all metadata.
/// </summary>
internal sealed class FolderTarWriter(Stream archive)
{
    private static readonly byte[] Zeros = new byte[TarFormat.BlockBytes];

    private readonly byte[] _buffer = new byte[1 << 17];

    /// <summary>
    /// Writes the archive of a folder while <paramref name="read"/> consumes it. A failure is thrown by its stream.
    /// </summary>
    public static async Task PipeAsync(FolderHandle root, Func<Stream, Task> read, CancellationToken ct)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var pipe = new Pipe(BlockingStream.PipeOptions);
        var writing = WriteAsync();
        try
        {
            await read(pipe.Reader.AsStream());
        }
        finally
        {
            await stop.CancelAsync();
            await writing;
            await pipe.Reader.CompleteAsync();
        }

        async Task WriteAsync()
        {
            var work = BlockingStream.RunAsync(
                pipe.Writer.AsStream(),
                archive => new FolderTarWriter(archive).Write(root, stop.Token),
                stop.Token
            );
            await work.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await pipe.Writer.CompleteAsync(
                work.IsCanceled ? new OperationCanceledException() : work.Exception?.InnerException
            );
        }
    }

    /// <summary>
    /// Writes the whole archive, with <see cref="VolumeArchiveChecksum.Root"/> as the name of the folder.
    /// </summary>
    /// <exception cref="IOException">The folder cannot be read.</exception>
    public void Write(FolderHandle root, CancellationToken ct)
    {
        FolderScanner.Scan(root, WriteEntry, ct);
        archive.Write(new byte[2 * TarFormat.BlockBytes]);
        archive.Flush();
    }

    private void WriteEntry(ScannedFile file)
    {
        // Tar has no type for sockets. The program that listens on one creates it again.
        var entry = file.Entry;
        if (file.Status.Type == FileEntryType.Socket)
            return;
        var name =
            ToArchivePath(entry.Path) + (entry is { Type: FileEntryType.Directory, Path.Length: > 0 } ? "/" : "");
        var extents = file.Content is { } content ? FileExtent.FindAll(content, entry.Bytes) : [];
        var dataBytes = extents.Sum(e => e.Length);
        var map = dataBytes < entry.Bytes ? CreateSparseMap(extents, entry.Bytes) : [];
        var records = CreateRecords(entry, name, map.Length + dataBytes, isSparse: map.Length > 0);

        if (records.Length > 0)
        {
            WriteHeader(entry, "PaxHeader", TarFormat.ExtendedHeader, records.Length);
            archive.Write(records);
            WritePadding(records.Length);
        }

        WriteHeader(
            entry,
            map.Length > 0 ? $"{name}.sparse" : name,
            (byte)('0' + Array.IndexOf(TarFormat.Types, entry.Type)),
            map.Length + dataBytes
        );
        archive.Write(map);
        if (file.Content is not null)
            WriteContent(file.Content, extents);
        WritePadding(dataBytes);
    }

    private static string ToArchivePath(string path) => $"{VolumeArchiveChecksum.Root}/{path}";

    private static string GetLinkName(FileEntry entry) =>
        entry.Type == FileEntryType.HardLink ? ToArchivePath(entry.LinkTarget) : entry.LinkTarget;

    /// <summary>Formats what the fields of a header cannot hold.</summary>
    private static byte[] CreateRecords(FileEntry entry, string name, long size, bool isSparse)
    {
        var records = new StringBuilder();
        if (isSparse)
        {
            Add(TarFormat.SparseMajor, "1");
            Add(TarFormat.SparseMinor, "0");
            Add(TarFormat.SparseName, name);
            Add(TarFormat.SparseSize, $"{entry.Bytes}");
        }
        else
            AddText("path", name, TarFormat.Name);

        AddNumber("size", size, TarFormat.Size);
        AddNumber("uid", entry.User, TarFormat.User);
        AddNumber("gid", entry.Group, TarFormat.Group);
        var (seconds, nanoseconds) = entry.ModifiedAt;
        if (nanoseconds > 0 || !Fits(seconds, TarFormat.ModifiedAt))
            Add("mtime", (seconds + (nanoseconds / 1e9m)).ToString(CultureInfo.InvariantCulture));
        foreach (var (attribute, value) in entry.Attributes)
            Add(TarFormat.AttributePrefix + attribute.Replace("%", "%25").Replace("=", "%3D"), value);
        AddText("linkpath", GetLinkName(entry), TarFormat.LinkName);
        return Encoding.Latin1.GetBytes(records.ToString());

        void Add(string key, string value) => records.Append(FormatRecord($" {key}={value}\n"));

        void AddText(string key, string text, Range field)
        {
            if (text.Length > GetLength(field))
                Add(key, text);
        }

        void AddNumber(string key, long number, Range field)
        {
            if (!Fits(number, field))
                Add(key, $"{number}");
        }
    }

    private static int GetLength(Range field) => field.End.Value - field.Start.Value;

    // A number is octal, and a zero byte follows it.
    private static bool Fits(long number, Range field) => number >= 0 && number >> (3 * (GetLength(field) - 1)) == 0;

    // A record begins with its length, which includes the digits of that length.
    private static string FormatRecord(string text)
    {
        var length = text.Length;
        while ($"{length}".Length + text.Length != length)
            length++;
        return $"{length}{text}";
    }

    // The last, empty extent gives the file its length if it ends with a hole.
    private static byte[] CreateSparseMap(List<FileExtent> extents, long bytes)
    {
        var text =
            $"{extents.Count + 1}\n{string.Concat(extents.Select(e => $"{e.Offset}\n{e.Length}\n"))}{bytes}\n0\n";
        return Encoding.Latin1.GetBytes(text + new string('\0', TarFormat.GetPadding(text.Length)));
    }

    // Values that do not fit into a field are in the records too, and these take precedence.
    private void WriteHeader(FileEntry entry, string name, byte typeFlag, long size)
    {
        var header = new byte[TarFormat.BlockBytes];
        SetText(TarFormat.Name, name);
        SetNumber(TarFormat.Mode, entry.Mode);
        SetNumber(TarFormat.User, entry.User);
        SetNumber(TarFormat.Group, entry.Group);
        SetNumber(TarFormat.Size, size);
        SetNumber(TarFormat.ModifiedAt, entry.ModifiedAt.Seconds);
        header[TarFormat.TypeFlag] = typeFlag;
        SetText(TarFormat.LinkName, GetLinkName(entry));
        SetText(TarFormat.Magic, "ustar\000");
        SetNumber(TarFormat.DeviceMajor, entry.DeviceMajor);
        SetNumber(TarFormat.DeviceMinor, entry.DeviceMinor);
        header.AsSpan(TarFormat.Checksum).Fill((byte)' ');
        var sum = 0;
        foreach (var value in header)
            sum += value;
        SetText(TarFormat.Checksum, Convert.ToString(sum, 8).PadLeft(6, '0') + '\0');
        archive.Write(header);

        void SetText(Range field, string text) =>
            Encoding.Latin1.GetBytes(text.AsSpan(0, Math.Min(text.Length, GetLength(field))), header.AsSpan(field));

        void SetNumber(Range field, long number)
        {
            number = Fits(number, field) ? number : 0;
            for (var index = field.End.Value - 2; index >= field.Start.Value; index--, number >>= 3)
                header[index] = (byte)('0' + (number & 7));
        }
    }

    private void WriteContent(SafeFileHandle content, List<FileExtent> extents)
    {
        foreach (var part in extents.SelectMany(e => e.Split(_buffer.Length)))
        {
            FileExtent.Read(content, _buffer.AsSpan(0, (int)part.Length), part.Offset);
            archive.Write(_buffer, 0, (int)part.Length);
        }
    }

    private void WritePadding(long length) => archive.Write(Zeros, 0, TarFormat.GetPadding(length));
}
