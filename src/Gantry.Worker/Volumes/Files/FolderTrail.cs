namespace Gantry.Worker.Volumes.Files;

/// <summary>
/// Opens folders below a root without following links, and keeps those of the last path open, because the next path mostly
/// begins with them. Keep it only while nothing else renames or removes folders there.
/// </summary>
internal sealed class FolderTrail(FolderHandle root) : IDisposable
{
    private readonly List<(string Name, FolderHandle Folder)> _open = [];

    private FolderHandle Last => _open is [.., var last] ? last.Folder : root;

    /// <returns>A handle that the caller disposes; null if there is no such folder.</returns>
    public FolderHandle? Open(ReadOnlySpan<string> names)
    {
        var shared = 0;
        while (shared < Math.Min(names.Length, _open.Count) && _open[shared].Name == names[shared])
            shared++;
        CloseFrom(shared);

        foreach (var name in names[shared..])
        {
            if (Last.OpenFolder(name) is not { } next)
                return null;
            _open.Add((name, next));
        }

        return Last.OpenFolder(FolderHandle.Self);
    }

    public void Dispose() => CloseFrom(0);

    /// <summary>Closes the open folders from this depth on. The trail stays usable.</summary>
    public void CloseFrom(int depth)
    {
        while (_open.Count > depth)
        {
            Last.Dispose();
            _open.RemoveAt(_open.Count - 1);
        }
    }
}
