using Gantry.Manager.State.Tables;

namespace Gantry.Manager.State.Sqlite;

/// <summary>
/// Recognizes and reads older schemas, and upgrades a store to the newest one before the first write.
/// </summary>
internal static class SchemaUpgrader
{
    private const int ByKeyAlone = 1;

    private const string ObjectsByKeyAlone =
        "CREATE TABLE objects (kind INTEGER NOT NULL, key TEXT NOT NULL, modified INTEGER NOT NULL, checksum INTEGER NOT NULL, "
        + "value TEXT NOT NULL, PRIMARY KEY (kind, key)) WITHOUT ROWID";

    /// <summary>
    /// The tables of a schema version, in the order in which SQLite lists them; empty for an unknown version.
    /// </summary>
    public static IReadOnlyList<string> GetTables(long version) =>
        version switch
        {
            Schema.Version => Schema.Tables,
            ByKeyAlone => [.. Schema.Tables.SkipLast(1), ObjectsByKeyAlone],
            _ => [],
        };

    /// <summary>
    /// Reads objects as <c>kind, name, modified, checksum, value</c>, with the name as covered by that version's
    /// checksums.
    /// </summary>
    public static Statement PrepareObjects(DatabaseConnection database) =>
        database.Prepare(
            $"SELECT kind, {(ReadVersion(database) == ByKeyAlone ? "key" : "place || '/' || key")}, modified, checksum, value FROM objects"
        );

    /// <summary>Upgrades atomically. Does nothing to a store of the newest version.</summary>
    public static void Apply(DatabaseConnection database)
    {
        if (ReadVersion(database) != ByKeyAlone)
            return;

        database.Execute("BEGIN IMMEDIATE");
        try
        {
            database.Execute("ALTER TABLE objects RENAME TO objects_by_key");
            database.Execute(Schema.Tables[^1]);
            Copy(database);
            database.Execute("DROP TABLE objects_by_key");
            database.Execute($"PRAGMA user_version={Schema.Version}");
            database.Execute("COMMIT");
        }
        finally
        {
            if (!database.IsIdle)
                database.Execute("ROLLBACK");
        }
    }

    public static long ReadVersion(DatabaseConnection database) => database.ReadNumber("PRAGMA user_version");

    private static void Copy(DatabaseConnection database)
    {
        using var rows = database.Prepare("SELECT kind, key, modified, value FROM objects_by_key");
        using var put = database.Prepare(
            "INSERT INTO objects (kind, place, key, modified, checksum, value) VALUES (?1, ?2, ?3, ?4, ?5, ?6)"
        );
        Span<byte> buffer = stackalloc byte[SqliteRowKey.MaxBytes];
        while (rows.Step())
        {
            var (kind, modified) = (rows.GetInt64(0), rows.GetInt64(2));
            var place = Schema.GetPartition(
                ObjectTypeRegistry.GetDescriptor((StoredObjectKind)kind).Read(rows.GetBytes(3))
            );
            var name = SqliteRowKey.Create(place, rows.GetString(1), buffer);
            put.Bind(1, kind)
                .Bind(2, name.Place)
                .Bind(3, name.Key)
                .Bind(4, modified)
                .Bind(5, RowChecksum.Compute(kind, modified, name.Whole, rows.GetBytes(3)))
                .Bind(6, rows.GetBytes(3))
                .Run();
        }
    }
}
