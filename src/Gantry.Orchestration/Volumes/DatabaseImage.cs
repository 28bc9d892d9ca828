using Gantry.Model.Services;

namespace Gantry.Orchestration.Volumes;

/// <summary>A common database server, as far as a compose file shows it. Pure.</summary>
/// <param name="Names">The names of its images and of its server programs.</param>
/// <param name="Folders">Where its images keep the data.</param>
internal sealed record DatabaseImage(string[] Names, string[] Folders)
{
    /// <summary>Many other programs use this folder too.</summary>
    private const string CommonFolder = "/data";

    private static readonly DatabaseImage[] All =
    [
        new(
            ["postgres", "postgresql", "postgis", "pgvector", "timescaledb"],
            ["/var/lib/postgresql", "/bitnami/postgresql"]
        ),
        new(
            ["mysql", "mysqld", "mariadb", "mariadbd", "percona"],
            ["/var/lib/mysql", "/bitnami/mysql", "/bitnami/mariadb"]
        ),
        new(["mongo", "mongod", "mongodb"], ["/data/db", "/bitnami/mongodb"]),
        new(["redis", "redis-server", "valkey", "valkey-server"], [CommonFolder, "/bitnami/redis", "/bitnami/valkey"]),
        new(["elasticsearch", "opensearch"], ["/usr/share/elasticsearch/data", "/usr/share/opensearch/data"]),
        new(["clickhouse", "clickhouse-server"], ["/var/lib/clickhouse"]),
        new(["cassandra"], ["/var/lib/cassandra"]),
        new(["couchdb"], ["/opt/couchdb/data"]),
        new(["influxdb", "influxd"], ["/var/lib/influxdb", "/var/lib/influxdb2"]),
        new(["etcd"], ["/var/lib/etcd", "/etcd-data", "/bitnami/etcd"]),
        new(["sqlservr"], ["/var/opt/mssql"]),
    ];

    /// <returns>The database whose files the container has at this path; null if none is known.</returns>
    public static DatabaseImage? Find(ContainerSpec container, string target) =>
        container.Environment.TryGetValue("PGDATA", out var path) && UnixPath.Contains(target, path)
            ? All[0]
            : Array.Find(All, database =>
                database.Folders.Any(folder =>
                    IsDataFolder(target, folder)
                    && (folder != CommonFolder || database.Names.Contains(GetName(container)))
                )
            );

    /// <summary>
    /// Whether a mount may have the files of a database. Unlike <see cref="Find"/>, it also accepts a folder above the data
    /// directory, and any folder of a server, whose configuration may name another data directory.
    /// </summary>
    public static bool MayBeIn(ContainerSpec container, Mount mount)
    {
        if (Find(container, mount.Target) is not null)
            return true;
        if (HostPaths.IsSystem(mount with { Source = mount.Target }))
            return false;
        return All.Any(database => database.IsServer(container) || database.HasFolderBelow(mount.Target));
    }

    /// <summary>Whether the container runs the server of any of these databases.</summary>
    public static bool IsAnyServer(ContainerSpec container) => All.Any(database => database.IsServer(container));

    /// <summary>Returns the last part of the image's repository, such as <c>postgres</c>.</summary>
    public static string GetName(ContainerSpec container) =>
        ImageReferenceParser.GetRepository(container.Image).Split('/')[^1];

    /// <summary>Whether the container runs the server, rather than a tool that comes with it.</summary>
    public bool IsServer(ContainerSpec container)
    {
        var script = string.Join(' ', (container.Entrypoint ?? []).Concat(container.Command ?? []));
        return script is [not '-', ..]
            ? script.Split(';', '&', '\n').Any(command => Names.Contains(GetProgram(command)))
            : Names.Contains(GetName(container));
    }

    private bool HasFolderBelow(string target) =>
        !UnixPath.Contains(target, CommonFolder) && Folders.Any(folder => UnixPath.Contains(target, folder));

    private static string GetProgram(string command) =>
        command
            .Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(word => word.Split('/')[^1])
            .FirstOrDefault(word => !IsWrapper(word), "");

    private static bool IsWrapper(string word) =>
        word is "sh" or "bash" or "exec" or ['-', ..] || word.Contains("entrypoint", StringComparison.Ordinal);

    // Below its home, PostgreSQL has `data` or `18/docker`. Users keep WAL archives and certificates there too, and share those.
    private static bool IsDataFolder(string target, string folder) =>
        UnixPath.Contains(folder, target)
        && target[folder.Length..]
            .Split('/', StringSplitOptions.RemoveEmptyEntries)
            .All(part => part is "data" or "pgdata" or "docker" or "main" || char.IsAsciiDigit(part[0]));
}
