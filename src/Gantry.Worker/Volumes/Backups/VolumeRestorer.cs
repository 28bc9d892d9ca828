using Gantry.Host.Files;
using Gantry.Host.Processes;
using Gantry.Host.Restic;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Volumes;
using Gantry.Wire;
using Gantry.Worker.Volumes.Files;

namespace Gantry.Worker.Volumes.Backups;

/// <summary>Runs one <see cref="NodeCommand.RestoreVolumes"/>. No volume is created or changed before all data is here.</summary>
internal sealed class VolumeRestorer(
    INodeStorage storage,
    NodeCommand.RestoreVolumes command,
    ResticClient restic,
    TimeProvider time
)
{
    private readonly NodeVolumeProvisioner _volumes = storage.Volumes;
    private readonly StaleCopyPreserver _preserver = new(storage.Volumes, time);
    private readonly VolumeInstaller _installer = new(storage.Volumes, storage.VolumeContents, time);
    private readonly List<string?> _notes = [];

    /// <returns>Notes for the user.</returns>
    public Task<IReadOnlyList<string>> RunAsync(CancellationToken ct) =>
        _volumes.Transfers.RunAsync<IReadOnlyList<string>>([.. command.Specs.Select(spec => spec.Name)], async () =>
        {
            var parts = command.Specs.Zip(command.Snapshots).ToLookup(part => HostPaths.IsPath(part.First.Name));
            var folders = parts[true]
                .Select(part => new HostFolderInstaller(part.First.Name, part.Second, storage, time))
                .ToList();
            try
            {
                foreach (var (folder, (_, snapshot)) in folders.Zip(parts[true]))
                {
                    if (await folder.PrepareAsync(ct) is { } download)
                        await DownloadAsync(snapshot, download, ct);
                }

                if (parts[false].Any())
                    await RestoreVolumesAsync(
                        [.. parts[false].Select(part => part.First)],
                        parts[false].Select(part => part.Second),
                        ct
                    );
                foreach (var folder in folders)
                    _notes.Add(await folder.InstallAsync());
            }
            finally
            {
                folders.ForEach(folder => folder.Dispose());
            }

            return [.. _notes.OfType<string>()];
        });

    private async Task RestoreVolumesAsync(List<VolumeSpec> specs, IEnumerable<string> snapshots, CancellationToken ct)
    {
        var staging = new StagingVolume(storage.Engine, _volumes, specs[0].Name);
        try
        {
            using var folder = new ScratchFolder(
                VolumeFolder.Find(await staging.CreateAsync(ct))?.DataPath ?? restic.WorkFolder
            );
            var restored = new List<string>();
            foreach (var snapshot in snapshots)
                restored.Add(await DownloadAsync(snapshot, Path.Combine(folder.Path, $"{restored.Count}"), ct));
            Failpoint.Hit("restore.downloaded");
            if (command.Path is { } path && await _volumes.FindAsync(specs[0].Name, ct) is not null)
                await InstallEntryAsync(specs[0], restored[0], path, ct);
            else
                _notes.AddRange(await _installer.InstallAsync(specs, restored, mustBePlain: false, ct));
        }
        finally
        {
            _notes.Add(await staging.TryRemoveAsync());
            _volumes.RequestReport();
        }
    }

    // restic takes patterns.
    private static string Escape(string path) =>
        string.Concat(path.Select(c => @"\*?[".Contains(c) ? $@"\{c}" : $"{c}"));

    private static void Move(FolderHandle from, FolderHandle to, string name) =>
        LibC.Check(
            LibC.RenameAt(from.Handle, LibC.ToBytes(name), to.Handle, LibC.ToBytes(name), flags: 0),
            "move",
            name
        );

    private static bool Contains(FolderHandle folder, string[] names)
    {
        using var inner = names.Length > 1 ? folder.OpenFolder(names[0]) : null;
        return inner is null ? folder.FindStatus(names[0]) is not null : Contains(inner, names[1..]);
    }

    /// <returns>The folder with the files, which are on the disk.</returns>
    private async Task<string> DownloadAsync(string snapshot, string folder, CancellationToken ct)
    {
        var disk = new DriveInfo(Directory.CreateDirectory(folder).FullName);
        var guarded = restic with
        {
            OnProgress = progress =>
            {
                DiskBudget.Deploy.ThrowIfExceeded(disk, bytes: 0);
                return restic.OnProgress(progress);
            },
        };
        var paths = command.Path is { } path ? DatabaseJournals.List(path).Prepend(path) : [];
        string[] only = [.. paths.Select(included => $"--include=/{ResticClient.DataFolder}/{Escape(included)}")];
        await guarded.RestoreAsync(snapshot, folder, only, ct);

        // restic succeeds if nothing matches.
        var data = Path.Combine(folder, ResticClient.DataFolder);
        if (!Path.Exists(Path.Join(data, command.Path)))
            throw new InvalidDataException($"The backup has no file or folder /{command.Path}.");
        using var root = FolderHandle.Open(data);
        await BlockingStream.RunAsync(Stream.Null, _ => root.FlushFileSystem(), ct);
        return data;
    }

    // Containers may go on using the volume, so no path in it can be trusted.
    private async Task InstallEntryAsync(VolumeSpec spec, string restored, string path, CancellationToken ct)
    {
        await RemoveStopMarkAsync(spec, ct);
        var details = await _volumes.GetCurrentAsync(spec.Name, ct);
        var names = FileEntry.ToRawName(path).Split('/');
        using var from = FolderHandle.Open(restored);
        using var to = VolumeFolder.GetPlain(details).OpenData();

        // A program that has the old file open or mounted would go on writing to that one.
        var release = DatabaseJournals
            .List(names[^1])
            .Append(names[^1])
            .Any(name => Contains(to, [.. names[..^1], name]))
            ? await new VolumeRestoreGuard(_volumes, time).StopTasksAsync([details], ct)
            : null;
        try
        {
            await InstallBelowAsync(from, to, names);
            to.FlushFileSystem();
        }
        finally
        {
            release?.Invoke();
        }

        async Task InstallBelowAsync(FolderHandle source, FolderHandle target, string[] names)
        {
            using var innerSource = source.OpenFolder(names[0]);
            using var innerTarget = target.OpenFolder(names[0]);
            if (names.Length > 1 && innerSource is not null && innerTarget is not null)
            {
                await InstallBelowAsync(innerSource, innerTarget, names[1..]);
                return;
            }

            // A database would apply a newer journal to the older file. The journals go first, so that no crash leaves them for it.
            var isFile = innerSource is null;
            List<string> entries = [.. isFile ? DatabaseJournals.List(names[0]) : [], names[0]];
            await SetAsideAsync(spec, target, entries.FindAll(name => target.FindStatus(name) is not null), path, ct);
            foreach (var name in entries.Where(name => source.FindStatus(name) is not null))
                Move(source, target, name);
        }
    }

    // An attempt that was killed while the tasks stopped has left its mark. A copy loses its lineage before its files change.
    private async Task RemoveStopMarkAsync(VolumeSpec spec, CancellationToken ct)
    {
        if (await _volumes.FindAsync(spec.Name, ct) is not { } found)
            return;
        var marker = VolumeFolder.Find(found)?.ReadMarker();
        if (
            marker is { State: VolumeCopyState.Incomplete, Lineage: not null }
            && marker.Generation == spec.Home?.Generation
        )
            _volumes.Markers.Write(found, _ => marker with { State = VolumeCopyState.Current });
    }

    private async Task SetAsideAsync(
        VolumeSpec spec,
        FolderHandle folder,
        List<string> names,
        string path,
        CancellationToken ct
    )
    {
        if (names.Count == 0)
            return;
        var aside = await _preserver.CreateAsideAsync(spec.Name, spec.Stack, lineage: null, ct);
        _volumes.Markers.Write(aside, marker => marker! with { IsPartial = true });
        using var kept = VolumeFolder.GetPlain(aside).OpenData();
        names.ForEach(name => Move(folder, kept, name));
        _notes.Add(
            $"The replaced /{path} is kept as volume {aside.Name}. Remove it with: gantry volume rm {aside.Name}"
        );
    }
}
