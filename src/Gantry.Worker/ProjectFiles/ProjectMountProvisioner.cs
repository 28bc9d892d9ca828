using System.Collections.Concurrent;
using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Wire;
using Gantry.Worker.Concurrency;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Docker.Wire;
using Gantry.Worker.Volumes;
using Gantry.Worker.Volumes.Files;
using Mount = Gantry.Model.Services.Mount;

namespace Gantry.Worker.ProjectFiles;

/// <summary>Gives the tasks of this node the files of their Compose project (decision 0054). Thread-safe.</summary>
internal sealed class ProjectMountProvisioner(IEngine engine, NodeVolumeProvisioner volumes, ProjectTreeCache cache)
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
            if (
                !isRestart
                && await NeedsFilesAsync(volume, mount, ct)
                && await TryFillAsync(task.Stack, volume, mount, ct) is { } wait
            )
                return wait;

            if (mount.Tree is not null && mount.Tree != volume.FindTree())
                warnings.Add(
                    $"{mount.ProjectPath} does not get the files of this revision, because a container has changed volume {mount.Source}."
                );
            if (mount.Subpath is { } subpath)
                volume.CreateFolder(subpath);
            else if (container.Mounts.Any(other => other.Destination == $"{HiddenFolder}/{mount.Source}"))
                volume.LinkFile();
            await RecordMountPointsAsync(volume, mount, task.Container, container, ct);
        }

        _starting[task.Id] = task.Container;
        return new() { Warnings = warnings };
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

    private static async Task<bool> NeedsFilesAsync(ProjectVolume volume, Mount mount, CancellationToken ct) =>
        mount.Tree is not null
        && mount.Tree != volume.FindTree()
        && !(await BlockingStream.RunAsync(Stream.Null, _ => volume.GetStatus(ct), ct)).HasData;

    private static async Task RecordMountPointsAsync(
        ProjectVolume volume,
        Mount mount,
        ContainerSpec spec,
        ContainerDetails container,
        CancellationToken ct
    )
    {
        // Only the engine lists the mounts of secrets and configs.
        var targets = spec
            .Mounts.Select(other => other.Target)
            .Union(container.Mounts.Select(other => other.Destination).OfType<string>());
        var paths = targets
            .Select(target => Path.GetRelativePath(mount.Target, target))
            .Where(path => path.Split('/')[0] is not ("." or ".."))
            .Select(path => Path.Join(mount.Subpath, path))
            .ToList();
        if (paths.Count > 0)
            await BlockingStream.RunAsync(Stream.Null, _ => volume.RecordMountPoints(paths, ct), ct);
    }

    private ConcurrencyGate GetGate(string stack) => _changes.GetOrAdd(stack, _ => new ConcurrencyGate(1));

    private async Task<List<Mount>> PrepareVolumeAsync(string stack, Mount mount, CancellationToken ct)
    {
        var details = await engine.Volumes.InspectAsync(mount.Source!, ct);
        if (Open(details, mount) is not { } volume)
            return [mount];

        // Under the lock, because a volume that another task fills meanwhile would look changed.
        bool needsFiles;
        using (await GetGate(stack).AcquireAsync(ct))
        {
            needsFiles = await NeedsFilesAsync(volume, mount, ct);
            volume.ReserveLink();
        }

        var isFile = needsFiles ? File.Exists(await cache.EnsureAsync(stack, mount, ct)) : volume.HasSingleFile();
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

    /// <returns>Null if the task need not wait.</returns>
    private async Task<StartCheck?> TryFillAsync(string stack, ProjectVolume volume, Mount mount, CancellationToken ct)
    {
        var isFile = File.Exists(await cache.EnsureAsync(stack, mount, ct));
        if (_starting.Values.Any(other => other.MountsVolume(mount.Source!)))
            return new($"Waiting for another task that mounts {mount.ProjectPath} to start.");
        if (await volumes.ListRunningUsersAsync(mount.Source!, ct) is [_, ..] users)
            return new(
                $"Waiting for {string.Join(", ", users.Select(user => user.Name))} to stop: {mount.ProjectPath} gets new files."
            )
            {
                AwaitedTasks = [.. users.Select(user => GantryObjectLabels.FindTaskId(user.Labels)).OfType<TaskId>()],
            };
        return
            await volumes.Transfers.TryRunAsync(mount.Source!, () =>
                volume.FillAsync(
                    mount.Tree!,
                    isFile,
                    (parent, name) => cache.CopyAsync(mount.Tree!, parent, name, ct),
                    ct
                )
            )
                is { } problem
            ? new($"{mount.ProjectPath} cannot get its files yet. {problem}")
            : null;
    }

    /// <summary>Whether a task may start.</summary>
    /// <param name="WaitReason">For display; null if it may.</param>
    public sealed record StartCheck(string? WaitReason = null)
    {
        /// <inheritdoc cref="ObservedTaskStatus.AwaitedTasks"/>
        public IReadOnlyList<TaskId>? AwaitedTasks { get; init; }

        public IReadOnlyList<string> Warnings { get; init; } = [];
    }
}
