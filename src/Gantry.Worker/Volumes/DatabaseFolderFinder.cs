using Gantry.Worker.Volumes.Files;

namespace Gantry.Worker.Volumes;

/// <summary>Finds the data directories of database servers near the root of a volume or a host folder, by the names of their files.</summary>
internal static class DatabaseFolderFinder
{
    /// <summary>PostgreSQL 18 keeps its data in <c>18/docker</c>, and a relative mount may add a folder.</summary>
    private const int MaxDepth = 3;

    // These bound the work in a folder of uploads.
    private const int MaxEntriesPerFolder = 500;
    private const int MaxSubfolders = 20;
    private const int MaxEntriesPerSearch = 20_000;

    // PostgreSQL, MySQL, MariaDB, MongoDB, Redis, Elasticsearch and InfluxDB. SQLite allows several writers on one node.
    private static readonly string[] KnownNames =
    [
        "PG_VERSION",
        "ibdata1",
        "aria_log_control",
        "WiredTiger",
        "dump.rdb",
        "appendonlydir",
        "appendonly.aof",
        "node.lock",
        "influxd.bolt",
    ];

    /// <returns>Paths that begin and end with a slash.</returns>
    public static List<string> Find(string path)
    {
        using var root = FolderHandle.Open(path);
        return [.. Find(root, "/", MaxDepth)];
    }

    /// <summary>
    /// Searches deeper and wider than <see cref="Find(string)"/>, one level after the other, because a database that it
    /// misses is destroyed. It runs once for each start of a task.
    /// </summary>
    /// <exception cref="IOException">The path is no folder, or cannot be read.</exception>
    public static bool HasDatabase(string path) => HasEntry(path, IsDatabaseName);

    public static bool IsDatabaseName(string name) => KnownNames.Contains(name);

    /// <inheritdoc cref="HasDatabase"/>
    public static bool HasEntry(string path, Predicate<string> isMatch)
    {
        using var root = FolderHandle.Open(path);
        var pending = new Queue<string[]>([
            [],
        ]);
        for (var visited = 0; visited < MaxEntriesPerSearch && pending.TryDequeue(out var names); visited++)
        {
            var entries = List(root, names);
            if (entries.Exists(isMatch))
                return true;
            foreach (var entry in entries.Take(Math.Min(MaxEntriesPerFolder, MaxEntriesPerSearch - pending.Count)))
                pending.Enqueue([.. names, entry]);
        }

        return false;
    }

    /// <returns>Nothing if the names lead to no folder.</returns>
    private static List<string> List(FolderHandle folder, ReadOnlySpan<string> names)
    {
        if (names.IsEmpty)
            return folder.List();
        using var inner = folder.OpenFolder(names[0]);
        return inner is null ? [] : List(inner, names[1..]);
    }

    private static List<string> Find(FolderHandle folder, string path, int depth)
    {
        if (KnownNames.Any(name => folder.FindStatus(name) is not null))
            return [FileEntry.FromRawName(path)];

        List<string> found = [];
        var subfolders = 0;
        foreach (var name in depth > 0 ? folder.List().Take(MaxEntriesPerFolder) : [])
        {
            using var inner = folder.OpenFolder(name);
            if (inner is null)
                continue;
            found.AddRange(Find(inner, $"{path}{name}/", depth - 1));
            if (++subfolders == MaxSubfolders)
                break;
        }

        return found;
    }
}
