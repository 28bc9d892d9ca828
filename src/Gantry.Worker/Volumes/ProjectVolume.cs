using System.Globalization;
using Gantry.Host.Files;
using Gantry.Model.Ids;
using Gantry.Model.Volumes;
using Gantry.Worker.Volumes.Files;

namespace Gantry.Worker.Volumes;

/// <summary>The files in the volume of a writable relative mount. Its methods block, and throw <see cref="IOException"/>.</summary>
/// <remarks>
/// An extended attribute of the volume's root says what was delivered. Moves carry it with the files, and
/// containers can neither see nor set it.
/// </remarks>
internal sealed class ProjectVolume(VolumeFolder folder)
{
    /// <summary>If the mount's source is a single file, the volume has it under this name. So has its parent, as a hard link.</summary>
    public const string FileName = "gantry-file";

    private const string Attribute = "trusted.gantry.delivered";
    private const string MountPointsAttribute = "trusted.gantry.mount-points";
    private const string DraftName = "gantry-draft";
    private const int MountPointMode = 0b111_101_101;

    /// <summary>On ext4, all attributes of a file share 4 kB. So mount points are stored as short hashes.</summary>
    private const int MaxMountPoints = 200;
    private const int HashLength = 12;

    private readonly string _parent = Path.GetDirectoryName(folder.DataPath)!;

    public bool HasSingleFile()
    {
        using var root = folder.OpenData();
        return root.FindStatus(FileName) is { Type: FileEntryType.File } && root.List().Count == 1;
    }

    /// <returns>The digest of the tree that was delivered last; null if none was.</returns>
    public string? FindTree()
    {
        using var root = folder.OpenData();
        return ReadDelivery(root)?.Tree;
    }

    /// <summary>Compares the volume with what was delivered. It reads no more than that, however large the volume is.</summary>
    public ProjectVolumeStatus GetStatus(CancellationToken ct)
    {
        using var root = folder.OpenData();
        return new(ReadDelivery(root)?.Tree, HasData(root, ReadMountPoints(root), ct));
    }

    /// <summary>
    /// Records where the engine will create an empty file for another mount. Its mode does not tell such a file from one
    /// that a container has made: runc 1.3 uses 0644.
    /// </summary>
    /// <param name="paths">Relative to the root of the volume.</param>
    public void RecordMountPoints(IEnumerable<string> paths, CancellationToken ct)
    {
        using var root = folder.OpenData();
        var recorded = ReadMountPoints(root);
        var unrecorded = paths.Select(FileEntry.ToRawName).Where(path => !recorded.Contains(Hash(path))).ToList();
        var added = unrecorded.FindAll(path => !Exists(root, path.Split('/')));

        // One that exists is a file of the project, or was created under an earlier version. The checksum tells which.
        if (added.Count < unrecorded.Count && !HasData(root, [.. recorded, .. unrecorded.Select(Hash)], ct))
            added = unrecorded;
        if (added.Count == 0)
            return;

        var others = root.ReadAttributes(FolderHandle.Self)
            .FindAll(attribute => attribute.Name != MountPointsAttribute);
        var hashes = recorded.Union(added.Select(Hash)).Take(MaxMountPoints);
        root.WriteAttributes(FolderHandle.Self, [.. others, (MountPointsAttribute, string.Join(' ', hashes))]);
    }

    /// <summary>Makes the files data, even if they are as they were delivered.</summary>
    public void ForgetDelivery()
    {
        using var root = folder.OpenData();
        root.WriteAttributes(
            FolderHandle.Self,
            root.ReadAttributes(FolderHandle.Self).FindAll(attribute => attribute.Name != Attribute)
        );
    }

    /// <summary>Replaces all files in one step, unless the volume has data. No container may use it meanwhile.</summary>
    /// <param name="write">Gets a folder and a name, and writes the tree as that entry.</param>
    public async Task FillAsync(string tree, bool isFile, Func<string, string, Task> write, CancellationToken ct)
    {
        using var parent = FolderHandle.Open(_parent);
        var (writer, draft) = (new FolderWriter(parent), Path.Combine(_parent, DraftName));
        writer.Remove(DraftName);
        writer.Create(new FileEntry(DraftName, FileEntryType.Directory));
        await (isFile ? write(draft, FileName) : write(_parent, DraftName));
        await BlockingStream.RunAsync(
            Stream.Null,
            _ =>
            {
                using var root = FolderHandle.Open(draft);
                var (checksum, size) = Measure(root, long.MaxValue, mountPoints: [], ct)!.Value;
                root.WriteAttributes(FolderHandle.Self, [(Attribute, $"{tree} {checksum} {size}")]);
                if (!GetStatus(ct).HasData)
                    LibC.Check(
                        LibC.RenameAt(
                            parent.Handle,
                            LibC.ToBytes(DraftName),
                            parent.Handle,
                            LibC.ToBytes(Path.GetFileName(folder.DataPath)),
                            LibC.RenameExchange
                        ),
                        "replace",
                        folder.DataPath
                    );
                parent.FlushFileSystem();
                writer.Remove(DraftName);
            },
            ct
        );
    }

    /// <summary>The engine creates a container only if the source of its bind mount exists.</summary>
    public void ReserveLink()
    {
        using var parent = FolderHandle.Open(_parent);
        if (parent.FindStatus(FileName) is null)
            parent.CreateFile(FileName);
    }

    /// <summary>
    /// Gives the single file a name outside the volume's data, for the engine to mount. Inside, a container could put a
    /// symbolic link in its place, which the engine would follow on the node.
    /// </summary>
    public void LinkFile()
    {
        using var parent = FolderHandle.Open(_parent);
        using var root = folder.OpenData();
        var (writer, draft, name) = (new FolderWriter(parent), LibC.ToBytes(DraftName), LibC.ToBytes(FileName));
        writer.Remove(DraftName);
        if (
            LibC.CreateLink(root.Handle, name, parent.Handle, draft, flags: 0) != 0
            || parent.FindStatus(DraftName) is not { Type: FileEntryType.File }
        )
            throw new IOException(
                $"Volume {Path.GetFileName(_parent)} must have the regular file {FileName}. Restore the volume, or deploy with --replace-files."
            );
        LibC.Check(LibC.RenameAt(parent.Handle, draft, parent.Handle, name, flags: 0), "link", FileName);

        // Both names stay if they were links to the same file.
        writer.Remove(DraftName);
    }

    /// <summary>Creates a folder with its parents unless something has its name, as the engine does for a bind mount.</summary>
    public void CreateFolder(string path)
    {
        using var root = folder.OpenData();
        CreateFolder(root, FileEntry.ToRawName(path).Split('/'));
    }

    private static void CreateFolder(FolderHandle parent, string[] names)
    {
        var name = LibC.ToBytes(names[0]);
        if (LibC.CreateDirectory(parent.Handle, name, MountPointMode) == 0)
            LibC.Check(LibC.SetMode(parent.Handle, name, MountPointMode, LibC.AtNoFollow), "create", names[0]);
        using var child = names.Length > 1 ? parent.OpenFolder(names[0]) : null;
        if (child is not null)
            CreateFolder(child, names[1..]);
    }

    private static bool Exists(FolderHandle parent, string[] names)
    {
        if (names is [var name])
            return parent.FindStatus(name) is not null;
        using var child = parent.OpenFolder(names[0]);
        return child is not null && Exists(child, names[1..]);
    }

    private static bool HasData(FolderHandle root, string[] mountPoints, CancellationToken ct)
    {
        var delivery = ReadDelivery(root);
        var found = Measure(root, delivery?.Size ?? 0, mountPoints, ct);
        return found is null || (delivery is not null && found.Value.Checksum != delivery.Value.Checksum);
    }

    // The engine creates such entries for the mounts below this one.
    private static bool IsMountPoint(FileEntry entry, string[] recorded) =>
        entry is { Type: FileEntryType.Directory or FileEntryType.File, Bytes: 0, User: 0 }
        && (entry.Mode == MountPointMode || recorded.Contains(Hash(entry.Path)));

    private static string Hash(string path) => StableHash.ComputeSha256Hex(path)[..HashLength];

    private static string[] ReadMountPoints(FolderHandle root) =>
        root.ReadAttributes(FolderHandle.Self)
            .Find(attribute => attribute.Name == MountPointsAttribute)
            .Value?.Split(' ')
        ?? [];

    private static (string Tree, string Checksum, long Size)? ReadDelivery(FolderHandle root) =>
        root.ReadAttributes(FolderHandle.Self).Find(attribute => attribute.Name == Attribute).Value?.Split(' ')
            is [var tree, var checksum, var text]
        && long.TryParse(text, CultureInfo.InvariantCulture, out var size)
            ? (tree, checksum, size)
            : null;

    /// <returns>Null if the size, which is the bytes plus one for each entry, is above the limit.</returns>
    private static (string Checksum, long Size)? Measure(
        FolderHandle root,
        long maxSize,
        string[] mountPoints,
        CancellationToken ct
    )
    {
        var (digest, size, buffer) = (new FolderDigest(), 0L, new byte[1 << 16]);
        using var tooLarge = CancellationTokenSource.CreateLinkedTokenSource(ct);
        try
        {
            FolderScanner.Scan(root, Visit, tooLarge.Token);
        }
        catch (OperationCanceledException) when (size > maxSize)
        {
            // The rest cannot change the result.
        }

        return size > maxSize ? null : ($"{digest.Value:x32}", size);

        void Visit(ScannedFile file)
        {
            if (IsMountPoint(file.Entry, mountPoints))
                return;
            size += file.Entry.Bytes + 1;
            if (size > maxSize)
            {
                tooLarge.Cancel();
                return;
            }

            digest.Add(
                file.Entry with
                {
                    ModifiedAt = default,
                    Attributes =
                    [
                        .. file.Entry.Attributes.Where(attribute =>
                            attribute.Name is not (Attribute or MountPointsAttribute)
                        ),
                    ],
                }
            );
            for (long offset = 0; offset < file.Entry.Bytes; offset += buffer.Length)
                digest.Add(buffer.AsSpan(0, RandomAccess.Read(file.Content!, buffer, offset)));
        }
    }
}
