using Gantry.Model.ProjectFiles;

namespace Gantry.Manager.Features.ProjectFiles;

/// <summary>Keeps the files of a volume that git did not track, and that the next checkout lacks. They may be data. Pure.</summary>
internal sealed class UntrackedFileMerge
{
    private readonly ProjectTree _delivered;
    private readonly Dictionary<string, ProjectFile> _sent;

    /// <summary>The missing entries, and the folders that lead to them.</summary>
    private readonly HashSet<string> _kept;

    public UntrackedFileMerge(ProjectTree delivered, ProjectTree sent)
    {
        _delivered = delivered;
        _sent = sent.Files.ToDictionary(file => file.Path);
        Missing =
        [
            .. delivered
                .Files.Where(file => !file.IsTracked && !_sent.ContainsKey(file.Path))
                .Select(file => file.Path),
        ];
        _kept = [.. Missing.SelectMany(ProjectFile.GetSelfAndFolders), ""];
    }

    /// <summary>The paths of the untracked entries that the checkout lacks.</summary>
    public List<string> Missing { get; }

    /// <returns>The path of an entry that the missing ones cannot be combined with; null if there is none.</returns>
    public string? FindConflict() => _delivered.Files.FirstOrDefault(IsInConflict)?.Path;

    /// <summary>Returns the checkout with the missing entries. They are in the order of a scan, so that equal files give an equal digest.</summary>
    public ProjectTree Merge()
    {
        var files = _sent.Values.UnionBy(_delivered.Files.Where(file => _kept.Contains(file.Path)), file => file.Path);
        return new([.. files.OrderBy(file => file.Path.Replace('/', '\0'), StringComparer.Ordinal)]);
    }

    private bool IsInConflict(ProjectFile old)
    {
        if (!_sent.TryGetValue(old.Path, out var sent))
            return false;
        if (_kept.Contains(old.Path))
            return !sent.IsFolder;

        // The files of two copies of a database must not be mixed.
        var mayBeData = !old.IsTracked && !sent.IsTracked;
        return mayBeData && !old.Chunks.SequenceEqual(sent.Chunks);
    }
}
