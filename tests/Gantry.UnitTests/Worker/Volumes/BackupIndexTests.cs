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

    public void Dispose() => _folder.Delete(recursive: true);
}
