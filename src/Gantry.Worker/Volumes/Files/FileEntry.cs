using System.Text;
using Gantry.Host.Files;
using Gantry.Model.ProjectFiles;

namespace Gantry.Worker.Volumes.Files;

/// <summary>A file, folder or link in a volume, with everything that a copy must preserve except its content.</summary>
/// <remarks>
/// Linux names are bytes in no fixed encoding. All strings here hold one byte in each character (Latin-1), so that
/// every name survives a copy.
/// </remarks>
/// <param name="Path">The path, relative to the volume's root, with slashes; empty for the root.</param>
internal sealed record FileEntry(string Path, FileEntryType Type)
{
    /// <summary>Permission bits, including setuid, setgid and sticky.</summary>
    public int Mode { get; init; }

    public uint User { get; init; }

    public uint Group { get; init; }

    public FileTime ModifiedAt { get; init; }

    /// <summary>Length of a regular file; otherwise 0.</summary>
    public long Bytes { get; init; }

    /// <summary>
    /// The text of a symbolic link, or the <see cref="Path"/> of the entry that a hard link shares its file with.
    /// </summary>
    public string LinkTarget { get; init; } = "";

    public uint DeviceMajor { get; init; }

    public uint DeviceMinor { get; init; }

    /// <summary>Extended attributes, including ACLs and capabilities, sorted by name.</summary>
    public IReadOnlyList<(string Name, string Value)> Attributes { get; init; } = [];

    /// <summary>Returns the UTF-8 bytes of a text, one in each character.</summary>
    public static string ToRawName(string name) => Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(name));

    /// <summary>The reverse of <see cref="ToRawName"/>.</summary>
    public static string FromRawName(string name) => Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(name));

    /// <param name="path">Where the file is to be written, as text.</param>
    public static FileEntry FromProjectFile(ProjectFile file, string path) =>
        new(
            ToRawName(path),
            file.IsFolder ? FileEntryType.Directory
                : file.LinkTarget is null ? FileEntryType.File
                : FileEntryType.SymbolicLink
        )
        {
            Mode = file.Mode,
            User = file.User,
            Group = file.Group,
            LinkTarget = ToRawName(file.LinkTarget ?? ""),
        };

    /// <exception cref="EndOfStreamException">The stream ends within the entry.</exception>
    public static FileEntry Read(BinaryReader reader) =>
        new(reader.ReadString(), (FileEntryType)reader.ReadInt32())
        {
            Mode = reader.ReadInt32(),
            User = reader.ReadUInt32(),
            Group = reader.ReadUInt32(),
            ModifiedAt = new FileTime(reader.ReadInt64(), reader.ReadUInt32()),
            Bytes = reader.ReadInt64(),
            LinkTarget = reader.ReadString(),
            DeviceMajor = reader.ReadUInt32(),
            DeviceMinor = reader.ReadUInt32(),
            Attributes =
            [
                .. Enumerable.Range(0, reader.ReadUInt16()).Select(_ => (reader.ReadString(), reader.ReadString())),
            ],
        };

    public void Write(BinaryWriter writer)
    {
        writer.Write(Path);
        writer.Write((int)Type);
        writer.Write(Mode);
        writer.Write(User);
        writer.Write(Group);
        writer.Write(ModifiedAt.Seconds);
        writer.Write(ModifiedAt.Nanoseconds);
        writer.Write(Bytes);
        writer.Write(LinkTarget);
        writer.Write(DeviceMajor);
        writer.Write(DeviceMinor);
        writer.Write((ushort)Attributes.Count);
        foreach (var (name, value) in Attributes)
        {
            writer.Write(name);
            writer.Write(value);
        }
    }
}
