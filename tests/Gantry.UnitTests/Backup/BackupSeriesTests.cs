using Gantry.Backup;
using Gantry.Backup.Storage;
using Gantry.Model.Settings;

namespace Gantry.UnitTests.Backup;

public sealed class BackupSeriesTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gantry-series-");
    private ClusterRestore? _restore;

    [Fact]
    public async Task Retention_deletes_only_the_oldest_backups_of_its_own_series()
    {
        var other = await AddAsync(day: 1, keep: 1, folder: "data/node");
        var notes = Path.Combine(_folder.FullName, "data", "0-notes.tar");
        await File.WriteAllTextAsync(notes, "", TestContext.Current.CancellationToken);
        await AddAsync(day: 2, keep: 2);

        HashSet<string> expected = [other, notes, await AddAsync(day: 3, keep: 2), await AddAsync(day: 4, keep: 2)];

        Assert.Equal(expected, ListFiles());
    }

    [Fact]
    public async Task The_new_backup_is_kept_after_the_clock_was_set_back()
    {
        var earlier = await AddAsync(day: 9, keep: 1);

        var added = await AddAsync(day: 1, keep: 1);

        Assert.NotEqual(earlier, added);
        Assert.Equal(added, Assert.Single(ListFiles()));
    }

    [Fact]
    public async Task A_failed_backup_leaves_no_file_and_deletes_none()
    {
        var good = await AddAsync(day: 1, keep: 1);

        await Assert.ThrowsAsync<BackupException>(() => AddAsync(day: 2, keep: 1, write: _ => throw new IOException()));

        Assert.Equal(good, Assert.Single(ListFiles()));
    }

    [Fact]
    public async Task A_retention_that_a_restore_brought_back_does_not_delete_the_newer_backups()
    {
        await AddAsync(day: 1, keep: 1);
        var newer = await AddAsync(day: 3, keep: 30);
        _restore = new ClusterRestore("checksum", DateTimeOffset.UnixEpoch.AddDays(2))
        {
            ConfirmedAt = DateTimeOffset.UnixEpoch.AddDays(4),
        };
        await AddAsync(day: 5, keep: 1);

        HashSet<string> expected = [newer, await AddAsync(day: 6, keep: 1)];

        Assert.Equal(expected, ListFiles());
    }

    [Fact]
    public async Task A_retry_neither_repeats_a_complete_file_nor_displaces_an_older_one()
    {
        HashSet<string> expected = [await AddAsync(day: 1, keep: 2), await AddAsync(day: 2, keep: 2)];

        await AddAsync(day: 2, keep: 2, write: _ => throw new IOException());

        Assert.Equal(expected, ListFiles());
    }

    [Fact]
    public async Task A_backup_of_another_manager_is_found_unless_it_is_old_or_a_restore_has_undone_it()
    {
        var (start, ct) = (DateTimeOffset.UnixEpoch, TestContext.Current.CancellationToken);
        await AddAsync(day: 1, keep: 9);
        var later = await AddAsync(day: 2, keep: 9);
        // An earlier attempt of this backup has written it.
        await AddAsync(day: 4, keep: 9);

        Assert.Equal([later], await FindAsync());
        _restore = new ClusterRestore("", start.AddDays(1)) { ConfirmedAt = start.AddDays(3) };
        Assert.Empty(await FindAsync());

        async Task<IEnumerable<string>> FindAsync()
        {
            var series = new BackupSeries(new FolderBackupStorage(_folder.FullName), "data", ".tar")
            {
                LastRestore = _restore,
            };
            return series.FindForeign(await series.ListAsync(ct), start.AddDays(1), start.AddDays(4));
        }
    }

    public void Dispose() => _folder.Delete(recursive: true);

    private HashSet<string> ListFiles() => [.. Directory.GetFiles(_folder.FullName, "*", SearchOption.AllDirectories)];

    private Task<string> AddAsync(int day, int keep, string folder = "data", Func<Stream, Task>? write = null) =>
        new BackupSeries(new FolderBackupStorage(_folder.FullName), folder, ".tar") { LastRestore = _restore }.AddAsync(
            DateTimeOffset.UnixEpoch.AddDays(day),
            DateTimeOffset.UnixEpoch.AddDays(day),
            keep,
            write ?? (_ => Task.CompletedTask),
            TestContext.Current.CancellationToken
        );
}
