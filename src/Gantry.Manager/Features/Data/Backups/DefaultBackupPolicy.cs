using Gantry.Model.Backups;
using Gantry.Model.Services;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.Backups;

/// <summary>Decides which volumes the default policy saves, and with which service. Pure.</summary>
/// <remarks>
/// <list type="number">
/// <item>It takes each volume once whose files no service saves on a schedule. A dump saves no files.</item>
/// <item>A volume is left out if all services that write to it have <c>schedule: "off"</c>.</item>
/// <item>A volume goes with its main writer, so that the volumes of a database stay in one backup of their stack.</item>
/// <item>The S3 storage is not saved into itself.</item>
/// <item>A database's host folder goes with that database: on another node, the same path has other data.</item>
/// </list>
/// </remarks>
internal static class DefaultBackupPolicy
{
    public static IEnumerable<(Service Service, VolumeBackupPolicy Policy)> Assign(
        Snapshot state,
        List<Service> services
    )
    {
        var storage = state.FindStorageService(state.GetBackupSettings().S3);
        var taken = MountCoverage.GetScheduled(services);
        var byOff = services.ToLookup(service => service.FileSpec.Backup?.Schedule == BackupSettings.Off);
        taken.UnionWith(
            byOff[true].SelectMany(MountCoverage.GetWritten).Except(byOff[false].SelectMany(MountCoverage.GetWritten))
        );
        taken.UnionWith(storage is null ? [] : GetVolumes(state, storage));
        var candidates =
            from service in byOff[false]
            let written = MountCoverage.GetWritten(service).ToList()
            from volume in GetVolumes(state, service)
                .Except(taken)
                .Concat(MountCoverage.GetSavedFolders(service).Except(MountCoverage.GetScheduled([service])))
            orderby !written.Contains(volume), MayExit(state, service), state.FindVolume(volume)?.Stack
                != service.Stack, VolumeBackupSource.IsIdle(service), service.FileSpec.Backup
                is not null, written.Count descending
            select (Service: service, Volume: volume);
        return candidates
            .DistinctBy(pair => (pair.Volume, HostPaths.IsPath(pair.Volume) ? pair.Service.Id : default))
            .GroupBy(pair => pair.Service.Id, (_, pairs) => pairs.ToList())
            .Select(pairs =>
                (pairs[0].Service, Create(pairs[0].Service.FileSpec.Backup, pairs.ConvertAll(pair => pair.Volume)))
            );
    }

    /// <summary>
    /// Returns those that are saved without being asked for. Network storage and the folders of the host can be huge, and are
    /// often saved by other means.
    /// </summary>
    public static List<string> SelectNightly(Snapshot state, Service service, IEnumerable<string> volumes)
    {
        var ofDatabase = MountCoverage.GetDataMounts(service).Select(mount => mount.Source).ToList();
        return [.. volumes.Where(name => FindVolume(name) is not { } volume || IsNightly(volume, name))];

        Volume? FindVolume(string name) =>
            state.FindVolume(name) ?? state.FindVolume(VolumeNameTemplate.Expand(name, slot: 1, node: null));

        bool IsNightly(Volume volume, string name) =>
            state.IsLocal(volume) && (volume.Spec.GetBoundFolder() is null || ofDatabase.Contains(name));
    }

    private static bool MayExit(Snapshot state, Service service) =>
        service.FileSpec.Mode.IsJob
        || service.FileSpec.Restart.Condition == RestartCondition.None
        || state.IsAwaited(service);

    // What a service says about pausing it for some of its files holds for the others too.
    private static VolumeBackupPolicy Create(VolumeBackupPolicy? own, List<string> volumes) =>
        VolumeBackupPolicy.Default with
        {
            Volumes = volumes,
            Pause = own?.Volumes is null ? null : own.Pause,
            MaxPause = own?.MaxPause,
        };

    private static IEnumerable<string> GetVolumes(Snapshot state, Service service) =>
        service.GetVolumes(service.Spec.Container).Where(name => state.FindVolume(name)?.Spec.IsPersistent != false);
}
