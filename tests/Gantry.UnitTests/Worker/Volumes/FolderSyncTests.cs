using System.IO.MemoryMappedFiles;
using Gantry.Testing;
using Gantry.Worker.Volumes.Files;

namespace Gantry.UnitTests.Worker.Volumes;

/// <summary>Tests copying a volume that changes between the passes of a move.</summary>
public sealed class FolderSyncTests : IDisposable
{
    private readonly SampleFolder _source = new();
    private readonly SampleFolder _target = new();
    private readonly FolderHandle _sourceRoot;
    private readonly FolderHandle _targetRoot;
    private readonly FolderSyncSender _sender;
    private readonly FolderSyncReceiver _receiver;

    public FolderSyncTests()
    {
        (_sourceRoot, _targetRoot) = (FolderHandle.Open(_source.Path), FolderHandle.Open(_target.Path));
        (_sender, _receiver) = (
            new FolderSyncSender(_sourceRoot, new LaterTime()),
            new FolderSyncReceiver(_targetRoot)
        );
    }

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(":")]
    [InlineData("rm -r sub large && mkdir large && echo inside >large/file && ln -s large sub")]
    [InlineData("rm hard && echo other >hard && ln large again && mv sub moved")]
    [InlineData("echo changed >new && mv new hard && ln -sf elsewhere soft && rm pipe")]
    [InlineData("truncate -s 200000 large && truncate -s 900000 large && echo end >>large")]
    [InlineData("truncate -s 200000 large")]
    [InlineData("fallocate -p -o 4096 -l 300000 large && echo start | dd of=sparse conv=notrunc status=none")]
    [InlineData("touch -r large time && echo same size | dd of=large conv=notrunc status=none && touch -r time large")]
    [InlineData(
        "setfattr -x user.binary hard && setfacl -b large && chown 5:5 empty && chmod 0 sub/a && echo more >>run"
    )]
    [Trait(Needs.Name, Needs.Root)]
    public void The_copy_equals_the_volume_whatever_changes_before_the_final_pass(string change)
    {
        _source.Run(SampleFolder.Everything);
        Copy(isFinal: false);

        _source.Run(change);
        Copy(isFinal: true);

        Assert.Equal(_source.Describe(), _target.Describe());
    }

    // Renaming a folder changes no time of its files, but may change which name of a file comes first.
    [Theory]
    [InlineData("mv b c")]
    [InlineData("mv x y")]
    [InlineData("mv b z")]
    [InlineData("mv x a")]
    public void Hard_links_stay_one_file_if_the_folder_of_one_is_renamed(string change)
    {
        _source.Run("mkdir b x && echo one >b/file && ln b/file x/file");
        Copy(isFinal: false);

        _source.Run(change);
        Copy(isFinal: true);

        Assert.Equal(_source.Describe(), _target.Describe());
    }

    [Fact]
    public void The_final_pass_sends_only_the_block_that_changed()
    {
        _source.Run("head -c 4000000 /dev/urandom >table && head -c 4000000 /dev/urandom >index");
        Copy(isFinal: false);
        _source.Run("echo row | dd of=table bs=1000000 seek=2 conv=notrunc status=none");

        Assert.Equal(1, Copy(isFinal: true) / FolderSyncSender.BlockBytes);
    }

    [Fact]
    public void A_write_through_a_memory_mapping_is_copied()
    {
        _source.Run("head -c 8192 /dev/urandom >mapped");
        using (var file = MemoryMappedFile.CreateFromFile(Path.Combine(_source.Path, "mapped")))
        using (var view = file.CreateViewAccessor())
        {
            // The second write to a page that is dirty already does not change the file's times.
            view.Write(0, 1L);
            Copy(isFinal: false);
            view.Write(0, 2L);
        }

        Copy(isFinal: true);

        Assert.Equal(_source.Describe(), _target.Describe());
    }

    [Fact]
    public void A_file_that_had_just_changed_when_it_was_sent_is_not_listed_as_settled()
    {
        _source.Run("mkdir sub && echo one >sub/file && ln -s sub soft");
        var sender = new FolderSyncSender(_sourceRoot, new ManualTime(DateTimeOffset.UnixEpoch));

        sender.SendPass(new BinaryWriter(Stream.Null), isFinal: false, Ct);

        Assert.Equal([("sub/file", false)], sender.ListFiles().Select(file => (file.Path, file.IsSettled)));
    }

    [Fact]
    public void A_write_that_leaves_the_times_of_a_file_that_has_not_settled_is_copied()
    {
        _source.Run("head -c 8192 /dev/urandom >mapped");
        var sender = new FolderSyncSender(_sourceRoot, new ManualTime(DateTimeOffset.UnixEpoch));
        using var file = MemoryMappedFile.CreateFromFile(Path.Combine(_source.Path, "mapped"));
        using var view = file.CreateViewAccessor();

        // A final pass does not flush, so the page stays dirty and the second write changes no time.
        foreach (var value in (long[])[1, 2])
        {
            view.Write(0, value);
            Receive(Send(isFinal: true, sender));
        }

        Assert.Equal(_source.Describe(), _target.Describe());
    }

    [Fact]
    public void An_omitted_file_gets_its_size_but_no_content()
    {
        _source.Run("head -c 4000000 /dev/urandom >table");

        var pass = Send(isFinal: true, new FolderSyncSender(_sourceRoot, new LaterTime()) { Omits = _ => true });

        Assert.InRange(pass.Length, 1, FolderSyncSender.BlockBytes);
        Receive(pass);
        Assert.Equal(4_000_000, new FileInfo(Path.Combine(_target.Path, "table")).Length);
    }

    [Fact]
    public void A_copy_that_differs_from_the_volume_is_refused()
    {
        _source.Run("echo one >file");
        Copy(isFinal: false);
        _target.Run("echo extra >extra");

        Assert.Throws<InvalidDataException>(() => Copy(isFinal: true));
    }

    [Fact]
    public void A_block_that_was_damaged_on_the_way_is_refused()
    {
        _source.Run("echo precious >file");
        var bytes = Send(isFinal: true).ToArray();
        bytes[bytes.AsSpan().IndexOf("precious"u8)] ^= 1;

        Assert.Throws<InvalidDataException>(() => Receive(new MemoryStream(bytes)));
    }

    public void Dispose()
    {
        _receiver.Dispose();
        _sourceRoot.Dispose();
        _targetRoot.Dispose();
        _source.Dispose();
        _target.Dispose();
    }

    /// <returns>The bytes that were sent.</returns>
    private long Copy(bool isFinal)
    {
        var stream = Send(isFinal);
        var length = stream.Length;
        Assert.Equal(isFinal, Receive(stream));

        // File times advance with the kernel's tick. A real move distrusts times from the last few seconds, but
        // LaterTime bypasses that.
        _target.Run(
            "a=$(mktemp); b=$(mktemp); until touch $b && [ -n \"$(find $b -newer $a)\" ]; do :; done; rm $a $b"
        );
        return length;
    }

    private MemoryStream Send(bool isFinal, FolderSyncSender? sender = null)
    {
        var stream = new MemoryStream();
        (sender ?? _sender).SendPass(new BinaryWriter(stream), isFinal, Ct);
        stream.Position = 0;
        return stream;
    }

    private bool Receive(Stream stream) => _receiver.ReceivePass(new BinaryReader(stream), Ct);

    /// <summary>
    /// Makes files that were just written old enough for the sender to skip them while their times stay the same.
    /// </summary>
    private sealed class LaterTime : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddMinutes(1);
    }
}
