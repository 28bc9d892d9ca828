using Gantry.Model.Services;
using Gantry.Worker.Docker;

namespace Gantry.Worker.Volumes;

/// <summary>Finds the files in a container's storage that only one process may have open: databases, embedded stores and lock files.</summary>
internal sealed class EmbeddedStoreFinder(IEngine engine, HostFolderInspector folders)
{
    // LevelDB, RocksDB, Badger and Prometheus lock their folder with this file.
    private const string LockName = "lock";

    // SQLite, Bolt, H2, LMDB, DuckDB and Redis, and then lock files.
    private static readonly string[] Endings =
    [
        ".db",
        ".db3",
        ".sqlite",
        ".sqlite3",
        "-wal",
        "-journal",
        ".bolt",
        ".boltdb",
        ".mdb",
        ".duckdb",
        ".rdb",
        ".aof",
        ".lock",
        ".lck",
        ".pid",
        ".sock",
    ];

    /// <summary>A volume whose files this process cannot see may have one.</summary>
    /// <exception cref="EngineException">The engine does not answer.</exception>
    public async Task<bool> MayHaveStoreAsync(ContainerSpec container, CancellationToken ct)
    {
        var paths = HostPaths.GetWritableWithTemporary(container).Select(folders.GetPath).ToList();
        foreach (var mount in container.Mounts.Where(mount => mount is { Type: MountType.Volume, ReadOnly: false }))
        {
            if (
                mount.Source is null
                || VolumeFolder.FindPlain(await engine.Volumes.InspectAsync(mount.Source, ct)) is not { } volume
            )
                return true;
            paths.Add(volume.DataPath);
        }

        foreach (var path in paths)
        {
            if (await folders.MayHaveEntryAsync(path, IsStoreName, ct))
                return true;
        }

        return false;
    }

    private static bool IsStoreName(string name) =>
        DatabaseFolderFinder.IsDatabaseName(name)
        || name.Equals(LockName, StringComparison.OrdinalIgnoreCase)
        || Array.Exists(Endings, ending => name.EndsWith(ending, StringComparison.OrdinalIgnoreCase));
}
