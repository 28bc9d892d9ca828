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
            throw file.Damaged($"it contains {objects.Count} objects instead of {count}");

        CheckEvents(file, database, revision);
        return new StoredState(revision, objects);
    }

    private static (ClusterRevision Revision, long Objects) ReadMeta(DatabaseFile file, DatabaseConnection database)
    {
        using var rows = database.Prepare("SELECT epoch, revision, objects, checksum FROM meta WHERE id = 1");
        if (!rows.Step())
            throw file.Damaged("its revision is missing");

        var revision = new ClusterRevision(rows.Number(0), rows.Number(1));
        var objects = rows.Number(2);
        return Schema.MetaChecksum(revision, objects) == rows.Number(3)
            ? (revision, objects)
            : throw file.Damaged("the checksum of its revision is wrong");
    }

    private static List<StoredObject> ReadObjects(DatabaseFile file, DatabaseConnection database, ClusterRevision last)
    {
        var objects = new List<StoredObject>();
        using var rows = SchemaUpgrader.PrepareObjects(database);
        while (rows.Step())
        {
            var (kind, modified) = (rows.Number(0), rows.Number(2));
            if (RowChecksum.Of(kind, modified, rows.Bytes(1), rows.Bytes(4)) != rows.Number(3) || modified > last.Number)
                throw file.Damaged($"the checksum of object '{rows.Text(1)}' (kind {kind}) is wrong");
            objects.Add(new StoredObject((StoredObjectKind)kind, modified, rows.Bytes(4).ToArray()));
        }

        return objects;
    }

    private static void CheckEvents(DatabaseFile file, DatabaseConnection database, ClusterRevision last)
    {
        using var rows = database.Prepare("SELECT revision, at, count, checksum, value FROM events");
        while (rows.Step())
        {
            if (!EventBatchRowMapper.IsSound(rows) || rows.Number(0) > last.Number)
                throw file.Damaged($"the checksum of the events of revision {rows.Number(0)} is wrong");
        }
    }
}

/// <summary>Identifies a row among those of its kind, as UTF-8: its place and its key.</summary>
internal readonly ref struct SqliteRowKey(ReadOnlySpan<byte> whole, int placeLength)
{
    /// <summary>Long enough for the longest name, which contains a stack name of 63 bytes.</summary>
    public const int MostBytes = 1_024;

    /// <summary>Place and key, as covered by the row's checksum.</summary>
    public ReadOnlySpan<byte> Whole { get; } = whole;

    public ReadOnlySpan<byte> Place => Whole[..placeLength];

    public ReadOnlySpan<byte> Key => Whole[(placeLength + 1)..];

    /// <param name="buffer">Holds the name, which is valid until the buffer is reused.</param>
    public static SqliteRowKey Of(string place, string key, Span<byte> buffer)
    {
        var placeLength = Encoding.UTF8.GetBytes(place, buffer);
        buffer[placeLength] = (byte)'/';
        var keyLength = Encoding.UTF8.GetBytes(key, buffer[(placeLength + 1)..]);
        return new SqliteRowKey(buffer[..(placeLength + 1 + keyLength)], placeLength);
    }
}
