using Gantry.Host.Files;
using Gantry.Host.Processes;
using Gantry.Host.Restic;
using Gantry.Model.Volumes;
using Gantry.Wire;
using Gantry.Worker.Docker.Wire;
using Gantry.Worker.Tasks;
using Gantry.Worker.Volumes.Files;

namespace Gantry.Worker.Volumes.Backups;

/// <summary>Runs one <see cref="NodeCommand.RestoreVolumes"/>. No volume is created or changed before all data is here.</summary>
internal sealed class VolumeRestorer(
    TaskRunnerContext context,
    NodeCommand.RestoreVolumes command,
    ResticClient restic,
    TimeProvider time
)
{
    private readonly NodeVolumeProvisioner _volumes = context.Volumes;
    private readonly StaleCopyPreserver _preserver = new(context.Volumes, time);
    private readonly List<string?> _notes = [];

    /// <returns>Notes for the user.</returns>
    public Task<IReadOnlyList<string>> RunAsync(CancellationToken ct) =>
        _volumes.Transfers.RunAsync<IReadOnlyList<string>>([.. command.Specs.Select(spec => spec.Name)], async () =>
        {
            var staging = new StagingVolume(context.Engine, _volumes, command.Specs[0].Name);
            try
            {
                using var folder = new ScratchFolder(
                    VolumeFolder.Find(await staging.CreateAsync(ct))?.DataPath ?? restic.WorkFolder
                );
                var restored = new List<string>();
                foreach (var snapshot in command.Snapshots)
                    restored.Add(await DownloadAsync(snapshot, Path.Combine(folder.Path, $"{restored.Count}"), ct));
                Failpoint.Hit("restore.downloaded");
                if (command.Path is { } path && await _volumes.FindAsync(command.Specs[0].Name, ct) is not null)
                    await InstallEntryAsync(command.Specs[0], restored[0], path, ct);
                else
                    await InstallAsync(restored, ct);
            }
            finally
            {
                _notes.Add(await staging.TryRemoveAsync());
                _volumes.RequestReport();
            }

            return [.. _notes.OfType<string>()];
        });

    // A copy loses its generation before its files change.
    private static bool IsUnchanged(VolumeDetails volume) => VolumeFolder.Find(volume)?.ReadMarker()?.Generation > 0;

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
                DiskReserve.ThrowIfUsedUp(disk, bytes: 0);
                return restic.OnProgress(progress);
            },
        };
        string[] only = command.Path is { } path ? [$"--include=/{ResticClient.DataFolder}/{Escape(path)}"] : [];
        await guarded.RestoreAsync(snapshot, folder, only, ct);

        // restic succeeds if nothing matches.
        var data = Path.Combine(folder, ResticClient.DataFolder);
        if (!Path.Exists(Path.Join(data, command.Path)))
            throw new InvalidDataException($"The backup has no file or folder /{command.Path}.");
        using var root = FolderHandle.Open(data);
        await BlockingStream.RunAsync(Stream.Null, _ => root.FlushFileSystem(), ct);
        return data;
    }

    private async Task InstallAsync(List<string> restored, CancellationToken ct)
    {
        var existing = await Task.WhenAll(command.Specs.Select(spec => _volumes.FindAsync(spec.Name, ct)));
        var release = await new VolumeRestoreGuard(_volumes, time).StopTasksAsync(
            [.. existing.OfType<VolumeDetails>()],
            ct
        );

        // The tasks wait from here on, so the rest goes on even if the manager is lost.
        var installed = new List<VolumeDetails>();
        try
        {
            foreach (var (spec, found, folder) in command.Specs.Zip(existing, restored))
            {
                installed.Add(found ?? await _volumes.CreateAsync(spec, mustBePlain: false, CancellationToken.None));
                _notes.Add(await ReplaceAsync(installed[^1], spec, folder, CancellationToken.None));
                Failpoint.Hit("restore.replaced");
            }
        }
        catch when (existing.OfType<VolumeDetails>().All(IsUnchanged))
        {
            release();
            throw;
        }

        foreach (var (spec, volume) in command.Specs.Zip(installed))
            _volumes.Markers.Write(volume, marker => VolumeCopyRules.GetRestoredMarker(spec, marker));
    }

    private async Task<string?> ReplaceAsync(VolumeDetails volume, VolumeSpec spec, string folder, CancellationToken ct)
    {
        if (VolumeFolder.Find(volume) is { HasPlainData: true } plain)
        {
            var note = await _preserver.ReplaceAsync(volume, spec.Stack, folder, ct);
            new ProjectVolume(plain).MarkRestored();
            return note;
        }

        var archiver = context.VolumeContents;
        var aside = await _preserver.CreateAsideAsync(
            volume.Name,
            spec.Stack,
            VolumeFolder.Find(volume)?.ReadMarker()?.Lineage,
            ct
        );
        await archiver.ReadAsync(volume, tar => archiver.WriteAsync(aside, tar, write => write(), ct), ct);
        _volumes.Markers.Write(volume, _ => new VolumeCopy(volume.Name, 0, VolumeCopyState.Incomplete));
        using var root = FolderHandle.Open(folder);
        await FolderTarWriter.PipeAsync(root, tar => archiver.WriteAsync(volume, tar, write => write(), ct), ct);
        return StaleCopyPreserver.Describe(volume.Name, aside);
    }

    // Containers may go on using the volume, so no path in it can be trusted.
    private async Task InstallEntryAsync(VolumeSpec spec, string restored, string path, CancellationToken ct)
    {
        // An attempt that was killed while the tasks stopped has left its mark. A copy loses its lineage before its files change.
        if (
            await _volumes.FindAsync(spec.Name, ct) is { } found
            && VolumeFolder.Find(found)?.ReadMarker() is { State: VolumeCopyState.Incomplete, Lineage: not null } marker
            && marker.Generation == spec.Home?.Generation
        )
            _volumes.Markers.Write(found, _ => marker with { State = VolumeCopyState.Current });

        var details = await _volumes.GetCurrentAsync(spec.Name, ct);
        var names = FileEntry.ToRawName(path).Split('/');
        using var from = FolderHandle.Open(restored);
        using var to = VolumeFolder.GetPlain(details).OpenData();

        // A program that has the old file open or mounted would go on writing to that one.
        var release = Contains(to, names)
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

            if (target.FindStatus(names[0]) is not null)
            {
                var aside = await _preserver.CreateAsideAsync(spec.Name, spec.Stack, lineage: null, ct);
                using var kept = VolumeFolder.GetPlain(aside).OpenData();
                Move(target, kept, names[0]);
                _notes.Add(StaleCopyPreserver.Describe($"/{path}", aside));
            }

            Move(source, target, names[0]);
        }
    }
}
