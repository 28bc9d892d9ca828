using System.IO.Hashing;

namespace Gantry.Worker.Volumes.Files;

/// <summary>A checksum of the names, sizes and metadata of all entries of a folder, in the order of a scan.</summary>
internal sealed class FolderDigest
{
    private readonly XxHash128 _hash = new();

    public UInt128 Value => _hash.GetCurrentHashAsUInt128();

    /// <summary>Scans a folder, and blocks meanwhile.</summary>
    public static UInt128 Compute(FolderHandle root, CancellationToken ct)
    {
        var digest = new FolderDigest();
        FolderScanner.Scan(root, file => digest.Add(file.Entry), ct);
        return digest.Value;
    }

    public void Add(FileEntry entry)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);

        // Some file systems store whole seconds.
        (entry with { ModifiedAt = entry.ModifiedAt with { Nanoseconds = 0 } }).Write(writer);
        _hash.Append(bytes.GetBuffer().AsSpan(0, (int)bytes.Length));
    }

    public void Add(ReadOnlySpan<byte> content) => _hash.Append(content);
}
