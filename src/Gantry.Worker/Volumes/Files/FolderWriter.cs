using Gantry.Host.Files;
using Microsoft.Win32.SafeHandles;

namespace Gantry.Worker.Volumes.Files;

/// <summary>Creates and removes entries below a folder. No path and no link can escape that folder.</summary>
/// <remarks>
/// Methods throw <see cref="IOException"/> if the file system refuses, and <see cref="InvalidDataException"/> for a
/// path that is invalid or whose parent is not a folder.
/// </remarks>
/// <param name="trail">Of the same root, if nothing else changes it meanwhile.</param>
internal sealed class FolderWriter(FolderHandle root, FolderTrail? trail = null)
{
    private const int OwnerOnly = 0x1c0;

    /// <summary>
    /// Creates an empty entry in place of whatever has its path. A folder that exists keeps its content.
    /// </summary>
    public void Create(FileEntry entry)
    {
        if (entry.Type == FileEntryType.File)
        {
            CreateFile(entry.Path).Dispose();
            return;
        }

        var (parent, name) = OpenParent(entry.Path);
        using var folder = parent ?? throw CreateMissingParentException(entry.Path);
        if (entry.Type == FileEntryType.Directory && folder.FindStatus(name) is { Type: FileEntryType.Directory })
            return;
        MakeRoom(folder, name);
        LibC.Check(CreateOther(folder, LibC.ToBytes(name), entry), "create", entry.Path);
    }

    /// <summary>Like <see cref="Create"/>, for a regular file, which it opens for reading and writing.</summary>
    public SafeFileHandle CreateFile(string path)
    {
        var (parent, name) = OpenParent(path);
        using var folder = parent ?? throw CreateMissingParentException(path);
        if (folder.CreateFile(name) is { } file)
            return file;

        MakeRoom(folder, name);
        return folder.CreateFile(name) ?? throw LibC.CreateException("create", path);
    }

    /// <summary>Opens a regular file for reading and writing.</summary>
    public SafeFileHandle OpenFile(string path)
    {
        var (parent, name) = OpenParent(path);
        using var folder = parent ?? throw CreateMissingParentException(path);
        return folder.OpenFile(name, isWritable: true)
            ?? throw new InvalidDataException($"'{path}' is not a regular file.");
    }

    /// <summary>Sets owner, extended attributes, mode and time. Do so after its content is complete.</summary>
    public void SetMetadata(FileEntry entry)
    {
        var (parent, name) = OpenParent(entry.Path);
        using var folder = parent ?? throw CreateMissingParentException(entry.Path);
        var bytes = LibC.ToBytes(name);

        // Set the owner first, because changing it clears setuid bits and capabilities.
        SetOwner(folder, name, entry);
        folder.WriteAttributes(name, entry.Attributes);
        SetMode(folder, name, entry);
        var (seconds, nanoseconds) = entry.ModifiedAt;
        LibC.Check(
            LibC.SetTimes(folder.Handle, bytes, [seconds, nanoseconds, seconds, nanoseconds], LibC.AtNoFollow),
            "set the time of",
            entry.Path
        );
    }

    /// <summary>The same for a regular file that is open, with fewer system calls.</summary>
    public void SetMetadata(FileEntry entry, SafeFileHandle file)
    {
        if (entry.Attributes.Count > 0 || FolderHandle.MayHaveAttributes(file))
        {
            SetMetadata(entry);
            return;
        }

        var (seconds, nanoseconds) = entry.ModifiedAt;
        LibC.Check(LibC.SetOwner(file, entry.User, entry.Group), "set the owner of", entry.Path);
        LibC.Check(LibC.SetMode(file, entry.Mode), "set the mode of", entry.Path);
        LibC.Check(LibC.SetTimes(file, [seconds, nanoseconds, seconds, nanoseconds]), "set the time of", entry.Path);
    }

    /// <summary>Removes an entry with everything in it, if it exists.</summary>
    public void Remove(string path)
    {
        var (parent, name) = OpenParent(path);
        using var folder = parent;
        if (folder is not null)
            Remove(folder, name, depth: 0);
    }

    /// <summary>Sets only owner and mode.</summary>
    public void SetAccess(FileEntry entry)
    {
        var (parent, name) = OpenParent(entry.Path);
        using var folder = parent ?? throw CreateMissingParentException(entry.Path);
        SetOwner(folder, name, entry);
        SetMode(folder, name, entry);
    }

    /// <summary>Renames an entry in one step. It takes the place of a file or a link.</summary>
    /// <param name="target">On the same file system.</param>
    public void Move(string path, FolderWriter target, string targetPath)
    {
        var (parent, name) = OpenParent(path);
        using var from = parent ?? throw CreateMissingParentException(path);
        var (targetParent, targetName) = target.OpenParent(targetPath);
        using var to = targetParent ?? throw CreateMissingParentException(targetPath);
        LibC.Check(
            LibC.RenameAt(from.Handle, LibC.ToBytes(name), to.Handle, LibC.ToBytes(targetName), flags: 0),
            "move",
            targetPath
        );
    }

    /// <summary>Removes everything in the root.</summary>
    public void Clear() => root.List().ForEach(Remove);

    private static void SetOwner(FolderHandle folder, string name, FileEntry entry) =>
        LibC.Check(
            LibC.SetOwner(folder.Handle, LibC.ToBytes(name), entry.User, entry.Group, LibC.AtNoFollow),
            "set the owner of",
            entry.Path
        );

    private static void SetMode(FolderHandle folder, string name, FileEntry entry)
    {
        if (entry.Type != FileEntryType.SymbolicLink)
            LibC.Check(
                LibC.SetMode(folder.Handle, LibC.ToBytes(name), entry.Mode, LibC.AtNoFollow),
                "set the mode of",
                entry.Path
            );
    }

    private static void MakeRoom(FolderHandle folder, string name)
    {
        if (name == FolderHandle.Self)
            throw new InvalidDataException("The root of a volume must be a folder.");
        Remove(folder, name, depth: 0);
    }

    private static void Remove(FolderHandle folder, string name, int depth)
    {
        var bytes = LibC.ToBytes(name);
        if (LibC.Unlink(folder.Handle, bytes, flags: 0) == 0 || LibC.LastError == LibC.NoEntry)
            return;
        if (LibC.LastError != LibC.IsADirectory || depth > FolderScanner.MaxDepth)
            throw LibC.CreateException("remove", name);
        using (var child = folder.OpenFolder(name))
            child?.List().ForEach(entry => Remove(child, entry, depth + 1));
        LibC.Check(LibC.Unlink(folder.Handle, bytes, LibC.AtRemoveDirectory), "remove", name);
    }

    private static InvalidDataException CreateMissingParentException(string path) =>
        new($"The parent of '{path}' is not a folder.");

    // Source: glibc, sysmacros.h.
    private static ulong EncodeDevice(ulong major, ulong minor) =>
        ((major & 0xfff) << 8) | ((major & ~0xfffUL) << 32) | (minor & 0xff) | ((minor & ~0xffUL) << 12);

    private int CreateOther(FolderHandle folder, byte[] name, FileEntry entry)
    {
        if (entry.Type == FileEntryType.Directory)
            return LibC.CreateDirectory(folder.Handle, name, OwnerOnly);
        if (entry.Type == FileEntryType.SymbolicLink)
            return LibC.CreateSymbolicLink(LibC.ToBytes(entry.LinkTarget), folder.Handle, name);
        if (entry.Type != FileEntryType.HardLink)
            return LibC.CreateNode(
                folder.Handle,
                name,
                (int)entry.Type,
                EncodeDevice(entry.DeviceMajor, entry.DeviceMinor)
            );
        var (parent, first) = OpenParent(entry.LinkTarget);
        using var firstFolder = parent ?? throw CreateMissingParentException(entry.LinkTarget);
        return LibC.CreateLink(firstFolder.Handle, LibC.ToBytes(first), folder.Handle, name, flags: 0);
    }

    /// <returns>
    /// The folder, which the caller disposes, or null if it does not exist; and the name of the entry in it.
    /// </returns>
    public (FolderHandle? Folder, string Name) OpenParent(string path)
    {
        if (path.Length == 0)
            return (root.OpenFolder(FolderHandle.Self), FolderHandle.Self);
        var names = path.Split('/');
        if (
            Array.Exists(names, name => name is "" or "." or "..")
            || path.AsSpan().ContainsAnyExceptInRange('\u0001', '\u00ff')
        )
            throw new InvalidDataException($"'{path}' is not a valid path in a volume.");
        // The trail then ends above the entry, which the caller may therefore remove or replace.
        using var own = new FolderTrail(root);
        return ((trail ?? own).Open(names.AsSpan(..^1)), names[^1]);
    }
}
