using System.Text;
using System.Text.Unicode;

namespace Gantry.Worker.Volumes.Files;

/// <summary>The versions of the files in the last backup of a volume. Methods block. See decision 0073.</summary>
internal sealed class BackupIndex
{
    private readonly Dictionary<string, IndexedFile> _files = new(StringComparer.Ordinal);

    /// <param name="folder">The one that contains the volume's data folder.</param>
    /// <returns>An empty index unless the stored one is of this snapshot.</returns>
    public static BackupIndex Read(string folder, string? snapshot)
    {
        var index = new BackupIndex();
        try
        {
            using var reader = new BinaryReader(File.OpenRead(GetPath(folder)));
            for (var left = reader.ReadString() == CreateHeader(snapshot) ? reader.ReadInt32() : 0; left > 0; left--)
            {
                var file = new IndexedFile(reader.ReadString(), FileVersion.Read(reader), reader.ReadBoolean());
                index._files[file.Path] = file;
            }

            return index;
        }
        catch (Exception ex) when (ex is IOException or FormatException)
        {
            return new BackupIndex();
        }
    }

    /// <param name="files">All files of the snapshot.</param>
    public static void Write(string folder, string snapshot, List<IndexedFile> files)
    {
        try
        {
            using var writer = new BinaryWriter(File.Create(GetPath(folder)));
            writer.Write(CreateHeader(snapshot));
            writer.Write(files.Count);
            foreach (var file in files)
            {
                writer.Write(file.Path);
                file.Version.Write(writer);
                writer.Write(file.IsSettled);
            }
        }
        catch (IOException)
        {
            // The disk is full. The backup is good, and the next one reads all files.
            Delete(folder);
        }
    }

    public static void Delete(string folder) => File.Delete(GetPath(folder));

    /// <summary>Whether restic can take the file's content from the backup, and can report by name that it has.</summary>
    public bool CanOmit(ScannedFile file) =>
        file.Status.Links == 1
        && Has(file.Entry.Path, FileVersion.FromStatus(file.Status))
        && Utf8.IsValid(Encoding.Latin1.GetBytes(file.Entry.Path));

    /// <summary>Whether size and mtime tell for each of these files whether it has changed.</summary>
    public bool ShowsAllChanges(List<IndexedFile> files) => _files.Count > 0 && !files.Exists(MayHideChange);

    /// <summary>Whether the backup has the content of all these files.</summary>
    public bool HasAll(List<IndexedFile> files) => files.TrueForAll(file => Has(file.Path, file.Version));

    /// <summary>Whether the file may have changed although it has the size and mtime of the one in the backup.</summary>
    public bool MayHideChange(IndexedFile file) =>
        _files.TryGetValue(file.Path, out var saved)
        && (saved.Version.Bytes, saved.Version.ModifiedAt) == (file.Version.Bytes, file.Version.ModifiedAt)
        && !Has(file.Path, file.Version);

    private static string GetPath(string folder) => Path.Combine(folder, "gantry-backup.index");

    // After a power loss, a file may have new content and its old times: fdatasync does not write them.
    private static string CreateHeader(string? snapshot) =>
        $"1 {snapshot} {File.ReadAllText("/proc/sys/kernel/random/boot_id")}";

    private bool Has(string path, FileVersion version) =>
        _files.GetValueOrDefault(path) is { IsSettled: true } saved && saved.Version == version;
}
