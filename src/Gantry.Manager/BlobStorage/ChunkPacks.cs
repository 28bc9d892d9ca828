using System.Formats.Tar;

namespace Gantry.Manager.BlobStorage;

/// <summary>
/// Finds the chunks of project files in packs. A pack is a blob with the chunks of one upload: a tar file whose entries
/// are named by their digests. With a blob for each chunk, every manager would flush and list each file of a project.
/// </summary>
internal sealed class ChunkPacks(BlobStore blobs)
{
    private readonly Dictionary<string, (string Pack, long Offset, long Bytes)> _chunks = [];

    /// <summary>The same chunks always give the same pack.</summary>
    public static byte[] CreatePack(IEnumerable<(string Digest, byte[] Content)> chunks)
    {
        using var pack = new MemoryStream();
        using (var tar = new TarWriter(pack))
        {
            foreach (var (digest, content) in chunks)
                tar.WriteEntry(
                    new UstarTarEntry(TarEntryType.RegularFile, digest)
                    {
                        DataStream = new MemoryStream(content),
                        ModificationTime = DateTimeOffset.UnixEpoch,
                    }
                );
        }

        return pack.ToArray();
    }

    /// <summary>Reads what the packs contain. Those that are missing or damaged on this manager are left out.</summary>
    public static async Task<ChunkPacks> OpenAsync(BlobStore blobs, IEnumerable<string> packs, CancellationToken ct)
    {
        var opened = new ChunkPacks(blobs);
        foreach (var pack in packs)
        {
            foreach (var (chunk, offset, bytes) in await blobs.ParseAsync(pack, ListEntries, ct) ?? [])
                opened._chunks.TryAdd(chunk, (pack, offset, bytes));
        }

        return opened;
    }

    /// <returns>The digest of a pack that has the chunk; null if none does.</returns>
    public string? FindPack(string chunk) => _chunks.GetValueOrDefault(chunk).Pack;

    /// <param name="chunk">One that <see cref="FindPack"/> finds.</param>
    public async Task<byte[]> ReadAsync(string chunk, CancellationToken ct)
    {
        var (pack, offset, bytes) = _chunks[chunk];
        var content = new byte[bytes];
        await using var file = blobs.OpenRead(pack);
        file.Position = offset;
        await file.ReadExactlyAsync(content, ct);
        return content;
    }

    private static List<(string Chunk, long Offset, long Bytes)> ListEntries(Stream pack)
    {
        using var tar = new TarReader(pack);
        List<(string, long, long)> entries = [];
        while (tar.GetNextEntry() is { } entry)
            entries.Add((entry.Name, entry.DataOffset, entry.Length));
        return entries;
    }
}
