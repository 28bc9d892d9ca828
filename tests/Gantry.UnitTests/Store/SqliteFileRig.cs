using Gantry.Model.Ids;
using Gantry.Store;
using Gantry.Store.Sqlite;
using Gantry.Testing;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.UnitTests.Store;

/// <summary>A file-based store that a test can fill, copy in a crashed state, and modify directly.</summary>
internal sealed class SqliteFileRig : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public string Path => _folder.File("data/gantry.db");

    public string Folder => _folder.File("data");

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public static async Task WriteAsync(StateStore store, Action<Transaction> change)
    {
        var tx = store.Begin();
        change(tx);
        await store.CommitAsync(tx, Ct);
    }

    /// <summary>Everything that a reader can see, as text.</summary>
    public static string Dump(StateStore store)
    {
        var current = store.Current;
        return $"{current.Revision} {current.Settings} {string.Join(' ', current.Stacks.Select(s => $"{s.Name}:{s.UpdatedBy}:{s.Revision}"))}";
    }

    public Task<StateStore> OpenAsync() =>
        StateStore.OpenAsync(
            new SqliteBackend(Path),
            IdGenerator.CreateSeeded(1),
            new ManualTime(),
            NullLogger<StateStore>.Instance,
            Ct
        );

    public async Task<string> ReadAsync()
    {
        await using var store = await OpenAsync();
        return Dump(store);
    }

    public async Task<string> FillAsync()
    {
        await using var store = await OpenAsync();
        for (var n = 0; n < 40; n++)
        {
            await WriteAsync(store, tx =>
            {
                tx.Put(SampleObjects.Stack($"s{n}"));
                tx.AddEvent(SampleObjects.Event($"{n}"));
            });
        }

        return Dump(store);
    }

    public void Change(Action<SqliteConnection> change)
    {
        using (var database = SqliteDatabase.Open(Path))
            change(database);
    }

    /// <summary>Changes the database and simulates a crash before the write-ahead log is checkpointed.</summary>
    public async Task CrashAsync(Action<SqliteConnection> change)
    {
        await using (var store = await OpenAsync())
            await WriteAsync(store, tx => tx.Put(SampleObjects.Stack("late")));

        using (var database = SqliteDatabase.Open(Path))
        {
            database.Execute("PRAGMA wal_autocheckpoint=0");
            database.Execute("UPDATE meta SET id = 1");
            change(database);
            CopyTo("crash");
        }

        CopyBack("crash");
    }

    public async Task<StoreOpenException> AssertRefusedAndUnchangedAsync()
    {
        var before = FilesThere();

        var rejected = await Assert.ThrowsAsync<StoreOpenException>(OpenAsync);

        Assert.Equal(before, FilesThere());
        return rejected;
    }

    /// <summary>The hash of each file by its name.</summary>
    public SortedDictionary<string, string> FilesThere()
    {
        var files = Directory.GetFiles(Folder);
        return new SortedDictionary<string, string>(
            files.ToDictionary(
                f => System.IO.Path.GetFileName(f),
                f => StableHash.ComputeSha256Hex(File.ReadAllBytes(f))
            ),
            StringComparer.Ordinal
        );
    }

    public void CopyTo(string name)
    {
        Directory.CreateDirectory(_folder.File(name));
        foreach (var suffix in (string[])["", "-wal"])
            File.Copy(Path + suffix, Copy(name, suffix), overwrite: true);
    }

    public void CopyBack(string name)
    {
        File.Delete(Path + "-shm");
        foreach (var suffix in (string[])["", "-wal"])
            File.Copy(Copy(name, suffix), Path + suffix, overwrite: true);
    }

    /// <param name="suffix">Empty for the file itself, <c>-wal</c> for its log.</param>
    public string Copy(string name, string suffix) => _folder.File($"{name}/gantry.db{suffix}");

    public void Dispose() => _folder.Dispose();
}
