using System.Reflection;
using System.Runtime.InteropServices;
using SQLitePCL;

namespace Gantry.Store.Sqlite;

/// <summary>Loads the system's SQLite library: security fixes come with the system's updates, not with ours.</summary>
internal static class SqliteLibraryLoader
{
    private const string LibraryName = "libsqlite3.so.0";

    private static readonly Lazy<bool> Loaded = new(Load);

    /// <exception cref="StoreOpenException">The system has no SQLite.</exception>
    public static void EnsureLoaded() => _ = Loaded.Value;

    private static bool Load()
    {
        var provider = typeof(SQLite3Provider_e_sqlite3).Assembly;
        NativeLibrary.SetDllImportResolver(provider, (_, _, _) =>
            NativeLibrary.Load(LibraryName, Assembly.GetExecutingAssembly(), null)
        );
        try
        {
            raw.SetProvider(new SQLite3Provider_e_sqlite3());
            return true;
        }
        catch (DllNotFoundException ex)
        {
            throw new StoreOpenException(
                $"{LibraryName} not found on this machine. Install it: apt-get install libsqlite3-0",
                ex
            );
        }
    }
}
