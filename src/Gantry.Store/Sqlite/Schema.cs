using Gantry.Model.Tasks;
using Microsoft.Data.Sqlite;

namespace Gantry.Store.Sqlite;

/// <summary>
/// The tables on disk. Any change requires a new schema version and an upgrade step from the old one.
/// </summary>
internal static class Schema
{
    public const int Version = 2;

    /// <summary>"GNTY", to distinguish our database from those of other programs.</summary>
    public const int ApplicationId = 0x474E5459;

    private const string Meta =
        "CREATE TABLE meta (id INTEGER PRIMARY KEY CHECK (id = 1), epoch INTEGER NOT NULL, revision INTEGER NOT NULL, "
        + "objects INTEGER NOT NULL, checksum INTEGER NOT NULL)";

    // Rows of a kind are sorted by place: tasks of one node are written together, so they are stored together.
    public const string Objects =
        "CREATE TABLE objects (kind INTEGER NOT NULL, place TEXT NOT NULL, key TEXT NOT NULL, modified INTEGER NOT NULL, "
        + "checksum INTEGER NOT NULL, value TEXT NOT NULL, PRIMARY KEY (kind, place, key)) WITHOUT ROWID";

    private const string Events =
        "CREATE TABLE events (revision INTEGER PRIMARY KEY, at INTEGER NOT NULL, count INTEGER NOT NULL, checksum INTEGER NOT NULL, "
        + "value TEXT NOT NULL)";

    /// <summary>The tables, in the order in which SQLite lists them.</summary>
    public static readonly IReadOnlyList<string> Tables = [Events, Meta, Objects];

    public static void Create(SqliteConnection database)
    {
        database.Execute("PRAGMA journal_mode=WAL");
        database.Execute("PRAGMA synchronous=FULL");
        database.Execute("BEGIN");
        foreach (var table in Tables)
            database.Execute(table);
        database.Execute($"INSERT INTO meta VALUES (1, 1, 0, 0, {ComputeMetaChecksum(ClusterRevision.First, 0)})");
        database.Execute($"PRAGMA application_id={ApplicationId}");
        database.Execute($"PRAGMA user_version={Version}");
        database.Execute("COMMIT");
    }

    /// <summary>The place of an object's row: tasks of one node are stored together.</summary>
    public static string GetPartition(object? entity) =>
        entity is ServiceTask { NodeId: { } node } ? node.ToString() : "";

    /// <param name="objects">The number of rows, so that a lost row is detected.</param>
    public static long ComputeMetaChecksum(ClusterRevision revision, long objects) =>
        RowChecksum.Compute(revision.Epoch, revision.Number, [], BitConverter.GetBytes(objects));
}
