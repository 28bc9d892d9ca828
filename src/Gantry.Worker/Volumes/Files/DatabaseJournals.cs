using System.Text;

namespace Gantry.Worker.Volumes.Files;

/// <summary>The files in which SQLite and DuckDB keep changes beside a database file. They fit only that version of the file.</summary>
internal static class DatabaseJournals
{
    private const int MaxNameBytes = 255;

    private static readonly string[] Suffixes = ["-wal", "-shm", "-journal", ".wal"];

    /// <summary>Returns the paths that the journals of this file would have.</summary>
    public static IEnumerable<string> List(string path) =>
        Suffixes
            .Select(suffix => path + suffix)
            .Where(journal => Encoding.UTF8.GetByteCount(Path.GetFileName(journal)) <= MaxNameBytes);
}
