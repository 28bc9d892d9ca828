using System.Buffers;
using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Gantry.Model.ProjectFiles;
using Gantry.Worker.Volumes.Files;
using Microsoft.Win32.SafeHandles;

namespace Gantry.Worker.Volumes;

/// <summary>
/// A checksum of the files and links in a tree or a volume, in any order. Folders and empty files do not count, because the
/// engine creates them as mount points.
/// </summary>
internal sealed class ContentChecksum
{
    private UInt128 _sum;

    /// <summary>The number of chunks and links.</summary>
    public int Size { get; private set; }

    public string Value => $"{_sum:x}";

    public static ContentChecksum FromTree(ProjectTree tree)
    {
        var checksum = new ContentChecksum();
        foreach (var file in tree.Files)
            checksum.Add(
                file.Path.Length == 0 ? ProjectVolume.FileName : FileEntry.ToRawName(file.Path),
                FileEntry.ToRawName(file.LinkTarget ?? ""),
                file.Chunks
            );
        return checksum;
    }

    /// <summary>Returns the digests of the first chunks of a file.</summary>
    public static List<string> HashChunks(SafeFileHandle file, int maxChunks)
    {
        using var buffer = MemoryPool<byte>.Shared.Rent(ProjectFile.ChunkBytes);
        var chunk = buffer.Memory.Span[..ProjectFile.ChunkBytes];
        List<string> digests = [];
        while (
            digests.Count < maxChunks
            && RandomAccess.Read(file, chunk, (long)digests.Count * chunk.Length) is > 0 and var bytes
        )
            digests.Add(ProjectFile.ComputeDigest(chunk[..bytes]));
        return digests;
    }

    public void Add(string path, string linkTarget, IReadOnlyList<string> chunks)
    {
        if (linkTarget.Length == 0 && chunks.Count == 0)
            return;
        Size += Math.Max(chunks.Count, 1);
        _sum += BinaryPrimitives.ReadUInt128LittleEndian(
            SHA256.HashData(Encoding.Latin1.GetBytes(string.Join('\0', [path, linkTarget, .. chunks])))
        );
    }
}
