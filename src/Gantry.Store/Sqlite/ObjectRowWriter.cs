using System.Text;
using Microsoft.Data.Sqlite;

namespace Gantry.Store.Sqlite;

/// <summary>Writes a row of the table <c>objects</c>, with its checksum.</summary>
internal static class ObjectRowWriter
{
    public const string Put =
        "INSERT INTO objects (kind, place, key, modified, checksum, value) VALUES (?1, ?2, ?3, ?4, ?5, CAST(?6 AS TEXT)) "
        + "ON CONFLICT (kind, place, key) DO UPDATE SET modified = excluded.modified, checksum = excluded.checksum, value = excluded.value";

    /// <param name="put">Prepared from <see cref="Put"/>.</param>
    public static void Write(SqliteCommand put, string place, string key, StoredObject stored)
    {
        var kind = (long)stored.Kind;
        var checksum = RowChecksum.Compute(
            kind,
            stored.ModifiedAt,
            Encoding.UTF8.GetBytes($"{place}/{key}"),
            stored.Bytes
        );
        put.Run(kind, place, key, stored.ModifiedAt, checksum, stored.Bytes);
    }
}
