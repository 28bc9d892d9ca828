using Gantry.Store.Tables;
using Microsoft.Data.Sqlite;

namespace Gantry.Store.Sqlite;

/// <summary>Describes the tables of each schema version, and upgrades those of version 1, which lack the column <c>place</c>.</summary>
internal static class SchemaUpgrader
{
    private const int FirstVersion = 1;

    private const string FirstObjects =
        "CREATE TABLE objects (kind INTEGER NOT NULL, key TEXT NOT NULL, modified INTEGER NOT NULL, checksum INTEGER NOT NULL, "
        + "value TEXT NOT NULL, PRIMARY KEY (kind, key)) WITHOUT ROWID";

    public static long ReadVersion(SqliteConnection database) => database.ReadNumber("PRAGMA user_version");

    /// <returns>In the order in which SQLite lists them; empty for an unknown version.</returns>
    public static IReadOnlyList<string> GetTables(long version) =>
        version switch
        {
            Schema.Version => Schema.Tables,
            FirstVersion => [.. Schema.Tables.Select(table => table == Schema.Objects ? FirstObjects : table)],
            _ => [],
        };

    /// <summary>Returns the SQL for the name of an object, as the checksums of this database cover it.</summary>
    public static string GetObjectName(SqliteConnection database) =>
        ReadVersion(database) == FirstVersion ? "key" : "place || '/' || key";

    /// <summary>Upgrades the tables in one transaction, unless they are current. If that fails, close the connection.</summary>
    public static void Upgrade(SqliteConnection database)
    {
        if (ReadVersion(database) != FirstVersion)
            return;

        database.Execute("BEGIN IMMEDIATE");
        database.Execute("ALTER TABLE objects RENAME TO first_objects");
        database.Execute(Schema.Objects);
        CopyObjects(database);
        database.Execute("DROP TABLE first_objects");
        database.Execute($"PRAGMA user_version={Schema.Version}");
        database.Execute("COMMIT");
    }

    private static void CopyObjects(SqliteConnection database)
    {
        using var put = database.Prepare(ObjectRowWriter.Put);
        foreach (var row in database.Query("SELECT kind, key, modified, value FROM first_objects"))
        {
            var stored = new StoredObject((StoredObjectKind)row.GetInt64(0), row.GetInt64(2), row.GetBytes(3));
            var task =
                stored.Kind == StoredObjectKind.Task
                    ? ObjectTypeRegistry.GetDescriptor(stored.Kind).Read(stored.Bytes)
                    : null;
            ObjectRowWriter.Write(put, Schema.GetPartition(task), row.GetString(1), stored);
        }
    }
}
