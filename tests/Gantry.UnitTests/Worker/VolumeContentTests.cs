using System.Formats.Tar;
using Gantry.Host.Files;
using Gantry.Host.Streams;
using Gantry.Model.Volumes;
using Gantry.Testing.Engine;
using Gantry.UnitTests.Store;
using Gantry.Wire;
using Gantry.Worker.Docker;

namespace Gantry.UnitTests.Worker;

/// <summary>
/// What a worker does with a volume for backup and restore, over a stream that the manager would pass on.
/// </summary>
public sealed class VolumeContentTests : IAsyncDisposable
{
    private const string Volume = "shop_data";

    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(30);

    private readonly WorkerNode _worker = new();

    public VolumeContentTests() => _worker.Engine.AddLocalImage("busybox:1", new SimulatedImage());

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_restore_recovers_the_backed_up_data_and_leaves_no_container()
    {
        Assert.Null(await RestoreAsync(await CreateSealedArchiveAsync("a", "b")));

        Assert.Equal(["volume/", "volume/a", "volume/b"], await SavedAsync());
        Assert.Empty(await _worker.Engine.Containers.ListAsync(EngineObjectFilter.None, all: true, Ct));
    }

    [Theory]
    [InlineData("damaged")]
    [InlineData("cut")]
    [InlineData("foreign")]
    [InlineData("empty")]
    public async Task A_bad_archive_leaves_the_volume_as_it_was(string kind)
    {
        Assert.Null(await RestoreAsync(await CreateSealedArchiveAsync("a")));
        var bad = await CreateSealedArchiveAsync("b");
        bad = kind switch
        {
            "damaged" => [.. bad[..600], (byte)(bad[600] ^ 1), .. bad[601..]],
            "cut" => bad[..^700],
            "foreign" => await TarAsync("b"),
            _ => [],
        };

        Assert.NotNull(await RestoreAsync(bad));

        Assert.Equal(["volume/", "volume/a"], await SavedAsync());
    }

    [Fact]
    public async Task An_interrupted_restore_leaves_the_volume_as_it_was()
    {
        Assert.Null(await RestoreAsync(await CreateSealedArchiveAsync("a")));
        var (near, far) = DuplexStream.CreatePair();
        var restoring = _worker.Node.VolumeContents.ReceiveAsync(
            new VolumeSpec(Volume),
            isForced: false,
            mustBePlain: false,
            far,
            Ct
        );
        await new ChunkedStreamWriter(near).WriteAsync((await CreateSealedArchiveAsync("b")).AsMemory(0, 700), Ct);
        await near.DisposeAsync();

        await Assert.ThrowsAsync<WorkerConnectionException>(() => restoring);

        Assert.Equal(["volume/", "volume/a"], await SavedAsync());
    }

    // The folder of a volume with driver options has its files only while a container mounts it.
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Only_a_volume_without_driver_options_is_read_and_written_in_its_folder(bool hasOptions)
    {
        using var folder = new TemporaryFolder();
        _worker.Engine.VolumesFolder = folder.Path;
        var options = new Dictionary<string, string> { ["type"] = "nfs", ["device"] = ":/data" };
        var spec = hasOptions ? new VolumeSpec(Volume) { Options = options } : new VolumeSpec(Volume);
        var volume = await _worker.Node.Volumes.CreateAsync(spec, mustBePlain: false, Ct);

        Assert.Null(await RestoreAsync(await CreateSealedArchiveAsync("a")));

        Assert.Equal(!hasOptions, File.Exists($"{volume.Mountpoint}/a"));
        Assert.Equal(["volume/", "volume/a"], await SavedAsync());
    }

    [Fact]
    public async Task A_restore_fails_instead_of_mixing_its_files_with_those_that_the_engine_could_not_delete()
    {
        Assert.Null(await RestoreAsync(await CreateSealedArchiveAsync("a")));
        var writes = 0;

        // The first two clear and fill the kept copy.
        _worker.Engine.Gate.Fault = call =>
            call.Operation == "copy files to container" && ++writes == 3
                ? SimulatedErrorFactory.ServerError(call, "operation not permitted")
                : null;

        var problem = await RestoreAsync(await CreateSealedArchiveAsync("b"));

        Assert.Contains("volume/a still exists", problem, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_volume_is_never_restored_under_a_container_that_Gantry_cannot_stop()
    {
        await RunUserAsync();
        var archive = await CreateSealedArchiveAsync("a");

        Assert.Contains("db", await RestoreAsync(archive), StringComparison.Ordinal);
        Assert.Contains("db", await RestoreAsync(archive, isForced: true), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_volume_is_free_for_the_next_command_when_its_backup_ends()
    {
        Assert.Null(await RestoreAsync(await CreateSealedArchiveAsync("a")));
        List<string> next = [];
        var hasEnded = false;
        using var stream = new WatchedStream(
            onData: async () => next = hasEnded ? await SavedAsync() : [],
            onEnd: () => hasEnded = true
        );

        await SendAsync(stream);

        Assert.Equal(["volume/", "volume/a"], next);
    }

    // This engine does not show its folders, so the worker cannot make a local copy.
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Containers_are_paused_during_a_volume_read_and_resume_even_if_the_reader_disconnects(
        bool readerLeaves
    )
    {
        var db = await RunUserAsync();
        var wasPaused = false;
        using var stream = new WatchedStream(onData: async () =>
        {
            wasPaused |= await IsPausedAsync(db);
            if (readerLeaves)
                throw new IOException("The reader has left.");
        });

        var failure = await Record.ExceptionAsync(() => SendAsync(stream, MaxPause));

        Assert.Equal(readerLeaves, failure is not null);
        Assert.True(wasPaused);
        Assert.False(await IsPausedAsync(db));
    }

    [Fact]
    public async Task A_pause_ends_at_its_limit_although_the_reader_hangs_and_the_backup_fails()
    {
        var db = await RunUserAsync();
        var (hanging, resumed) = (new TaskCompletionSource(), new TaskCompletionSource());
        _worker.Engine.Gate.Fault = call =>
        {
            if (call.Operation == "resume container")
                resumed.SetResult();
            return null;
        };
        using var stream = new WatchedStream(onData: () =>
        {
            hanging.TrySetResult();
            return resumed.Task;
        });

        var sending = SendAsync(stream, MaxPause);
        await hanging.Task;
        _worker.Time.Advance(MaxPause);
        await sending;

        Assert.Contains("limit of 30 s", await stream.ReadProblemAsync(), StringComparison.Ordinal);
        Assert.False(await IsPausedAsync(db));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_backup_fails_if_somebody_else_ends_its_pause(bool exits)
    {
        var db = await RunUserAsync();
        using var stream = new WatchedStream(onData: async () =>
        {
            if (!await IsPausedAsync(db))
                return;
            await _worker.Engine.Containers.ResumeAsync(db, Ct);
            if (exits)
                _worker.Engine.EndContainer(db, 0);
        });

        await SendAsync(stream, MaxPause);

        Assert.Contains("db did not stay paused", await stream.ReadProblemAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Containers_left_paused_by_a_worker_are_resumed_by_the_next_worker()
    {
        var db = await RunUserAsync();
        _worker.Engine.Gate.Fault = call =>
            call.Operation == "resume container"
                ? SimulatedErrorFactory.ServerError(call, "the worker is killed here")
                : null;
        using var stream = new WatchedStream();
        await SendAsync(stream, MaxPause);
        Assert.Contains("killed here", await stream.ReadProblemAsync(), StringComparison.Ordinal);
        Assert.True(await IsPausedAsync(db));
        _worker.Engine.Gate.Fault = _ => null;

        await _worker.CreateArchiver(_worker.Node.Volumes).RecoverAsync(Ct);

        Assert.False(await IsPausedAsync(db));
        Assert.Single(await _worker.Engine.Containers.ListAsync(EngineObjectFilter.None, all: true, Ct));
    }

    [Fact]
    public async Task A_deployer_can_neither_read_nor_write_a_foreign_volume()
    {
        await _worker.Engine.Volumes.CreateAsync(new Gantry.Worker.Docker.Wire.CreateVolumeRequest(Volume), Ct);
        Assert.Null(await RestoreAsync(await CreateSealedArchiveAsync("a")));
        var (near, far) = DuplexStream.CreatePair();

        var sending = SendAsync(far, mustBePlain: true);

        Assert.NotNull((await near.ReadMessageAsync<VolumeOperationResult>(Ct)).Problem);
        await sending;
        Assert.NotNull(await RestoreAsync(await CreateSealedArchiveAsync("b"), mustBePlain: true));
        Assert.Equal(["volume/", "volume/a"], await SavedAsync());
    }

    public ValueTask DisposeAsync() => _worker.DisposeAsync();

    /// <returns>The id of a container that uses the volume.</returns>
    private async Task<string> RunUserAsync()
    {
        var created = await _worker.Engine.Containers.CreateAsync(
            "db",
            new()
            {
                Image = "busybox:1",
                HostConfig = new() { Binds = [$"{Volume}:/data"] },
            },
            platform: null,
            Ct
        );
        await _worker.Engine.Containers.StartAsync(created.Id, Ct);
        return created.Id;
    }

    private Task SendAsync(Stream stream, TimeSpan? maxPause = null, bool mustBePlain = false) =>
        _worker.Node.VolumeContents.SendAsync(new([Volume], maxPause, mustBePlain), stream, Ct);

    private async Task<bool> IsPausedAsync(string container) =>
        (await _worker.Engine.Containers.InspectAsync(container, Ct)).State.Paused;

    private static async Task<byte[]> TarAsync(params string[] files)
    {
        using var tar = new MemoryStream();
        await using (var writer = new TarWriter(tar, leaveOpen: true))
        {
            await writer.WriteEntryAsync(new PaxTarEntry(TarEntryType.Directory, "volume/"), Ct);
            foreach (var file in files)
                await writer.WriteEntryAsync(
                    new PaxTarEntry(TarEntryType.RegularFile, $"volume/{file}")
                    {
                        DataStream = new MemoryStream(new byte[1000]),
                    },
                    Ct
                );
        }

        return tar.ToArray();
    }

    private static async Task<byte[]> CreateSealedArchiveAsync(params string[] files)
    {
        using var archive = new MemoryStream();
        await VolumeArchiveChecksum.SealAsync(new MemoryStream(await TarAsync(files)), archive, Ct);
        return archive.ToArray();
    }

    /// <returns>The problem, if any.</returns>
    private async Task<string?> RestoreAsync(byte[] archive, bool isForced = false, bool mustBePlain = false)
    {
        var (near, far) = DuplexStream.CreatePair();
        var restoring = _worker.Node.VolumeContents.ReceiveAsync(
            new VolumeSpec(Volume),
            isForced,
            mustBePlain,
            far,
            Ct
        );
        var blocks = new ChunkedStreamWriter(near);
        await blocks.WriteAsync(archive, Ct);
        await blocks.EndAsync(Ct);
        var result = await near.ReadMessageAsync<VolumeOperationResult>(Ct);
        await restoring;
        return result.Problem;
    }

    /// <returns>The names in a backup.</returns>
    private async Task<List<string>> SavedAsync()
    {
        var (near, far) = DuplexStream.CreatePair();
        var sending = SendAsync(far);
        Assert.Null((await near.ReadMessageAsync<VolumeOperationResult>(Ct)).Problem);
        using var archive = new MemoryStream();
        await VolumeArchiveChecksum.VerifyAsync(new ChunkedStreamReader(near), archive, Ct);
        await sending;
        archive.Position = 0;
        await using var reader = new TarReader(archive);
        var names = new List<string>();
        while (await reader.GetNextEntryAsync(copyData: false, Ct) is { } entry)
        {
            if (entry is not PaxGlobalExtendedAttributesTarEntry)
                names.Add(entry.Name);
        }

        return names;
    }

    /// <summary>A backup destination that runs callbacks on data and at the end of the archive.</summary>
    private sealed class WatchedStream(Func<Task>? onData = null, Action? onEnd = null) : UnseekableStream
    {
        private readonly List<byte> _written = [];

        /// <summary>Returns the problem in the result that follows the archive.</summary>
        public async Task<string?> ReadProblemAsync()
        {
            using var written = new MemoryStream([.. _written]);
            await written.ReadMessageAsync<VolumeOperationResult>(Ct);
            await new ChunkedStreamReader(written).CopyToAsync(Null, Ct);
            return (await written.ReadMessageAsync<VolumeOperationResult>(Ct)).Problem;
        }

        public override async ValueTask WriteAsync(
            ReadOnlyMemory<byte> buffer,
            CancellationToken cancellationToken = default
        )
        {
            _written.AddRange(buffer.Span);
            if (buffer.Span.SequenceEqual(new byte[sizeof(int)]))
                onEnd?.Invoke();
            else if (onData is not null)
                await onData();
        }

        public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
            WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();
    }
}
