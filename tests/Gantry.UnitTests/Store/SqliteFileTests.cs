using Gantry.Store;
using Gantry.Store.Sqlite;

namespace Gantry.UnitTests.Store;

/// <summary>Tests cases specific to a file-based store: other versions, other programs and crashes.</summary>
public sealed class SqliteFileTests : IDisposable
{
    private readonly SqliteFileRig _file = new();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public void Dispose() => _file.Dispose();

    [Fact]
    public async Task Only_the_owner_may_read_the_folder_and_the_file()
    {
        await using var store = await _file.OpenAsync();

        Assert.Equal("rwx------", GetMode(_file.Folder));
        Assert.All(Directory.GetFiles(_file.Folder), file => Assert.Equal("rw-------", GetMode(file)));

        static string GetMode(string path) =>
            string.Concat(
                Enumerable
                    .Range(0, 9)
                    .Select(bit => ((int)File.GetUnixFileMode(path) & (256 >> bit)) == 0 ? '-' : "rwxrwxrwx"[bit])
            );
    }

    [Fact]
    public async Task A_clean_stop_leaves_one_file_and_its_lock()
    {
        await _file.FillAsync();

        Assert.Equal(["gantry.db", "gantry.db.lock"], _file.FilesThere().Keys);
    }

    [Fact]
    public async Task A_second_store_on_the_same_file_is_refused()
    {
        await using var store = await _file.OpenAsync();

        var rejected = await Assert.ThrowsAsync<StoreOpenException>(_file.OpenAsync);

        Assert.Contains("in use", rejected.Message);
        Assert.Contains("gantry.db", rejected.Message);
    }

    [Fact]
    public async Task A_newer_schema_is_refused_and_left_unchanged()
    {
        await _file.FillAsync();
        _file.Change(database => database.Execute($"PRAGMA user_version={Schema.Version + 1}"));

        var rejected = await _file.AssertRefusedAndUnchangedAsync();

        Assert.Contains("newer version", rejected.Message);
    }

    [Fact]
    public async Task A_newer_schema_in_the_WAL_after_a_crash_is_refused_and_not_modified()
    {
        await _file.FillAsync();
        await _file.CrashAsync(database => database.Execute($"PRAGMA user_version={Schema.Version + 1}"));

        var rejected = await _file.AssertRefusedAndUnchangedAsync();

        Assert.Contains("newer version", rejected.Message);
    }

    [Fact]
    public async Task A_database_of_another_program_is_refused_and_left_unchanged()
    {
        await _file.FillAsync();
        _file.Change(database => database.Execute("PRAGMA application_id=7"));

        Assert.Contains("another program", (await _file.AssertRefusedAndUnchangedAsync()).Message);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(5)]
    [InlineData(5_000)]
    public async Task A_file_that_is_not_a_database_is_refused_and_not_modified(int length)
    {
        Directory.CreateDirectory(_file.Folder);
        await File.WriteAllBytesAsync(_file.Path, new byte[length], Ct);

        Assert.Contains("not an SQLite database", (await _file.AssertRefusedAndUnchangedAsync()).Message);
    }

    [Fact]
    public async Task After_a_crash_the_store_has_all_acknowledged_commits_and_accepts_new_ones()
    {
        await _file.FillAsync();
        string truth;
        await using (var store = await _file.OpenAsync())
        {
            await SqliteFileRig.WriteAsync(store, tx => tx.Put(SampleObjects.Stack("late")));
            truth = SqliteFileRig.Dump(store);
            _file.CopyTo("crash");
        }

        _file.CopyBack("crash");
        await using (var store = await _file.OpenAsync())
        {
            Assert.Equal(truth, SqliteFileRig.Dump(store));
            await SqliteFileRig.WriteAsync(store, tx => tx.Put(SampleObjects.Stack("later")));
            truth = SqliteFileRig.Dump(store);
        }

        Assert.Equal(truth, await _file.ReadAsync());
    }

    [Fact]
    public async Task The_WAL_size_is_bounded()
    {
        await using var store = await _file.OpenAsync();
        var text = new string('x', 1_000_000);

        for (var n = 0; n < 90; n++)
            await SqliteFileRig.WriteAsync(store, tx =>
                tx.Put(SampleObjects.Registry($"r{n % 10}") with { Username = text + n })
            );

        Assert.InRange(new FileInfo(_file.Path + "-wal").Length, 1, 70L << 20);
    }
}
