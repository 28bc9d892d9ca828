using System.Collections.Concurrent;
using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Wire;
using Gantry.Worker.Concurrency;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Docker.Wire;
using Gantry.Worker.Volumes;
using Gantry.Worker.Volumes.Files;
using Mount = Gantry.Model.Services.Mount;

namespace Gantry.Worker.ProjectFiles;

/// <summary>Gives the tasks of this node the files of their Compose project (decisions 0054 and 0074). Thread-safe.</summary>
internal sealed class ProjectMountProvisioner(
    IEngine engine,
    NodeVolumeProvisioner volumes,
    ProjectTreeCache cache,
    TimeProvider time
)
{
    /// <summary>How long a task that must wait does so before it asks again.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    /// <summary>Where a container also mounts the volume of a single file, so that the engine knows that it is in use.</summary>
    private const string HiddenFolder = "/.gantry";

    /// <summary>One gate for each stack. Only its tasks share these volumes.</summary>
    private readonly ConcurrentDictionary<string, ConcurrencyGate> _changes = [];

    /// <summary>The tasks that may start, and that the engine may not list as running yet.</summary>
    private readonly ConcurrentDictionary<TaskId, ContainerSpec> _starting = [];

    /// <summary>Downloads the task's files. It changes no volume, because the task's predecessor may still run.</summary>
    /// <returns>The spec with the mounts that the engine needs.</returns>
    public async Task<ContainerSpec> PrepareAsync(AssignedTask task, CancellationToken ct)
    {
        List<Mount> mounts = [];
        foreach (var mount in task.Container.Mounts)
            mounts.AddRange(
                mount switch
                {
                    { Type: MountType.Project } =>
                    [
                        mount with
                        {
                            Type = MountType.Bind,
                            Source = await cache.EnsureAsync(task.Stack, mount, ct),
                        },
                    ],
                    { ProjectPath: not null } => await PrepareVolumeAsync(task.Stack, mount, ct),
                    _ => [mount],
                }
            );
        return task.Container with { Mounts = [.. mounts.Distinct()] };
    }

    /// <summary>
    /// Brings the task's volumes up to date. Unless it must wait, their files then stay until <see cref="EndStart"/>.
    /// </summary>
    /// <param name="isRestart">Leaves the files as they are.</param>
    public async Task<StartCheck> BeginStartAsync(AssignedTask task, bool isRestart, CancellationToken ct)
    {
        var mounts = task.Container.Mounts.Where(mount => mount.IsProjectVolume()).ToList();
        if (mounts.Count == 0)
            return new();

        var container = await engine.Containers.InspectAsync(task.ContainerName, ct);
        using var turn = await GetGate(task.Stack).AcquireAsync(ct);
        List<string> warnings = [];
        foreach (var mount in mounts)
        {
            if (Open(await engine.Volumes.InspectAsync(mount.Source!, ct), mount) is not { } volume)
                continue;
            if (!isRestart && await UpdateAsync(task.Stack, volume, mount, warnings, ct) is { } blocker)
                return blocker with { Warnings = warnings };
            if (mount.Subpath is { } subpath)
                volume.CreateFolder(subpath);
            else if (container.Mounts.Any(other => other.Destination == $"{HiddenFolder}/{mount.Source}"))
                volume.LinkFile();
        }

        _starting[task.Id] = task.Container;
        return new() { Warnings = warnings };
    }

    /// <exception cref="InvalidDataException">The files of the volume are out of reach.</exception>
    public async Task<FileComparison> CompareAsync(NodeCommand.CompareFiles command, CancellationToken ct)
    {
        var volume = new ProjectVolume(VolumeFolder.GetPlain(await engine.Volumes.InspectAsync(command.Volume, ct)));
        // This copy has had another delivery than the manager assumes. It is compared when a task starts.
        if (command.Previous is not null && volume.ReadRecord().Tree != command.Delivery.PreviousTree)
            return new([], [], []);
        using var files = new VolumeFiles(volume, !command.Next.Files[0].IsFolder);
        var merge = await BlockingStream.RunAsync(
            Stream.Null,
            _ => new TreeMerge(command.Previous, command.Next, files, command.Delivery, MergeMode.Deploy),
            ct
        );
        return new(merge.Steps.ConvertAll(step => step.File.Path), merge.Replaced, merge.Conflicts);
    }

    public void EndStart(TaskId task) => _starting.TryRemove(task, out _);

    /// <summary>Removes the downloaded files that none of these tasks mounts.</summary>
    public void RemoveUnused(IEnumerable<AssignedTask> tasks) =>
        cache.RemoveExcept(
            tasks.SelectMany(task => task.Container.Mounts).Select(mount => mount.Tree).OfType<string>()
        );

    /// <returns>Null if the files are out of reach, and none are to be delivered.</returns>
    private static ProjectVolume? Open(VolumeDetails volume, Mount mount) =>
        VolumeFolder.Find(volume) is { HasPlainData: true } folder ? new ProjectVolume(folder)
        : mount.Tree is null ? null
        : throw EngineException.CreateRefused(
            null,
            new EngineCallDescription("mount the volume", volume.Name),
            $"Gantry cannot write the files of {mount.ProjectPath} into it, because Docker uses userns-remap or its data directory is not visible. Use `configs` or an absolute path"
        );

    private ConcurrencyGate GetGate(string stack) => _changes.GetOrAdd(stack, _ => new ConcurrencyGate(1));

    private async Task<List<Mount>> PrepareVolumeAsync(string stack, Mount mount, CancellationToken ct)
    {
        var details = await engine.Volumes.InspectAsync(mount.Source!, ct);
        if (Open(details, mount) is not { } volume)
            return [mount];

        // Under the lock, because a volume that another task fills meanwhile would look changed.
        bool needsFiles,
            hasSingleFile;
        using (await GetGate(stack).AcquireAsync(ct))
        {
            needsFiles = mount.Tree is not null && ProjectVolumeUpdater.IsNeeded(volume, mount);
            hasSingleFile = volume.HasSingleFile();
            volume.ReserveLink();
        }

        var isFile = needsFiles ? File.Exists(await cache.EnsureAsync(stack, mount, ct)) : hasSingleFile;
        var link = Path.Combine(Path.GetDirectoryName(details.Mountpoint)!, ProjectVolume.FileName);
        return isFile && mount.Subpath is null
            ?
            [
                new Mount(MountType.Bind, link, mount.Target, mount.ReadOnly),
                mount with
                {
                    Target = $"{HiddenFolder}/{mount.Source}",
                    ReadOnly = true,
                },
            ]
            : [mount];
    }

    /// <returns>Null if the task may start.</returns>
    private async Task<StartCheck?> UpdateAsync(
        string stack,
        ProjectVolume volume,
        Mount mount,
        List<string> warnings,
        CancellationToken ct
    )
    {
        using (var files = new VolumeFiles(volume, isSingleFile: false))
            files.RemoveDraft();
        if (!ProjectVolumeUpdater.IsNeeded(volume, mount))
            return null;
        if (_starting.Values.Any(other => other.MountsVolume(mount.Source!)))
            return new($"Waiting for another task that mounts {mount.ProjectPath} to start.");

        var updater = new ProjectVolumeUpdater(volume, stack, mount, cache, volumes, time);
        var blocker = await updater.RunAsync(await ListUsersAsync(mount.Source!, ct), ct);
        warnings.AddRange(updater.Warnings);
        return blocker;
    }

    private async Task<List<VolumeUser>> ListUsersAsync(string volume, CancellationToken ct)
    {
        List<VolumeUser> users = [];
        foreach (var container in await volumes.ListRunningUsersAsync(volume, ct))
        {
            var mounts = (await engine.Containers.InspectAsync(container.Id, ct)).HostConfig.Mounts ?? [];
            // A volume that is mounted in the short form is not in this list, and has no subpath.
            var subpaths = mounts
                .Where(mount => mount.Source == volume)
                .Select(mount => mount.VolumeOptions?.Subpath)
                .DefaultIfEmpty();
            users.AddRange(
                subpaths.Select(subpath => new VolumeUser(
                    container.Name,
                    GantryObjectLabels.FindTaskId(container.Labels),
                    subpath
                ))
            );
        }

        return users;
    }
}
