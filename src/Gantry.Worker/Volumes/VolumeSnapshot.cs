using System.IO.Pipelines;
using Gantry.Host.Files;
using Gantry.Host.Restic;
using Gantry.Model.Api;
using Gantry.Model.Nodes;
using Gantry.Worker.Docker;
using Gantry.Worker.Volumes.Files;

namespace Gantry.Worker.Volumes;

/// <summary>
/// A temporary copy of a volume. Most of it is made while the containers run, so that they need only a short pause.
/// See decision 0060.
/// </summary>
/// <remarks>
/// The copy is beside the volume's data. In a volume of its own, <c>docker volume prune</c> could delete it while it is read.
/// </remarks>
internal sealed class VolumeSnapshot : IDisposable
{
    /// <summary>A volume that changes faster than it is copied never has a short pass.</summary>
    private const int MaxLivePasses = 3;

    private static readonly TimeSpan ShortPass = TimeSpan.FromSeconds(1);

    private readonly FolderHandle _source;
    private readonly TimeProvider _time;
    private readonly FolderSyncSender _sender;
    private readonly FolderSyncReceiver _receiver;

    private VolumeSnapshot(VolumeFolder volume, string path, BackupIndex saved, TimeProvider time)
    {
        (Original, Path, Saved, _source, _time) = (volume, path, saved, volume.OpenData(), time);
        Root = FolderHandle.Open(Directory.CreateDirectory($"{path}/{ResticClient.DataFolder}").FullName);
        (_sender, _receiver) = (
            new FolderSyncSender(_source, time) { Omits = saved.CanOmit },
            new FolderSyncReceiver(Root)
        );
    }

    public VolumeFolder Original { get; }

    /// <summary>The folder that contains <see cref="Root"/>, under the name that it has in a volume.</summary>
    public string Path { get; }

    /// <summary>The copy. It is consistent only after <see cref="CompleteAsync"/>.</summary>
    public FolderHandle Root { get; }

    /// <summary>The copy has no content for the files that are unchanged since this backup.</summary>
    public BackupIndex Saved { get; }

    /// <summary>Copies a volume that is in use. The caller must hold its transfer lock.</summary>
    /// <param name="parent">restic's snapshot for <see cref="Saved"/>; null for a whole copy.</param>
    /// <exception cref="IOException">The disk has no room for the copy, or cannot hold one of the files.</exception>
    public static async Task<VolumeSnapshot> StartAsync(
        VolumeFolder folder,
        string? parent,
        string clusterId,
        TimeProvider time,
        CancellationToken ct
    )
    {
        var path = GetPath(folder, clusterId);
        var saved = await BlockingStream.RunAsync(
            Stream.Null,
            _ =>
            {
                ScratchFolder.Delete(path);
                var index = BackupIndex.Read(folder.ParentPath, parent);
                ThrowIfNoRoom(folder, index, new DriveInfo(folder.ParentPath), ct);
                return index;
            },
            ct
        );
        var snapshot = new VolumeSnapshot(folder, path, saved, time);
        try
        {
            await snapshot.CopyAheadAsync(ct);
            return snapshot;
        }
        catch
        {
            snapshot.Dispose();
            throw;
        }
    }

    /// <summary>Deletes the copies that a killed worker has left.</summary>
    /// <exception cref="EngineException">The engine has failed; retry later.</exception>
    public static async Task RemoveAbandonedAsync(IEngine engine, NodeVolumeProvisioner volumes, CancellationToken ct)
    {
        foreach (var volume in await engine.Volumes.ListAsync(EngineObjectFilter.None, ct))
        {
            if (
                VolumeFolder.Find(volume) is { } folder
                && GetPath(folder, volumes.ClusterId) is var path
                && Directory.Exists(path)
            )
                await volumes.Transfers.TryRunAsync(volume.Name, () =>
                    BlockingStream.RunAsync(Stream.Null, _ => ScratchFolder.Delete(path), ct)
                );
        }
    }

    /// <summary>Copies changes until few are left, while the volume is in use.</summary>
    public async Task CopyAheadAsync(CancellationToken ct)
    {
        for (var pass = 1; pass <= MaxLivePasses; pass++)
        {
            var startedAt = _time.GetTimestamp();
            await CopyAsync(isFinal: false, ct);
            if (_time.GetElapsedTime(startedAt) < ShortPass)
                return;
        }
    }

    /// <summary>Copies the last changes, and verifies the copy. Nothing may write to the volume meanwhile.</summary>
    public Task CompleteAsync(CancellationToken ct) => CopyAsync(isFinal: true, ct);

    /// <summary>Lists the files of the copy, with the versions of their originals.</summary>
    public List<IndexedFile> ListFiles() => _sender.ListFiles();

    /// <summary>Deletes the copy.</summary>
    public void Dispose()
    {
        _receiver.Dispose();
        _source.Dispose();
        Root.Dispose();
        ScratchFolder.Delete(Path);
    }

    // Several clusters can share an engine.
    private static string GetPath(VolumeFolder volume, string clusterId) =>
        $"{volume.ParentPath}/gantry-snapshot.{clusterId}";

    private static void ThrowIfNoRoom(VolumeFolder volume, BackupIndex saved, DriveInfo disk, CancellationToken ct)
    {
        var required =
            VolumeInspector.Measure(volume, saved.CanOmit, ct).Bytes + DiskBudget.Background.GetReserve(disk.TotalSize);
        if (disk.AvailableFreeSpace is var free && free < required)
            throw new IOException(
                $"A copy of volume {volume.Name} needs {ByteSizeFormatter.Format(required)} of free disk space, but there is only {ByteSizeFormatter.Format(free)}."
            );
    }

    private async Task CopyAsync(bool isFinal, CancellationToken ct)
    {
        using var stopCts = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var (pipe, token) = (new Pipe(BlockingStream.PipeOptions), stopCts.Token);
        var sending = BlockingStream.RunAsync(
            new DiskReserveStream(pipe.Writer.AsStream(), new DriveInfo(Path), DiskBudget.Background),
            changes => _sender.SendPass(new BinaryWriter(changes), isFinal, token),
            token
        );
        Task receiving = BlockingStream.RunAsync(
            pipe.Reader.AsStream(),
            changes => _receiver.ReceivePass(new BinaryReader(changes), token),
            token
        );
        var first = await Task.WhenAny(sending, receiving);
        if (!first.IsCompletedSuccessfully)
            await stopCts.CancelAsync();
        var both = Task.WhenAll(sending, receiving);
        await both.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first;
        await both;
    }
}
