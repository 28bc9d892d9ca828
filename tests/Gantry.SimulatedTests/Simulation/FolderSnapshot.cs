namespace Gantry.SimulatedTests.Simulation;

/// <summary>A copy of a node's data directory, such as a hoster's snapshot of its disk.</summary>
internal sealed class FolderSnapshot(string folder)
{
    // Lock files are empty, and cannot be opened while they are held. Nor can the scratch files that a start deletes.
    // The reserve has no content.
    private readonly List<(string Path, UnixFileMode Mode, byte[]? Content)> _entries =
    [
        .. from path in Directory.EnumerateFileSystemEntries(folder, "*", SearchOption.AllDirectories).Prepend(folder)
        where
            Path.GetExtension(path) is not (".lock" or ".reserve")
            && !path.Contains("/restic-work/", StringComparison.Ordinal)
        select (
            Path.GetRelativePath(folder, path),
            File.GetUnixFileMode(path),
            File.Exists(path) ? File.ReadAllBytes(path) : null
        ),
    ];

    /// <summary>Replaces a folder with the copy.</summary>
    public void WriteTo(string target)
    {
        Directory.CreateDirectory(target).Delete(recursive: true);
        foreach (var (name, mode, content) in _entries)
        {
            var path = Path.Combine(target, name);
            if (content is null)
                Directory.CreateDirectory(path);
            else
                File.WriteAllBytes(path, content);
            File.SetUnixFileMode(path, mode);
        }
    }
}
