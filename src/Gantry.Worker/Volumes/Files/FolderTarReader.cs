using System.Globalization;
using System.Text;
using Gantry.Host.Files;

namespace Gantry.Worker.Volumes.Files;

/// <summary>
/// Extracts a volume backup: one by <see cref="FolderTarWriter"/>, or one that the Docker Engine wrote.
/// </summary>
internal sealed class FolderTarReader(Stream archive)
{
    private const int MaxRecordBytes = 1 << 24;

    private readonly byte[] _buffer = new byte[1 << 17];

    /// <summary>Extracts all entries, and returns when they are on the disk.</summary>
    /// <exception cref="IOException">The folder cannot be written, or the archive ends early.</exception>
    /// <exception cref="InvalidDataException">
    /// The archive is invalid, or has an entry outside of the volume.
    /// </exception>
    public void Extract(FolderHandle root, CancellationToken ct)
    {
        using var trail = new FolderTrail(root);
        var flush = new EarlyFlush(root);
        var (writer, folders) = (new FolderWriter(root, trail), new List<FileEntry>());
        try
        {
            while (ReadEntry() is var (entry, extents))
            {
                ct.ThrowIfCancellationRequested();
                flush.AddEntry();
                if (entry.Type == FileEntryType.File)
                {
                    ExtractFile(writer, flush, entry, extents);
                    continue;
                }

                writer.Create(entry);
                if (entry.Type == FileEntryType.Directory)
                    folders.Add(entry);
                else if (entry.Type != FileEntryType.HardLink)
                    writer.SetMetadata(entry);
            }
        }
        catch (Exception ex) when (ex is FormatException or OverflowException or ArgumentException)
        {
            throw new InvalidDataException($"The backup is not a valid tar archive: {ex.Message}", ex);
        }

        // Folders come last, because creating an entry changes the time of its folder and inherits its default ACL.
        foreach (var folder in Enumerable.Reverse(folders))
            writer.SetMetadata(folder);
        root.FlushFileSystem();
    }

    private void ExtractFile(FolderWriter writer, EarlyFlush flush, FileEntry entry, List<FileExtent> extents)
    {
        using var file = writer.CreateFile(entry.Path);
        if (extents is not [.., { Length: > 0 } last] || last.End != entry.Bytes)
            RandomAccess.SetLength(file, entry.Bytes);
        foreach (var part in extents.SelectMany(e => e.Split(_buffer.Length)))
        {
            archive.ReadExactly(_buffer, 0, (int)part.Length);
            RandomAccess.Write(file, _buffer.AsSpan(0, (int)part.Length), part.Offset);
            flush.Add(part.Length);
        }

        archive.ReadExactly(_buffer, 0, TarFormat.GetPadding(extents.Sum(e => e.Length)));
        writer.SetMetadata(entry, file);
    }

    /// <returns>Null at the end. The data of the extents follows in the archive.</returns>
    private (FileEntry Entry, List<FileExtent> Extents)? ReadEntry()
    {
        var records = new Dictionary<string, string>(StringComparer.Ordinal);
        while (ReadText(TarFormat.BlockBytes) is var header && header.AsSpan().ContainsAnyExcept('\0'))
        {
            var flag = (byte)header[TarFormat.TypeFlag];
            if (flag is not (TarFormat.ExtendedHeader or TarFormat.GlobalHeader))
                return CreateEntry(header, records);
            var length = ParseNumber(header[TarFormat.Size]);
            var text =
                length <= MaxRecordBytes
                    ? ReadText((int)length)
                    : throw new FormatException("An extended header is too large.");
            ReadText(TarFormat.GetPadding(length));
            if (flag == TarFormat.ExtendedHeader)
                ParseRecords(text, records);
        }

        return null;
    }

    private (FileEntry, List<FileExtent>) CreateEntry(string header, Dictionary<string, string> records)
    {
        var type = TarFormat.Types.ElementAt(Math.Max(0, header[TarFormat.TypeFlag] - '0'));
        var name = records.GetValueOrDefault(TarFormat.SparseName)
            ?? records.GetValueOrDefault("path")
            ?? $"{ParseText(header[TarFormat.Prefix])}/{ParseText(header[TarFormat.Name])}".TrimStart('/');
        var link = records.GetValueOrDefault("linkpath") ?? ParseText(header[TarFormat.LinkName]);
        var isSparse = records.ContainsKey(TarFormat.SparseMajor);
        var time = GetNumber("mtime", TarFormat.ModifiedAt);
        var entry = new FileEntry(ToVolumePath(name), type)
        {
            Mode = (int)ParseNumber(header[TarFormat.Mode]) & 0xfff,
            User = (uint)GetNumber("uid", TarFormat.User),
            Group = (uint)GetNumber("gid", TarFormat.Group),
            ModifiedAt = new FileTime((long)decimal.Floor(time), (uint)((time - decimal.Floor(time)) * 1e9m)),
            Bytes = (long)GetNumber(isSparse ? TarFormat.SparseSize : "size", TarFormat.Size),
            LinkTarget = type == FileEntryType.HardLink ? ToVolumePath(link) : link,
            DeviceMajor = (uint)ParseNumber(header[TarFormat.DeviceMajor]),
            DeviceMinor = (uint)ParseNumber(header[TarFormat.DeviceMinor]),
            Attributes = GetAttributes(records),
        };
        return (entry, isSparse ? ReadSparseMap() : [new FileExtent(0, entry.Bytes)]);

        decimal GetNumber(string key, Range field) =>
            records.TryGetValue(key, out var text)
                ? decimal.Parse(text, CultureInfo.InvariantCulture)
                : ParseNumber(header[field]);
    }

    private static List<(string, string)> GetAttributes(Dictionary<string, string> records) =>
        [
            .. from record in records
            where record.Key.StartsWith(TarFormat.AttributePrefix, StringComparison.Ordinal)
            select (
                record.Key[TarFormat.AttributePrefix.Length..].Replace("%3D", "=").Replace("%25", "%"),
                record.Value
            ),
        ];

    private List<FileExtent> ReadSparseMap()
    {
        var (numbers, rest) = (new List<long>(), "");
        while (numbers.Count == 0 || numbers.Count <= 2 * numbers[0])
        {
            var lines = (rest + ReadText(TarFormat.BlockBytes)).Split('\n');
            numbers.AddRange(
                lines.Length > 1
                    ? lines[..^1].Select(line => long.Parse(line, CultureInfo.InvariantCulture))
                    : throw new FormatException("A sparse map is invalid.")
            );
            rest = lines[^1];
        }

        return [.. numbers.Skip(1).Take(2 * (int)numbers[0]).Chunk(2).Select(pair => new FileExtent(pair[0], pair[1]))];
    }

    private static void ParseRecords(string text, Dictionary<string, string> records)
    {
        for (var index = 0; index < text.Length; )
        {
            var space = text.IndexOf(' ', index);
            var end = index + int.Parse(text[index..space], CultureInfo.InvariantCulture);
            var record = text[(space + 1)..(end - 1)];
            var equals = record.IndexOf('=', StringComparison.Ordinal);
            records[record[..equals]] = record[(equals + 1)..];
            index = end;
        }
    }

    private static string ToVolumePath(string name) =>
        $"{name}/".StartsWith($"{VolumeArchiveChecksum.Root}/", StringComparison.Ordinal)
            ? name[VolumeArchiveChecksum.Root.Length..].Trim('/')
            : throw new InvalidDataException($"The backup has the entry '{name}', which is outside of the volume.");

    private static string ParseText(string field) => field.Split('\0', 2)[0];

    private static long ParseNumber(string field) =>
        field.Trim(' ', '\0') is { Length: > 0 } digits ? Convert.ToInt64(digits, 8) : 0;

    private string ReadText(int length)
    {
        var bytes = length <= _buffer.Length ? _buffer.AsSpan(0, length) : new byte[length];
        archive.ReadExactly(bytes);
        return Encoding.Latin1.GetString(bytes);
    }
}
