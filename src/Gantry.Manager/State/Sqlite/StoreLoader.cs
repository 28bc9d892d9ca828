using System.Text;

namespace Gantry.Manager.State.Sqlite;

/// <summary>Loads the whole store and verifies the checksum of every row.</summary>
internal static class StoreLoader
{
    /// <exception cref="StoreOpenException">A row is damaged or missing.</exception>
    public static StoredState ReadAll(DatabaseFile file, DatabaseConnection database)
    {
        var (revision, count) = ReadMeta(file, database);
        var objects = ReadObjects(file, database, revision);
        if (objects.Count != count)
            throw file.CreateCorruptionError($"it contains {objects.Count} objects instead of {count}");

        CheckEvents(file, database, revision);
        return new StoredState(revision, objects);
    }

    private static (ClusterRevision Revision, long Objects) ReadMeta(DatabaseFile file, DatabaseConnection database)
    {
        using var rows = database.Prepare("SELECT epoch, revision, objects, checksum FROM meta WHERE id = 1");
        if (!rows.Step())
            throw file.CreateCorruptionError("its revision is missing");

        var revision = new ClusterRevision(rows.GetInt64(0), rows.GetInt64(1));
        var objects = rows.GetInt64(2);
        return Schema.ComputeMetaChecksum(revision, objects) == rows.GetInt64(3)
            ? (revision, objects)
            : throw file.CreateCorruptionError("the checksum of its revision is wrong");
    }

    private static List<StoredObject> ReadObjects(DatabaseFile file, DatabaseConnection database, ClusterRevision last)
    {
        var objects = new List<StoredObject>();
        using var rows = database.Prepare("SELECT kind, place || '/' || key, modified, checksum, value FROM objects");
        while (rows.Step())
        {
            var (kind, modified) = (rows.GetInt64(0), rows.GetInt64(2));
            if (
                RowChecksum.Compute(kind, modified, rows.GetBytes(1), rows.GetBytes(4)) != rows.GetInt64(3)
                || modified > last.Number
            )
                throw file.CreateCorruptionError(
                    $"the checksum of object '{rows.GetString(1)}' (kind {kind}) is wrong"
                );
            objects.Add(new StoredObject((StoredObjectKind)kind, modified, rows.GetBytes(4).ToArray()));
        }

        return objects;
    }

    private static void CheckEvents(DatabaseFile file, DatabaseConnection database, ClusterRevision last)
    {
        using var rows = database.Prepare("SELECT revision, at, count, checksum, value FROM events");
        while (rows.Step())
        {
            if (!EventBatchRowMapper.IsSound(rows) || rows.GetInt64(0) > last.Number)
                throw file.CreateCorruptionError($"the checksum of the events of revision {rows.GetInt64(0)} is wrong");
        }
    }
}

/// <summary>Identifies a row among those of its kind, as UTF-8: its place and its key.</summary>
internal readonly ref struct SqliteRowKey(ReadOnlySpan<byte> whole, int placeLength)
{
    /// <summary>Long enough for the longest name, which contains a stack name of 63 bytes.</summary>
    public const int MaxBytes = 1_024;

    /// <summary>Place and key, as covered by the row's checksum.</summary>
    public ReadOnlySpan<byte> Whole { get; } = whole;

    public ReadOnlySpan<byte> Place => Whole[..placeLength];

    public ReadOnlySpan<byte> Key => Whole[(placeLength + 1)..];

    /// <param name="buffer">Holds the name, which is valid until the buffer is reused.</param>
    public static SqliteRowKey Create(string place, string key, Span<byte> buffer)
    {
        var placeLength = Encoding.UTF8.GetBytes(place, buffer);
        buffer[placeLength] = (byte)'/';
        var keyLength = Encoding.UTF8.GetBytes(key, buffer[(placeLength + 1)..]);
        return new SqliteRowKey(buffer[..(placeLength + 1 + keyLength)], placeLength);
    }
}
