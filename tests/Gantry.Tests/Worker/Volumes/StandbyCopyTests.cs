using Gantry.Worker.Docker.Wire;
using Gantry.Worker.Volumes;
using Gantry.Worker.Volumes.Files;
using Gantry.Worker.Volumes.Standbys;

namespace Gantry.Tests.Worker.Volumes;

public sealed class StandbyCopyTests : IDisposable
{
    private static readonly DateTimeOffset First = DateTimeOffset.UnixEpoch;
    private static readonly DateTimeOffset Second = First.AddMinutes(1);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gantry-standby-");
    private readonly FolderHandle _source;
    private readonly FolderSyncSender _sender;
    private readonly StandbyCopy _copy;

    public StandbyCopyTests()
    {
        _source = FolderHandle.Open(_folder.CreateSubdirectory("source").FullName);
        _sender = new FolderSyncSender(_source, TimeProvider.System);
        var details = new VolumeDetails
        {
            Name = "copy",
            Driver = "local",
            Mountpoint = _folder.CreateSubdirectory("copy/_data").FullName,
        };
        _copy = new StandbyCopy(VolumeFolder.GetPlain(details));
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

    [Fact]
    public void A_sync_that_was_interrupted_while_it_was_applied_is_completed()
    {
        // Only the check at the end of the last pass looks at the token.
        Assert.Throws<OperationCanceledException>(() => _copy.Settle(Second, new CancellationToken(canceled: true)));

        _copy.Settle(committed: null, Ct);

        Assert.Equal((Second, "changed=new"), (_copy.State.SyncedAt, Read()));
    }

    public void Dispose()
    {
        _source.Dispose();
        _folder.Delete(recursive: true);
    }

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
