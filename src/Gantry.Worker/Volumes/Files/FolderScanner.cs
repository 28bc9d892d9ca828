using Gantry.Host.Files;
using Microsoft.Win32.SafeHandles;

namespace Gantry.Worker.Volumes.Files;

/// <summary>
/// Visits a folder and everything in it: parents before their entries, and entries in order of their names.
/// </summary>
/// <remarks>Entries that are removed or replaced during the scan are left out.</remarks>
internal sealed class FolderScanner
{
    /// <summary>Each level takes a file descriptor and a stack frame.</summary>
    public const int MaxDepth = 512;

    private readonly Dictionary<(ulong FileSystem, ulong Inode), string> _firstLinks = [];
    private readonly Action<ScannedFile> _visit;
    private readonly CancellationToken _ct;

    private readonly bool _opensEntries;

    private FolderScanner(Action<ScannedFile> visit, bool opensEntries, CancellationToken ct) =>
        (_visit, _opensEntries, _ct) = (visit, opensEntries, ct);

    /// <exception cref="IOException">An entry cannot be read, or folders are nested too deeply.</exception>
    public static void Scan(FolderHandle root, Action<ScannedFile> visit, CancellationToken ct) =>
        new FolderScanner(visit, opensEntries: true, ct).VisitFolder(root, "", depth: 0);

    /// <summary>Like <see cref="Scan"/>, with one system call for each entry: without content, link texts and extended attributes.</summary>
    public static void ScanStatus(FolderHandle root, Action<ScannedFile> visit, CancellationToken ct) =>
        new FolderScanner(visit, opensEntries: false, ct).VisitFolder(root, "", depth: 0);

    private void VisitFolder(FolderHandle folder, string path, int depth)
    {
        if (depth > MaxDepth)
            throw new IOException($"The volume has folders that are nested more than {MaxDepth} levels deep.");
        if (folder.FindStatus(FolderHandle.Self) is { } own)
            VisitEntry(folder, FolderHandle.Self, path, own);
        foreach (var name in folder.List())
        {
            _ct.ThrowIfCancellationRequested();
            var childPath = path.Length == 0 ? name : $"{path}/{name}";
            if (folder.FindStatus(name) is not { } status)
                continue;
            using var child = status.Type == FileEntryType.Directory ? folder.OpenFolder(name) : null;
            if (child is not null)
                VisitFolder(child, childPath, depth + 1);
            else if (status.Type != FileEntryType.Directory)
                VisitEntry(folder, name, childPath, status);
        }
    }

    private void VisitEntry(FolderHandle folder, string name, string path, FileStatus status)
    {
        var isLinked = status is { Links: > 1, Type: not FileEntryType.Directory };
        if (isLinked && _firstLinks.TryGetValue((status.FileSystem, status.Inode), out var first))
        {
            _visit(
                new ScannedFile(
                    Describe(path, status) with
                    {
                        Type = FileEntryType.HardLink,
                        Bytes = 0,
                        LinkTarget = first,
                    },
                    status,
                    null
                )
            );
            return;
        }

        if (!_opensEntries)
            _visit(new ScannedFile(Describe(path, status), status, Content: null));
        else if (!TryVisitOpen(folder, name, path, status))
            return;

        if (isLinked)
            _firstLinks[(status.FileSystem, status.Inode)] = path;
    }

    /// <returns>False if the entry was removed or replaced.</returns>
    private bool TryVisitOpen(FolderHandle folder, string name, string path, FileStatus status)
    {
        using var content = status.Type == FileEntryType.File ? folder.OpenFile(name, isWritable: false) : null;
        var target = status.Type == FileEntryType.SymbolicLink ? folder.ReadLink(name) : "";
        if (target is null || (content is null && status.Type == FileEntryType.File))
            return false;

        var attributes = content is null || FolderHandle.MayHaveAttributes(content) ? folder.ReadAttributes(name) : [];
        _visit(
            new ScannedFile(
                Describe(path, status) with
                {
                    LinkTarget = target,
                    Attributes = attributes,
                },
                status,
                content
            )
        );
        return true;
    }

    private static FileEntry Describe(string path, FileStatus status) =>
        new(path, status.Type)
        {
            Mode = status.Mode,
            User = status.User,
            Group = status.Group,
            ModifiedAt = status.ModifiedAt,
            Bytes = status.Type == FileEntryType.File ? status.Bytes : 0,
            DeviceMajor = status.DeviceMajor,
            DeviceMinor = status.DeviceMinor,
        };
}

/// <summary>An entry found while scanning a folder.</summary>
/// <param name="Content">Open for reading during the visit; null unless it is a regular file.</param>
internal sealed record ScannedFile(FileEntry Entry, FileStatus Status, SafeFileHandle? Content);
