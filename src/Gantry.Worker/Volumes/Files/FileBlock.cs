using System.IO.Hashing;
using Microsoft.Win32.SafeHandles;

namespace Gantry.Worker.Volumes.Files;

/// <summary>The part of a file that has one checksum in a <see cref="FolderSyncSender"/>.</summary>
/// <param name="Parts">Its ranges that hold data. Only these are read, so that the checksum matches the data sent.</param>
internal sealed record FileBlock(FileExtent Range, List<FileExtent> Parts)
{
    public bool HasHoles => Parts[0] != Range;

    /// <summary>Lists the blocks that hold data, within the first <paramref name="bytes"/> of a file.</summary>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public static IEnumerable<FileBlock> FindAll(SafeFileHandle file, long bytes, int blockBytes) =>
        FileExtent
            .FindAll(file, bytes)
            .SelectMany(extent => extent.Split(blockBytes))
            .GroupBy(part => part.Offset - (part.Offset % blockBytes))
            .Select(parts => new FileBlock(new(parts.Key, Math.Min(blockBytes, bytes - parts.Key)), [.. parts]));

    /// <summary>Reads the block into the start of a buffer.</summary>
    /// <returns>Its checksum.</returns>
    public UInt128 Read(SafeFileHandle file, Span<byte> buffer)
    {
        var bytes = buffer[..(int)Range.Length];
        if (HasHoles)
            bytes.Clear();
        foreach (var part in Parts)
            FileExtent.Read(file, Slice(bytes, part), part.Offset);
        return XxHash128.HashToUInt128(bytes);
    }

    /// <summary>Returns one of its <see cref="Parts"/> from the buffer of <see cref="Read"/>.</summary>
    public Span<byte> Slice(Span<byte> buffer, FileExtent part) =>
        buffer.Slice((int)(part.Offset - Range.Offset), (int)part.Length);
}
