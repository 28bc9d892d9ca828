using Gantry.Host.Files;
using Gantry.Host.Restic;
using Gantry.Model.Api;
using Gantry.Model.Backups;
using Gantry.Model.Nodes;
using Gantry.Wire;
using Gantry.Worker.Volumes.Files;

namespace Gantry.Worker.Volumes.Backups;

/// <summary>Runs one <see cref="NodeCommand.BackUpVolumes"/>. See decision 0061.</summary>
internal sealed class VolumeUploader(
    INodeStorage storage,
    NodeCommand.BackUpVolumes command,
    ResticClient restic,
    HeldSnapshots snapshots,
    TimeProvider time
)
{
    private ContainerPauser Pauser => storage.VolumeContents.Pauser;

    /// <summary>A snapshot holds the locks of its volumes itself.</summary>
    private IReadOnlyList<string> LockedNames => command.Snapshot is null ? command.Names : [];

    /// <returns>A warning about the pause; null if there is none.</returns>
    public Task<string?> RunAsync(CancellationToken ct) => storage.Volumes.Transfers.RunAsync(LockedNames, async () =>
        {
            if (command.Dump is { } dump)
            {
                using var folder = new ScratchFolder(restic.WorkFolder);
                await new DumpWriter(storage.Engine, Pauser).WriteAsync(dump, folder.DataPath, ct);
                await UploadAsync(restic, dump.Name, SnapshotTag.Dump, new Source(folder.Path), ct);
            }

            var found = await new BackupFolderFinder(storage, restic.WorkFolder).FindAsync(command.Names, ct);
            VolumeFolder[] plain = [.. found.OfType<VolumeFolder>()];
            await ThrowIfTooLargeAsync(plain, ct);
            if (command.Snapshot is { } id)
            {
                foreach (var name in command.Names)
                    await snapshots.ReadAsync(id, name, (copy, parent) => UploadCopyAsync(copy, parent, ct));
                return null;
            }

            return found is [] ? null
                : plain.Length == found.Length ? await SavePlainAsync(plain, ct)
                : await SaveThroughEngineAsync(found, ct);
        });

    private async Task ThrowIfTooLargeAsync(VolumeFolder[] found, CancellationToken ct)
    {
        // Measuring reads the status of every file.
        var atMost = found
            .Select(volume => new DriveInfo(volume.DataPath))
            .Sum(disk => disk.TotalSize - disk.TotalFreeSpace);
        if (command.MaxBytes is not { } limit || atMost <= limit)
            return;
        var bytes = await BlockingStream.RunAsync(
            Stream.Null,
            _ => found.Sum(volume => VolumeInspector.Measure(volume, omits: null, ct).Bytes),
            ct
        );
        if (bytes > limit)
            throw new IOException(
                $"It was not started, because the manager's disk lacks {ByteSizeFormatter.Format(bytes - limit)} for it. Free some space, or use a bucket: gantry backup configure --s3 URL"
            );
    }

    private async Task<string?> SavePlainAsync(VolumeFolder[] found, CancellationToken ct)
    {
        // restic saves a folder under its own name, and only that of a volume is the same everywhere.
        var canReadInPlace = !found.Any(volume => volume.IsHostFolder);
        if (
            canReadInPlace
            && await (command.MaxPause is null ? TrySaveLiveAsync(found, ct) : TrySaveIdleAsync(found, ct))
        )
            return null;

        using var copies = new VolumeSnapshotSet(Pauser, storage.ClusterId, time) { Parents = command.Parents };
        if (await copies.TryCreateAsync(command.Names, found, command.MaxPause, ct) is not { } obstacle)
        {
            foreach (var copy in copies.Snapshots)
                await UploadCopyAsync(copy, command.Parents.GetValueOrDefault(copy.Original.Name), ct);
            return null;
        }

        if (!canReadInPlace)
            throw new IOException($"A host folder is saved from a copy. {obstacle} Free some space.");
        if (command.MaxPause is not { } limit)
            throw new IOException(
                $"On this node, restic cannot safely read a volume that is in use. {obstacle} Free some space, or set 'pause: true'."
            );
        if (command.AvoidsLongPause)
            throw new IOException(
                $"{obstacle} Free some space, or give the service an x-gantry.backup, which allows a longer pause."
            );
        await SaveInTwoPassesAsync(found, limit, ct);
        return $"The containers were paused while the last changes were uploaded. {obstacle}";
    }

    private async Task UploadCopyAsync(VolumeSnapshot copy, string? parent, CancellationToken ct)
    {
        var volume = copy.Original;
        var (folder, files) = (volume.ParentPath, copy.ListFiles());
        // Whatever makes this upload fail, the next one does not depend on the last backup.
        BackupIndex.Delete(folder);
        var snapshot = files.Exists(file => file.IsOmitted)
            ? await UploadChangesAsync(volume.Name, copy, parent!, files, ct)
            : await UploadAsync(restic, volume.Name, SnapshotTag.Volume, new Source(copy.Path), ct);
        BackupIndex.Write(folder, snapshot, files);
    }

    /// <summary>Saves a copy that lacks the content of unchanged files. See decision 0073.</summary>
    private async Task<string> UploadChangesAsync(
        string name,
        VolumeSnapshot copy,
        string parent,
        List<IndexedFile> files,
        CancellationToken ct
    )
    {
        var source = new Source(copy.Path, Parent: parent, TrustsModifiedTime: true);
        if (
            files.Where(copy.Saved.MayHideChange).Select(file => file.Version.Inode).ToHashSet() is
            { Count: > 0 } inodes
        )
        {
            // restic reads them only if their mtime differs from that in the parent.
            var paths = files.Where(file => inodes.Contains(file.Version.Inode)).Select(file => file.Path).ToHashSet();
            await BlockingStream.RunAsync(Stream.Null, _ => FileTimes.ToggleModified(copy.Root, paths, ct), ct);
            source = source with { Parent = await UploadAsync(restic, name, SnapshotTag.Draft, source, ct) };
            await BlockingStream.RunAsync(Stream.Null, _ => FileTimes.ToggleModified(copy.Root, paths, ct), ct);
        }

        var snapshot = await UploadAsync(restic, name, SnapshotTag.Volume, source, ct);
        var changed = (await restic.ListChangesAsync(parent, snapshot, ct)).Select(FileEntry.ToRawName).ToHashSet();
        return
            files.Find(file => file.IsOmitted && changed.Contains($"/{ResticClient.DataFolder}/{file.Path}"))
                is { } zeroed
            ? throw new InvalidDataException(
                $"The last backup of volume {name} lacks its unchanged file /{zeroed.Path}. Run the backup again: it then reads all files."
            )
            : snapshot;
    }

    /// <returns>Writes the index, which is true only if the volume has stayed idle.</returns>
    private async Task<Action> UploadIdleAsync(
        VolumeFolder volume,
        Source source,
        List<IndexedFile> files,
        CancellationToken ct
    )
    {
        // A parent that was made from a copy has other inodes.
        var saved = BackupIndex.Read(source.Folder, source.Parent);
        source = source with { TrustsModifiedTime = saved.ShowsAllChanges(files), HasNoUpload = saved.HasAll(files) };
        var snapshot = await UploadAsync(restic, volume.Name, SnapshotTag.Volume, source, ct);
        return () => BackupIndex.Write(source.Folder, snapshot, files);
    }

    /// <returns>False if the kernel cannot keep restic from following the links that a container makes meanwhile.</returns>
    private async Task<bool> TrySaveLiveAsync(VolumeFolder[] found, CancellationToken ct)
    {
        foreach (var volume in found)
        {
            using var view = LinkFreeView.TryOpen(volume.ParentPath);
            if (view is null)
                return false;
            var source = await FlushAsync(volume, ct);
            await UploadAsync(restic, volume.Name, SnapshotTag.Volume, source with { View = view.Path }, ct);
            await TouchAsync(volume, source, ct);
        }

        return true;
    }

    /// <summary>Saves volumes that nothing writes to. They show one moment without a copy or a pause.</summary>
    /// <returns>False if one has changed shortly before, or meanwhile. The next snapshots then replace these.</returns>
    private async Task<bool> TrySaveIdleAsync(VolumeFolder[] found, CancellationToken ct)
    {
        var idle = new List<(VolumeFolder Volume, Source Source, SettledFolder Scan)>();
        foreach (var volume in found)
        {
            var source = await FlushAsync(volume, ct);
            if (await ScanSettledAsync(volume, source, ct) is not { } scan)
                return false;
            idle.Add((volume, source with { IsIdle = true }, scan));
        }

        List<Action> indexWrites = [];
        foreach (var (volume, source, scan) in idle)
        {
            using var view = LinkFreeView.TryOpen(source.Folder);
            if (view is null)
                return false;
            try
            {
                indexWrites.Add(await UploadIdleAsync(volume, source with { View = view.Path }, scan.Files, ct));
            }
            catch (ResticException ex) when (ex.IsIncomplete)
            {
                return false;
            }
        }

        var scans = await Task.WhenAll(idle.Select(part => ScanSettledAsync(part.Volume, part.Source, ct)));
        if (!scans.Zip(idle).All(pair => pair.First?.Digest == pair.Second.Scan.Digest))
            return false;
        indexWrites.ForEach(write => write());
        return true;
    }

    private async Task SaveInTwoPassesAsync(VolumeFolder[] found, TimeSpan limit, CancellationToken ct)
    {
        var sources = new List<Source>();
        foreach (var volume in found)
        {
            var source = await FlushAsync(volume, ct);
            using var view = LinkFreeView.TryOpen(source.Folder);
            try
            {
                var draft = await UploadAsync(
                    restic,
                    volume.Name,
                    SnapshotTag.Draft,
                    source with
                    {
                        View = view?.Path,
                    },
                    ct
                );
                source = source with { Parent = source.FlushedAt == FileTimes.Unreliable ? null : draft };
            }
            catch (ResticException ex) when (ex.IsIncomplete)
            {
                // Files have changed while they were read. Their data is uploaded, so the pause only takes longer.
            }

            await TouchAsync(volume, source, ct);
            sources.Add(source);
        }

        var urgent = restic with
        {
            IsLowPriority = false,
            Repository = restic.Repository with { UploadBytesPerSecond = null },
        };
        await Pauser.RunAsync(
            command.Names,
            limit,
            async pause =>
            {
                foreach (var (volume, source) in found.Zip(sources))
                    await UploadAsync(urgent, volume.Name, SnapshotTag.Volume, source, pause.Ended);
            },
            ct
        );
        foreach (var (volume, source) in found.Zip(sources))
            await TouchAsync(volume, source, ct);
    }

    /// <param name="found">One for each name: null if only Docker can read its files.</param>
    private async Task<string?> SaveThroughEngineAsync(VolumeFolder?[] found, CancellationToken ct)
    {
        using var folder = new ScratchFolder(restic.WorkFolder);
        await Pauser.RunAsync(command.Names, command.MaxPause, pause => CopyAllAsync(pause.Ended), ct);
        foreach (var (index, name) in command.Names.Index())
            await UploadAsync(restic, name, SnapshotTag.Volume, new Source($"{folder.Path}/{index}"), ct);
        return command.MaxPause is null
            ? null
            : "The containers were paused while all files were copied, because only Docker can read them.";

        async Task CopyAllAsync(CancellationToken token)
        {
            foreach (var (index, name) in command.Names.Index())
            {
                var copy = Directory.CreateDirectory($"{folder.Path}/{index}/{ResticClient.DataFolder}");
                using var root = FolderHandle.Open(copy.FullName);
                using var original = found[index]?.OpenData();
                await (
                    original is null
                        ? storage.VolumeContents.ReadAsync(
                            await storage.Volumes.GetCurrentAsync(name, token),
                            ExtractAsync,
                            token
                        )
                        : FolderTarWriter.PipeAsync(original, ExtractAsync, token)
                );

                Task ExtractAsync(Stream tar) =>
                    BlockingStream.RunAsync(
                        new DiskReserveStream(tar, new DriveInfo(folder.Path), DiskBudget.Background),
                        archive => new FolderTarReader(archive).Extract(root, token),
                        token
                    );
            }
        }
    }

    private Task<Source> FlushAsync(VolumeFolder volume, CancellationToken ct) =>
        BlockingStream.RunAsync(
            Stream.Null,
            _ =>
            {
                using var root = volume.OpenData();

                // The kernel takes the times of files from this clock.
                var flushedAt = FileTimes.Flush(root, TimeProvider.System);
                var parent = flushedAt == FileTimes.Unreliable ? null : command.Parents.GetValueOrDefault(volume.Name);
                return new Source(volume.ParentPath, Parent: parent, FlushedAt: flushedAt);
            },
            ct
        );

    private static async Task<SettledFolder?> ScanSettledAsync(VolumeFolder volume, Source source, CancellationToken ct)
    {
        if (source.FlushedAt == FileTimes.Unreliable)
            return null;
        using var root = volume.OpenData();
        return await BlockingStream.RunAsync(Stream.Null, _ => FileTimes.ScanSettled(root, source.FlushedAt, ct), ct);
    }

    private static async Task TouchAsync(VolumeFolder volume, Source source, CancellationToken ct)
    {
        if (source.FlushedAt == FileTimes.Unreliable)
            return;
        using var root = volume.OpenData();
        await BlockingStream.RunAsync(Stream.Null, _ => FileTimes.TouchUnsettled(root, source.FlushedAt, ct), ct);
    }

    private Task<string> UploadAsync(
        ResticClient client,
        string name,
        string kind,
        Source source,
        CancellationToken ct
    ) =>
        client.BackUpAsync(
            Path.Combine(source.Folder, ResticClient.DataFolder),
            source.View,
            [
                .. command.Options,
                $"--host={name}",
                $"--tag={SnapshotTag.Kind}={kind}{(source.IsIdle ? $",{SnapshotTag.Idle}=true" : "")}",
                source.Parent is { } parent ? $"--parent={parent}" : "--force",
                $"--ignore-inode={source.TrustsModifiedTime}",
                $"--no-scan={source.HasNoUpload}",
            ],
            ct
        );

    /// <param name="Parent">A snapshot whose unchanged files need not be read. Null reads all.</param>
    /// <param name="TrustsModifiedTime">Size and mtime alone tell which files have changed since the parent.</param>
    /// <param name="HasNoUpload">There is no progress to show, so restic need not count the files in a pass of its own.</param>
    private sealed record Source(
        string Folder,
        string? View = null,
        string? Parent = null,
        long FlushedAt = FileTimes.Unreliable,
        bool IsIdle = false,
        bool TrustsModifiedTime = false,
        bool HasNoUpload = false
    );
}
