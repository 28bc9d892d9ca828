using System.Formats.Tar;
using System.IO.Compression;
using System.Text.Json;
using Gantry.Cli.Output;

namespace Gantry.Cli.Commands.Delivery.Bundles;

/// <summary>Reads a file of <see cref="BundleFileWriter"/>.</summary>
/// <param name="file">Seekable. The caller keeps it open while it uses the reader.</param>
internal sealed class BundleFileReader(Stream file, string name)
{
    private readonly Dictionary<string, Stream> _entries = [];

    /// <summary>Whether the file has the entries of a bundle. Its content is not verified.</summary>
    public static async Task<bool> IsBundleAsync(string path, CancellationToken ct)
    {
        await using var file = File.OpenRead(path);
        var reader = new BundleFileReader(file, path);
        try
        {
            await reader.ListEntriesAsync(ct);
            return reader._entries.ContainsKey(BundleFileWriter.IndexName);
        }
        catch (Exception ex) when (IsDamage(ex))
        {
            return false;
        }
    }

    /// <summary>Reads the whole file, and compares it with its checksums.</summary>
    /// <exception cref="CliException">The file is damaged, incomplete or no bundle.</exception>
    public async Task<BundleIndex> VerifyAsync(CancellationToken ct)
    {
        try
        {
            await ListEntriesAsync(ct);
            using var reader = new StreamReader(Open(BundleFileWriter.ChecksumsName), leaveOpen: true);
            var checksums = (await reader.ReadToEndAsync(ct)).Split('\n').ToHashSet();
            foreach (var path in _entries.Keys.Except([BundleFileWriter.ChecksumsName]))
            {
                var line = await BundleFileWriter.FormatChecksumAsync(path, Open(path), ct);
                if (!checksums.Contains(line.TrimEnd('\n')))
                    throw new InvalidDataException($"The checksum of {path} does not match.");
            }

            return await ReadIndexAsync(ct);
        }
        catch (Exception ex) when (IsDamage(ex))
        {
            throw new CliException(
                ExitCode.Validation,
                $"{name} is damaged, or is not a bundle. {ex.Message}",
                "Copy the file again. Nothing was loaded.",
                ex
            );
        }
    }

    /// <summary>Opens the archive of an image, after <see cref="VerifyAsync"/>. Only one can be read at a time.</summary>
    public Stream OpenImage(BundledImage image) =>
        new GZipStream(Open(image.Path), CompressionMode.Decompress, leaveOpen: true);

    /// <summary>Returns a chunk of the project's files, after <see cref="VerifyAsync"/>.</summary>
    public byte[] ReadChunk(string digest)
    {
        var entry = Open(BundleIndex.GetChunkPath(digest));
        var content = new byte[entry.Length];
        entry.ReadExactly(content);
        return content;
    }

    private static bool IsDamage(Exception failure) =>
        failure
            is InvalidDataException
                or EndOfStreamException
                or JsonException
                or FormatException
                or OverflowException;

    private async Task ListEntriesAsync(CancellationToken ct)
    {
        await using var tar = new TarReader(file, leaveOpen: true);
        while (await tar.GetNextEntryAsync(copyData: false, ct) is { } entry)
            _entries[entry.Name] = entry.DataStream ?? Stream.Null;
    }

    private async Task<BundleIndex> ReadIndexAsync(CancellationToken ct)
    {
        var json = Open(BundleFileWriter.IndexName);
        if (
            await JsonSerializer.DeserializeAsync(json, BundleJsonContext.Default.BundleIndex, ct)
            is not { Version: BundleIndex.CurrentVersion } index
        )
            throw new InvalidDataException("It needs a newer version of Gantry.");
        foreach (var image in index.Images)
            Open(image.Path);
        return index;
    }

    private Stream Open(string path)
    {
        var content = _entries.GetValueOrDefault(path) ?? throw new InvalidDataException($"It has no {path}.");
        content.Position = 0;
        return content;
    }
}
