using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using Gantry.Host.Files;
using Microsoft.Win32.SafeHandles;

namespace Gantry.Worker.Volumes.Files;

/// <summary>
/// An open folder. Its methods take the name of one of its entries, and never follow a symbolic link.
/// </summary>
/// <remarks>
/// Containers control what is in a volume, also while it is read. With paths, a folder that is replaced by a link would
/// lead the worker to the node's own files. All methods throw <see cref="IOException"/>.
/// </remarks>
internal sealed class FolderHandle : IDisposable
{
    /// <summary>The name of the folder itself.</summary>
    public const string Self = ".";

    /// <summary>The kernel's limit for the value of an extended attribute, and for the list of their names.</summary>
    private const int BufferBytes = 1 << 16;

    private const int OwnerReadWrite = 0x180;

    private FolderHandle(int descriptor) => Handle = new SafeFileHandle(descriptor, ownsHandle: true);

    public SafeFileHandle Handle { get; }

    /// <param name="path">A trusted path: links in it are followed.</param>
    public static FolderHandle Open(string path)
    {
        var descriptor = LibC.Open(path, LibC.OpenDirectory | LibC.OpenCloseOnExec);
        LibC.Check(descriptor, "open", path);
        return new FolderHandle(descriptor);
    }

    /// <returns>Null if there is no folder of this name.</returns>
    public FolderHandle? OpenFolder(string name) =>
        OpenEntry(name, LibC.OpenDirectory) is { } descriptor ? new FolderHandle(descriptor) : null;

    /// <returns>Null if there is no regular file of this name.</returns>
    public SafeFileHandle? OpenFile(string name, bool isWritable)
    {
        // Without O_NONBLOCK, a file that was just replaced by a named pipe would block the call.
        if (OpenEntry(name, LibC.OpenNonBlocking | (isWritable ? LibC.OpenReadWrite : 0)) is not { } descriptor)
            return null;
        var file = new SafeFileHandle(descriptor, ownsHandle: true);
        if (
            LibC.GetStatus(file, [0], LibC.AtEmptyPath, LibC.BasicStatus, out var status) == 0
            && status.Type == FileEntryType.File
        )
            return file;
        file.Dispose();
        return null;
    }

    /// <returns>The file, open for reading and writing; null if there is an entry of this name.</returns>
    public SafeFileHandle? CreateFile(string name)
    {
        var flags = LibC.OpenCreateNew | LibC.OpenReadWrite | LibC.OpenCloseOnExec;
        var descriptor = LibC.OpenAt(Handle, LibC.ToBytes(name), flags, OwnerReadWrite);
        if (descriptor >= 0)
            return new SafeFileHandle(descriptor, ownsHandle: true);
        return LibC.LastError == LibC.Exists ? null : throw LibC.CreateException("create", name);
    }

    /// <summary>Most files have none, and asking an open file is several times faster than <see cref="ReadAttributes"/>.</summary>
    public static bool MayHaveAttributes(SafeFileHandle file) => LibC.ListAttributes(file, [], size: 0) != 0;

    /// <returns>Null if there is no such entry.</returns>
    public FileStatus? FindStatus(string name)
    {
        if (LibC.GetStatus(Handle, LibC.ToBytes(name), LibC.AtNoFollow, LibC.BasicStatus, out var status) == 0)
            return status;
        return LibC.LastError == LibC.NoEntry ? null : throw LibC.CreateException("inspect", name);
    }

    /// <returns>The names of the folder's entries, sorted by their bytes.</returns>
    public List<string> List()
    {
        const int lengthOffset = 16,
            nameOffset = 19;
        using var buffer = MemoryPool<byte>.Shared.Rent(BufferBytes);
        var names = new List<string>();
        LibC.Check(LibC.Seek(Handle, 0, whence: 0), "list", Self);
        while (ReadDirectory(buffer.Memory.Span) is > 0 and var length)
        {
            for (
                var rest = buffer.Memory.Span[..length];
                rest.Length > 0;
                rest = rest[BinaryPrimitives.ReadUInt16LittleEndian(rest[lengthOffset..])..]
            )
                names.Add(Encoding.Latin1.GetString(rest.Slice(nameOffset, rest[nameOffset..].IndexOf((byte)0))));
        }

        // `Except` also removes duplicates: a name that is removed and created again meanwhile can be listed twice.
        return [.. names.Except([Self, ".."]).Order(StringComparer.Ordinal)];
    }

    /// <returns>Null if there is no symbolic link of this name.</returns>
    public string? ReadLink(string name)
    {
        using var buffer = MemoryPool<byte>.Shared.Rent(BufferBytes);
        var length = (int)LibC.ReadLink(Handle, LibC.ToBytes(name), buffer.Memory.Span, BufferBytes);
        if (length >= 0)
            return Encoding.Latin1.GetString(buffer.Memory.Span[..length]);
        return LibC.LastError is LibC.NoEntry or LibC.InvalidArgument
            ? null
            : throw LibC.CreateException("read the link", name);
    }

    /// <returns>The extended attributes that belong to the data, sorted by name.</returns>
    public List<(string Name, string Value)> ReadAttributes(string name)
    {
        using var buffer = MemoryPool<byte>.Shared.Rent(BufferBytes);
        var path = GetPinnedPath(name);
        var attributes = new List<(string, string)>();
        var names = Decode(LibC.ListAttributes(path, buffer.Memory.Span, BufferBytes)) ?? "";
        foreach (
            var attribute in names
                .Split('\0', StringSplitOptions.RemoveEmptyEntries)
                .Where(IsPortable)
                .Order(StringComparer.Ordinal)
        )
        {
            if (Decode(LibC.GetAttribute(path, LibC.ToBytes(attribute), buffer.Memory.Span, BufferBytes)) is { } value)
                attributes.Add((attribute, value));
        }

        return attributes;

        string? Decode(nint length) =>
            length >= 0 ? Encoding.Latin1.GetString(buffer.Memory.Span[..(int)length])
            : LibC.LastError is LibC.NoEntry or LibC.NoData or LibC.NotSupported ? null
            : throw LibC.CreateException("read the extended attributes of", name);
    }

    /// <summary>Sets these extended attributes, and removes all others.</summary>
    public void WriteAttributes(string name, IReadOnlyList<(string Name, string Value)> attributes)
    {
        var path = GetPinnedPath(name);
        foreach (var extra in ReadAttributes(name).Select(a => a.Name).Except(attributes.Select(a => a.Name)))
            LibC.Check(
                LibC.RemoveAttribute(path, LibC.ToBytes(extra)),
                $"remove the extended attribute {extra} of",
                name
            );
        foreach (var (attribute, value) in attributes.Where(a => IsPortable(a.Name)))
        {
            var result = LibC.SetAttribute(
                path,
                LibC.ToBytes(attribute),
                Encoding.Latin1.GetBytes(value),
                (nuint)value.Length,
                flags: 0
            );
            LibC.Check(result, $"set the extended attribute {attribute} of", name);
        }
    }

    /// <summary>Writes all changes on its file system to the disk.</summary>
    public void FlushFileSystem() => LibC.Check(LibC.FlushFileSystem(Handle), "flush", Self);

    public void Dispose() => Handle.Dispose();

    // SELinux labels belong to the node's policy, and XFS lists each ACL a second time under a name of its own.
    private static bool IsPortable(string attribute) =>
        attribute != "security.selinux" && !attribute.StartsWith("trusted.SGI_", StringComparison.Ordinal);

    // The calls for extended attributes have no form that takes a folder. This path goes through the open one.
    private byte[] GetPinnedPath(string name) => LibC.ToBytes($"/proc/self/fd/{Handle.DangerousGetHandle()}/{name}");

    private int ReadDirectory(Span<byte> buffer)
    {
        var length = (int)LibC.ReadDirectory(Handle, buffer, BufferBytes);
        return length >= 0 || LibC.LastError == LibC.NoEntry ? length : throw LibC.CreateException("list", Self);
    }

    private int? OpenEntry(string name, int flags)
    {
        var descriptor = LibC.OpenAt(
            Handle,
            LibC.ToBytes(name),
            flags | LibC.OpenNoFollow | LibC.OpenCloseOnExec,
            mode: 0
        );
        if (descriptor >= 0)
            return descriptor;
        return LibC.LastError is LibC.NoEntry or LibC.NotADirectory or LibC.TooManyLinks or LibC.NoDeviceOrAddress
            ? null
            : throw LibC.CreateException("open", name);
    }
}
