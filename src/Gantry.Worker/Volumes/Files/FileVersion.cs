using Gantry.Host.Files;

namespace Gantry.Worker.Volumes.Files;

/// <summary>What changes with every write to a file, once it has settled. See <see cref="FileTimes"/>.</summary>
internal readonly record struct FileVersion(ulong Inode, long Bytes, FileTime ModifiedAt, FileTime ChangedAt)
{
    public static FileVersion FromStatus(FileStatus status) =>
        new(status.Inode, status.Bytes, status.ModifiedAt, status.ChangedAt);

    /// <exception cref="EndOfStreamException">The stream ends within it.</exception>
    public static FileVersion Read(BinaryReader reader) =>
        new(
            reader.ReadUInt64(),
            reader.ReadInt64(),
            new(reader.ReadInt64(), reader.ReadUInt32()),
            new(reader.ReadInt64(), reader.ReadUInt32())
        );

    public void Write(BinaryWriter writer)
    {
        writer.Write(Inode);
        writer.Write(Bytes);
        foreach (var time in (ReadOnlySpan<FileTime>)[ModifiedAt, ChangedAt])
        {
            writer.Write(time.Seconds);
            writer.Write(time.Nanoseconds);
        }
    }
}
