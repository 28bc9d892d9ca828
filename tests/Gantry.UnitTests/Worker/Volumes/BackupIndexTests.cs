using System.Diagnostics;
using System.Text;
using Gantry.Worker.Volumes.Files;

namespace Gantry.UnitTests.Worker.Volumes;

/// <summary>When the next backup may take a file's content from the last one.</summary>
public sealed class BackupIndexTests : IDisposable
{
    private static readonly FileVersion Saved = new(
        Inode: 7,
        Bytes: 10,
        ModifiedAt: new(100, 0),
        ChangedAt: new(100, 0)
    );

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("backup-index-");

    [Theory]
    [InlineData("same", true, true)]
    // It was written so shortly before the backup that a later write may have the same times.
    [InlineData("same", false, false)]
    [InlineData("inode", true, false)]
    [InlineData("ctime", true, false)]
    [InlineData("mtime", false, true)]
    [InlineData("size", false, true)]
    public void Size_and_mtime_are_trusted_only_if_nothing_else_has_changed(
        string change,
        bool isSettled,
        bool isTrusted
    )
    {
        BackupIndex.Write(_folder.FullName, "snapshot", [new IndexedFile("db", Saved, isSettled)]);
        var now = change switch
        {
            "inode" => Saved with { Inode = 8 },
            "ctime" => Saved with { ChangedAt = new(101, 0) },
            "mtime" => Saved with { ModifiedAt = new(101, 0) },
            "size" => Saved with { Bytes = 11 },
            _ => Saved,
        };

        var index = BackupIndex.Read(_folder.FullName, "snapshot");

        Assert.Equal(isTrusted, index.ShowsAllChanges([new IndexedFile("db", now, IsSettled: true)]));
    }

    [Fact]
    public void The_index_of_another_snapshot_is_not_trusted()
    {
        List<IndexedFile> files = [new("db", Saved, IsSettled: true)];
        BackupIndex.Write(_folder.FullName, "snapshot", files);

        Assert.False(BackupIndex.Read(_folder.FullName, "other").ShowsAllChanges(files));
    }

    [Theory]
    [InlineData("db", 1, true)]
    // Another name of the file may have to be saved with its content.
    [InlineData("db", 2, false)]
    // restic reports names in UTF-8.
    [InlineData("\u00ff", 1, false)]
    // It had not settled, so it may have changed unnoticed.
    [InlineData("db", 1, false, false)]
    public void An_unchanged_file_is_left_out_only_if_restic_can_account_for_it(
        string path,
        int links,
        bool canOmit,
        bool isSettled = true
    )
    {
        File.WriteAllText(Path.Combine(_folder.FullName, "db"), "x");
        if (links > 1)
        {
            using var link = Process.Start("ln", [$"{_folder.FullName}/db", $"{_folder.FullName}/other"]);
            link.WaitForExit();
        }

        using var root = FolderHandle.Open(_folder.FullName);
        List<ScannedFile> scanned = [];
        FolderScanner.Scan(root, scanned.Add, TestContext.Current.CancellationToken);
        var file = scanned.Single(found => found.Entry.Path == "db");
        file = file with { Entry = file.Entry with { Path = path } };
        BackupIndex.Write(_folder.FullName, "snapshot", [new(path, FileVersion.FromStatus(file.Status), isSettled)]);

        Assert.Equal(canOmit, BackupIndex.Read(_folder.FullName, "snapshot").CanOmit(file));
    }

    [Fact]
    public void Only_the_files_of_a_folder_are_indexed()
    {
        File.WriteAllText(Path.Combine(_folder.CreateSubdirectory("base").FullName, "db"), "x");
        using var root = FolderHandle.Open(_folder.FullName);

        Assert.Equal(
            "base/db",
            Assert.Single(FileTimes.ScanSettled(root, long.MaxValue, TestContext.Current.CancellationToken)!.Files).Path
        );
    }

    // After a power loss, a file may have new content and its old times.
    [Fact]
    public void The_index_of_an_earlier_boot_is_not_trusted()
    {
        List<IndexedFile> files = [new("db", Saved, IsSettled: true)];
        BackupIndex.Write(_folder.FullName, "snapshot", files);
        var path = Assert.Single(_folder.GetFiles()).FullName;
        var boot = File.ReadAllText("/proc/sys/kernel/random/boot_id").Trim();
        File.WriteAllText(
            path,
            File.ReadAllText(path, Encoding.Latin1).Replace(boot, $"{Guid.Empty}", StringComparison.Ordinal),
            Encoding.Latin1
        );

        Assert.False(BackupIndex.Read(_folder.FullName, "snapshot").ShowsAllChanges(files));
    }

    public void Dispose() => _folder.Delete(recursive: true);
}
