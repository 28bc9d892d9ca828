using Gantry.Model.Volumes;
using Gantry.Testing;
using Gantry.Worker.Docker.Wire;
using Gantry.Worker.Volumes;
using Gantry.Worker.Volumes.Files;
using Gantry.Worker.Volumes.Standbys;

namespace Gantry.UnitTests.Worker.Volumes;

public sealed class StandbyCopyTests : IDisposable
{
    private static readonly DateTimeOffset First = DateTimeOffset.UnixEpoch;
    private static readonly DateTimeOffset Second = First.AddMinutes(1);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gantry-standby-");
    private readonly ManualTime _time = new(TimeProvider.System.GetUtcNow());
    private readonly FolderHandle _source;
    private readonly FolderSyncSender _sender;
    private readonly StandbyCopy _copy;

    public StandbyCopyTests()
    {
        _source = FolderHandle.Open(_folder.CreateSubdirectory("source").FullName);
        _sender = new FolderSyncSender(_source, _time);
        _copy = new StandbyCopy(CreateVolume("copy"));
        Write("changed", "old");
        Write("removed", "old");
        Receive(1, isIncremental: false, isFinal: true);
        _copy.State = new(Received: First);
        _copy.Settle(First, Ct);

        Write("changed", "half");
        Write("brief", "");
        Receive(1, isIncremental: true, isFinal: false);
        Write("changed", "new");
        File.Delete($"{_folder}/source/removed");
        File.Delete($"{_folder}/source/brief");
        Receive(2, isIncremental: true, isFinal: true);
        _copy.State = _copy.State with { Received = Second };
    }

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public void A_sync_that_was_not_committed_leaves_the_earlier_copy()
    {
        _copy.Settle(First, Ct);

        Assert.Equal((First, "changed=old removed=old"), (_copy.State.SyncedAt, Read()));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void A_damaged_block_is_found_within_a_day(int daysBefore)
    {
        _copy.Settle(Second, Ct);
        for (var day = 0; day < daysBefore; day++)
            Assert.True(SyncNextDay());
        var file = $"{_copy.Folder.DataPath}/changed";
        var modified = File.GetLastWriteTimeUtc(file);
        File.WriteAllText(file, "bad");
        File.SetLastWriteTimeUtc(file, modified);

        Assert.False(SyncNextDay());

        bool SyncNextDay()
        {
            _time.Advance(TimeSpan.FromDays(1));
            Receive(1, isIncremental: true, isFinal: false);
            Receive(2, isIncremental: true, isFinal: true);
            _copy.State = _copy.State with { Received = _time.GetUtcNow() };
            _copy.Settle(_time.GetUtcNow(), Ct);
            return _copy.HasSync(_time.GetUtcNow(), isForInstall: false);
        }
    }

    [Fact]
    public void A_sync_that_was_interrupted_while_it_was_applied_is_completed()
    {
        // Only the check at the end of the last pass looks at the token.
        Assert.Throws<OperationCanceledException>(() => _copy.Settle(Second, new CancellationToken(canceled: true)));

        _copy.Settle(committed: null, Ct);

        Assert.Equal((Second, "changed=new"), (_copy.State.SyncedAt, Read()));
    }

    [Theory]
    [InlineData("it is not committed", 0, false, false)]
    [InlineData("it is committed", 1, false, false)]
    [InlineData("a later one is committed", 0, false, false)]
    [InlineData("it is committed after it was dropped", 0, false, false)]
    [InlineData("it is half applied", null, false, true)]
    [InlineData("a file was added before it", null, false, false)]
    [InlineData("a file was added after it", 1, false, true)]
    [InlineData("a failover has taken the files", 1, true, false)]
    public void A_copy_offers_only_the_sync_that_it_has_whole(
        string history,
        int? minute,
        bool isOnlyForInstall,
        bool hasChanged
    )
    {
        var histories = new Dictionary<string, Action[]>
        {
            ["it is not committed"] = [Drop],
            ["it is committed"] = [Commit],
            ["a later one is committed"] = [() => _copy.Settle(Second.AddMinutes(1), Ct)],
            ["it is committed after it was dropped"] = [Drop, Commit],
            ["it is half applied"] =
            [
                () => Assert.Throws<OperationCanceledException>(() => _copy.Settle(Second, new(canceled: true))),
            ],
            ["a file was added before it"] = [AddFile, Commit],
            ["a file was added after it"] = [Commit, AddFile],
            ["a failover has taken the files"] =
            [
                Commit,
                () => _copy.State = _copy.State with { InstalledInode = 1 },
                AddFile,
            ],
        };
        _copy.State = _copy.State with { Lineage = "a" };

        Array.ForEach(histories[history], step => step());

        Assert.Equal(minute, FindSync(isForInstall: true));
        Assert.Equal(isOnlyForInstall ? null : minute, FindSync(isForInstall: false));
        Assert.Equal((hasChanged, "a"), (_copy.HasChanged(Ct), _copy.State.Lineage));

        void Commit() => _copy.Settle(Second, Ct);
        void Drop() => _copy.Settle(committed: null, Ct);
        void AddFile() => File.WriteAllText($"{_copy.Folder.DataPath}/foreign", "");
        int? FindSync(bool isForInstall) =>
            ((int?[])[0, 1]).SingleOrDefault(at => _copy.HasSync(First.AddMinutes(at!.Value), isForInstall));
    }

    [Theory]
    [InlineData("home", "files", false)]
    [InlineData("other", "files", true)]
    [InlineData(null, "files", true)]
    [InlineData("other", "an empty folder", false)]
    [InlineData("other", "no folder", false)]
    public async Task Files_of_another_lineage_are_set_aside(string? lineage, string content, bool isSetAside)
    {
        _copy.Settle(Second, Ct);
        _copy.State = _copy.State with { Lineage = lineage };
        if (content != "files")
            File.Delete($"{_copy.Folder.DataPath}/changed");
        if (content == "no folder")
            Directory.Delete(_copy.Folder.DataPath);

        await _copy.AssignAsync("home", () => Task.FromResult(CreateVolume("aside")));

        Assert.Equal(
            (isSetAside, isSetAside),
            (Directory.Exists($"{_folder}/aside"), File.Exists($"{_folder}/aside/_data/changed"))
        );
        Assert.Equal(
            lineage == "home" ? ("changed=new", true) : ("", false),
            (Read(), _copy.HasSync(Second, isForInstall: true))
        );
        Assert.Equal("home", _copy.State.Lineage);
    }

    [Fact]
    public async Task A_copy_is_no_longer_offered_once_it_is_being_set_aside()
    {
        _copy.Settle(Second, Ct);
        var aside = CreateVolume("aside");
        Directory.Delete(aside.ParentPath, recursive: true);

        await Assert.ThrowsAnyAsync<IOException>(() => _copy.AssignAsync("home", () => Task.FromResult(aside)));

        Assert.Equal((new StandbyState(), "changed=new"), (_copy.State, Read()));
    }

    public void Dispose()
    {
        _source.Dispose();
        _folder.Delete(recursive: true);
    }

    private VolumeFolder CreateVolume(string name) =>
        VolumeFolder.GetPlain(
            new VolumeDetails
            {
                Name = name,
                Driver = "local",
                Mountpoint = _folder.CreateSubdirectory($"{name}/_data").FullName,
            }
        );

    private void Write(string name, string text) => File.WriteAllText($"{_folder}/source/{name}", text);

    private string Read() =>
        string.Join(
            ' ',
            Directory
                .GetFiles(_copy.Folder.DataPath)
                .Order()
                .Select(file => $"{Path.GetFileName(file)}={File.ReadAllText(file)}")
        );

    private void Receive(int number, bool isIncremental, bool isFinal)
    {
        using var pass = new MemoryStream();
        _sender.SendPass(new BinaryWriter(pass), isFinal, Ct);
        pass.Position = 0;
        Assert.Equal(isFinal, _copy.ReceivePass(pass, number, isIncremental, Ct));
    }
}
