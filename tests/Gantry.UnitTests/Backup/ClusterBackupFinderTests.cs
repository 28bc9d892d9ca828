using Gantry.Backup;
using Gantry.Backup.Archive;
using Gantry.Backup.Recovery;
using Gantry.Backup.Storage;

namespace Gantry.UnitTests.Backup;

public sealed class ClusterBackupFinderTests : IDisposable
{
    private const string Ours = "aaaaaaaaaaaaaaaa";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gt-finder-");
    private readonly RecoveryKey _key = RecoveryKey.Create();
    private readonly List<string> _warnings = [];

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task The_key_selects_the_cluster_and_a_damaged_backup_is_skipped_with_a_warning()
    {
        Write("old", Ours, day: 1, _key);
        var newest = Write("new/prefix", Ours, day: 2, _key);
        await File.AppendAllTextAsync(
            Write("new/prefix", Ours, day: 3, _key),
            "x",
            TestContext.Current.CancellationToken
        );
        Write("new/prefix", "bbbbbbbbbbbbbbbb", day: 4, RecoveryKey.Create());

        Assert.Equal(newest, await FindAsync(_key));
        Assert.Contains("20300103", Assert.Single(_warnings), StringComparison.Ordinal);
        await Assert.ThrowsAsync<BackupException>(() => FindAsync(key: null));
    }

    [Theory]
    [InlineData("")]
    [InlineData("restic")]
    public async Task A_backup_is_found_beside_the_repositories_and_in_a_folder_of_their_name(string prefix)
    {
        _folder.CreateSubdirectory($"restic/{Ours}/shop/data");
        var written = Path.GetFullPath(Write($"./{prefix}", Ours, day: 1, _key));

        Assert.Equal(written, await FindAsync(_key));
    }

    [Fact]
    public async Task An_earlier_key_does_not_select_an_earlier_backup()
    {
        Write("old", Ours, day: 1, _key);
        Write("new", Ours, day: 2, RecoveryKey.Create());

        await Assert.ThrowsAsync<BackupException>(() => FindAsync(_key));
    }

    private async Task<string?> FindAsync(RecoveryKey? key)
    {
        var (finder, storage) = (
            new ClusterBackupFinder(key, _warnings.Add),
            new FolderBackupStorage(_folder.FullName)
        );
        return (await finder.FindNewestAsync(storage, TestContext.Current.CancellationToken))?.Location;
    }

    private string Write(string prefix, string cluster, int day, RecoveryKey key)
    {
        var path = $"{_folder.CreateSubdirectory($"{prefix}/{cluster}/cluster").FullName}/2030010{day}T000000Z.backup";
        var manifest = new BackupManifest(
            cluster,
            "0.1.0",
            1,
            1,
            DateTimeOffset.UnixEpoch,
            key.Id,
            HasPassphrase: false
        );
        File.WriteAllBytes(
            path,
            ClusterArchive.Create(manifest, new([], [], new Dictionary<string, byte[]>()), key).Bytes.Span
        );
        return path;
    }
}
