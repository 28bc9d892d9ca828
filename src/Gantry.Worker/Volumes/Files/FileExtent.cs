using Microsoft.Win32.SafeHandles;

namespace Gantry.Worker.Volumes.Files;

/// <summary>
/// A range of a file, in bytes. What lies between the extents of a file is a hole, and reads as zeros.
/// </summary>
internal readonly record struct FileExtent(long Offset, long Length)
{
    public long End => Offset + Length;

    /// <summary>Finds the ranges that hold data, within the first <paramref name="bytes"/> of a file.</summary>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public static List<FileExtent> FindAll(SafeFileHandle file, long bytes)
    {
        var extents = new List<FileExtent>();
        for (long at = 0; at < bytes && Seek(file, at, LibC.SeekData) is { } start && start < bytes; )
        {
            at = Math.Clamp(Seek(file, start, LibC.SeekHole) ?? bytes, start + 1, bytes);
            extents.Add(new FileExtent(start, at - start));
        }

        return extents;
    }

    /// <summary>Fills the buffer from a file; with zeros where the file has become shorter.</summary>
    public static void Read(SafeFileHandle file, Span<byte> buffer, long offset)
    {
        var filled = 0;
        while (
            filled < buffer.Length && RandomAccess.Read(file, buffer[filled..], offset + filled) is > 0 and var count
        )
            filled += count;
        buffer[filled..].Clear();
    }

    /// <summary>Divides the extent at every multiple of <paramref name="blockBytes"/>.</summary>
    public IEnumerable<FileExtent> Split(int blockBytes)
    {
        for (var at = Offset; at < End; at += blockBytes - (at % blockBytes))
            yield return new FileExtent(at, Math.Min(End - at, blockBytes - (at % blockBytes)));
    }

    private static long? Seek(SafeFileHandle file, long offset, int whence) =>
        LibC.Seek(file, offset, whence) is >= 0 and var found ? found
        : LibC.LastError == LibC.NoDeviceOrAddress ? null
        : throw LibC.CreateException("find the holes in", "a file");
}
