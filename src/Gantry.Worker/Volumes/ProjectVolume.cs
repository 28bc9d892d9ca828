using System.Security.Cryptography;
using Gantry.Host.Files;
using Gantry.Model.ProjectFiles;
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
    private const string DraftName = "gantry-draft";

    private readonly string _parent = Path.GetDirectoryName(folder.DataPath)!;

    public bool HasSingleFile()
    {
        using var root = folder.OpenData();
        return root.FindStatus(FileName) is { Type: FileEntryType.File } && root.List().Count == 1;
    }

    public FolderHandle OpenRoot() => folder.OpenData();

    public DeliveryRecord ReadRecord()
    {
        using var root = folder.OpenData();
        return DeliveryRecord.Parse(
            root.ReadAttributes(FolderHandle.Self).Find(attribute => attribute.Name == Attribute).Value
        );
    }

    public void WriteRecord(DeliveryRecord record)
    {
        using var root = folder.OpenData();
        var others = root.ReadAttributes(FolderHandle.Self).Where(attribute => attribute.Name != Attribute);
        root.WriteAttributes(FolderHandle.Self, [.. others, (Attribute, record.Format())]);
        RandomAccess.FlushToDisk(root.Handle);
    }

    /// <summary>Compares the volume with what was delivered. It reads no more than that, however large the volume is.</summary>
    public ProjectVolumeStatus GetStatus(CancellationToken ct)
    {
        var record = ReadRecord();
        var expected = record.Tree is null ? new ContentChecksum().Value : record.Checksum;
        return new(record.Tree, HasData: expected is null || ComputeChecksum(record.Size, ct) != expected)
        {
            HighestDelivery = record.HighestDelivery,
            RestoreId = record.RestoreId,
            IsSingleFile = HasSingleFile(),
        };
    }

    /// <summary>Records that the content is not what the last deploy has seen. Does nothing to other kinds of volumes.</summary>
    public void MarkRestored()
    {
        if (ProjectVolumeName.HoldsFolder(Path.GetFileName(_parent)))
            WriteRecord(
                ReadRecord() with
                {
                    RestoreId = RandomNumberGenerator.GetHexString(16),
                    Checksum = null,
                    Pending = null,
                }
            );
    }

    /// <summary>The engine creates a container only if the source of its bind mount exists.</summary>
    public void ReserveLink()
    {
        using var parent = FolderHandle.Open(_parent);
        if (parent.FindStatus(FileName) is null)
            parent.CreateFile(FileName)?.Dispose();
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
        if (LibC.CreateDirectory(parent.Handle, name, ProjectFile.DefaultFolderMode) == 0)
            LibC.Check(
                LibC.SetMode(parent.Handle, name, ProjectFile.DefaultFolderMode, LibC.AtNoFollow),
                "create",
                names[0]
            );
        using var child = names.Length > 1 ? parent.OpenFolder(names[0]) : null;
        if (child is not null)
            CreateFolder(child, names[1..]);
    }

    /// <returns>Null if the size is above the limit.</returns>
    private string? ComputeChecksum(int maxSize, CancellationToken ct)
    {
        using var root = folder.OpenData();
        using var tooLarge = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var checksum = new ContentChecksum();
        try
        {
            FolderScanner.Scan(root, Visit, tooLarge.Token);
        }
        catch (OperationCanceledException) when (checksum.Size > maxSize)
        {
            // The rest cannot change the result.
        }

        return checksum.Size > maxSize ? null : checksum.Value;

        void Visit(ScannedFile file)
        {
            var chunks = file.Content is null
                ? []
                : ContentChecksum.HashChunks(file.Content, maxSize - checksum.Size + 1);
            checksum.Add(file.Entry.Path, file.Entry.LinkTarget, chunks);
            if (checksum.Size > maxSize)
                tooLarge.Cancel();
        }
    }
}
