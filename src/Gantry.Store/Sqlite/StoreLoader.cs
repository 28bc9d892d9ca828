using Microsoft.Data.Sqlite;

namespace Gantry.Store.Sqlite;

/// <summary>Loads the whole store and verifies the checksum of every row.</summary>
internal static class StoreLoader
{
    /// <exception cref="StoreOpenException">A row is damaged or missing.</exception>
    public static StoredState ReadAll(DatabaseFile file, SqliteConnection database)
    {
        var (revision, count) = ReadMeta(file, database);
        var objects = ReadObjects(file, database, revision);
        if (objects.Count != count)
            throw file.CreateCorruptionError($"it contains {objects.Count} objects instead of {count}");

        CheckEvents(file, database, revision);
        return new StoredState(revision, objects);
    }

    private static (ClusterRevision Revision, long Objects) ReadMeta(DatabaseFile file, SqliteConnection database)
    {
        foreach (var row in database.Query("SELECT epoch, revision, objects, checksum FROM meta WHERE id = 1"))
        {
            var (revision, objects) = (new ClusterRevision(row.GetInt64(0), row.GetInt64(1)), row.GetInt64(2));
            if (Schema.ComputeMetaChecksum(revision, objects) == row.GetInt64(3))
                return (revision, objects);
        }

        throw file.CreateCorruptionError("its revision is missing, or has a wrong checksum");
    }

    private static List<StoredObject> ReadObjects(DatabaseFile file, SqliteConnection database, ClusterRevision last)
    {
        var objects = new List<StoredObject>();
        var name = SchemaUpgrader.GetObjectName(database);
        foreach (var row in database.Query($"SELECT kind, {name}, modified, checksum, value FROM objects"))
        {
            var (kind, modified, value) = (row.GetInt64(0), row.GetInt64(2), row.GetBytes(4));
            if (
                RowChecksum.Compute(kind, modified, row.GetBytes(1), value) != row.GetInt64(3)
                || modified > last.Number
            )
                throw file.CreateCorruptionError($"the checksum of object '{row.GetString(1)}' (kind {kind}) is wrong");
            objects.Add(new StoredObject((StoredObjectKind)kind, modified, value));
        }

        return objects;
    }

    private static void CheckEvents(DatabaseFile file, SqliteConnection database, ClusterRevision last)
    {
        foreach (var row in database.Query("SELECT revision, at, count, checksum, value FROM events"))
        {
            if (!EventBatchRowMapper.IsSound(row) || row.GetInt64(0) > last.Number)
                throw file.CreateCorruptionError($"the checksum of the events of revision {row.GetInt64(0)} is wrong");
        }
    }
}
