using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Model.Volumes;
using Gantry.Wire;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Volumes;

/// <summary>
/// The danger <c>empty-start</c> for an image that declares its volume at another path than the previous one, as PostgreSQL 18 does.
/// Only a node that has the image can know. A task is prepared before the old one stops, so that one keeps running.
/// </summary>
internal sealed class LeftVolumeCheck(IEngine engine, NodeVolumeProvisioner volumes, NodeId node)
{
    /// <param name="paths">Where the task gets volumes without a name.</param>
    /// <exception cref="EngineException">It would get a new one, and leave one with data.</exception>
    public async Task RunAsync(AssignedTask task, IReadOnlyList<string> paths, CancellationToken ct)
    {
        if (paths.Count == 0 || task.AcceptedDangers?.Contains(Danger.EmptyStart) is true)
            return;

        var filter = EngineObjectFilter.FromLabel($"{AnonymousVolume.ServiceLabel}={task.Service}");
        var own = (await engine.Volumes.ListAsync(filter, ct))
            .Where(volume => volumes.IsOurs(volume) && volume.Name == GetName(task, GetPath(volume)))
            .ToList();
        if (paths.Except(own.Select(GetPath)).FirstOrDefault() is not { } added)
            return;

        foreach (var left in own.Where(volume => IsLeft(task, paths, volume)))
        {
            if (await WasInUseAsync(left, added, ct))
                ThrowIfHasData(task, left, added);
        }
    }

    private static void ThrowIfHasData(AssignedTask task, VolumeDetails left, string added)
    {
        var service = $"{task.Stack}_{task.Service}";
        var path = GetPath(left);
        var name = Danger.FormatName(Danger.EmptyStart, service, path);
        if (
            task.AcceptedDangers?.Contains(name) is true
            || VolumeFolder.Find(left) is not { HasPlainData: true } folder
        )
            return;

        var isDatabase = DatabaseFolderFinder.Find(folder.DataPath).Count > 0;
        if (!isDatabase && (HostPaths.IsDisposable(path) || !VolumeInspector.HasFiles(folder.DataPath)))
            return;
        throw EngineException.CreateRefused(
            null,
            new EngineCallDescription("create an empty volume at", added),
            $"the {(isDatabase ? "database" : "data")} is in volume {left.Name}, which the previous image had at {path}. To start empty, add --accept {name} to the deploy. "
                + $"To keep the data, mount a volume with `name: \"{AnonymousVolume.GetNameTemplate(service, path)}\"` where the new image looks for it"
        );
    }

    private static string GetPath(VolumeDetails volume) =>
        volume.Labels.GetValueOrDefault(AnonymousVolume.PathLabel, "");

    // The manager judges a path at which the file mounts something else.
    private static bool IsLeft(AssignedTask task, IReadOnlyList<string> paths, VolumeDetails volume) =>
        !paths.Contains(GetPath(volume))
        && !task.Container.MountsVolume(volume.Name)
        && AnonymousVolume.FindMount(task.Container, GetPath(volume)) is null;

    private string GetName(AssignedTask task, string path) =>
        VolumeNameTemplate.Expand(
            AnonymousVolume.GetNameTemplate($"{task.Stack}_{task.Service}", path),
            task.Slot,
            node
        );

    // A volume that was given up long ago has nothing to do with a new one at an unrelated path.
    private async Task<bool> WasInUseAsync(VolumeDetails left, string added, CancellationToken ct) =>
        HostPaths.Overlap(GetPath(left), added) || (await volumes.ListUsersAsync(left.Name, ct)).Count > 0;
}
