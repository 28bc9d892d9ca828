using Gantry.Model.Backups;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Volumes;

/// <summary>Finds the writable mounts that backups and standby copies leave out. Pure.</summary>
internal static class MountCoverage
{
    /// <summary>Returns the names or templates of the volumes that a service can write to, named and anonymous.</summary>
    public static IEnumerable<string> GetWritten(Service service) =>
        service
            .GetVolumes(service.Spec.Container)
            .Except(service.Spec.Container.GetVolumeNames().Except(StorageSharing.GetWritableVolumes(service.Spec)));

    /// <summary>Returns the mounts of a service's volumes, including those without a name in the file.</summary>
    public static IEnumerable<Mount> GetVolumeMounts(Service service) =>
        service
            .FileSpec.Container.Mounts.Where(mount => mount is { Type: MountType.Volume, Source: not null })
            .Concat(
                service
                    .GetAnonymousPaths(service.FileSpec.Container)
                    .Select(path => new Mount(
                        MountType.Volume,
                        AnonymousVolume.GetNameTemplate(service.FullName, path),
                        path
                    ))
            );

    /// <summary>Returns the mounts of a service's volumes and host paths.</summary>
    public static IEnumerable<Mount> GetStorageMounts(Service service) =>
        GetVolumeMounts(service).Concat(service.Container.Mounts.Where(mount => mount.Type == MountType.Bind));

    /// <summary>Returns those that are writable, and may hold a database.</summary>
    public static IEnumerable<Mount> GetDatabaseMounts(Service service) =>
        GetStorageMounts(service).Where(mount => !mount.ReadOnly && DatabaseImage.MayBeIn(service.Container, mount));

    /// <summary>Like <see cref="GetDatabaseMounts"/>, but only the data directory if that is known.</summary>
    public static List<Mount> GetDataMounts(Service service)
    {
        var mounts = GetDatabaseMounts(service).ToList();
        return mounts.FindAll(mount => DatabaseImage.Find(service.Container, mount.Target) is not null) is [_, ..] known
            ? known
            : mounts;
    }

    /// <summary>Returns the host folders that backups save like volumes: those of a database that a node has on its own disk.</summary>
    public static IEnumerable<string> GetSavedFolders(Service service) =>
        service.HostFolders is { } local
            ? GetDatabaseFolders(service).Intersect(local.Select(folder => folder.Path))
            : [];

    /// <summary>Returns the names or templates of the volumes and host folders whose files a policy saves.</summary>
    public static IReadOnlyList<string> GetSaved(Service service, VolumeBackupPolicy policy) =>
        policy.Volumes
        ?? (policy.Dump is null ? [.. service.GetVolumes(service.Spec.Container), .. GetSavedFolders(service)] : []);

    /// <summary>Returns the volumes whose files the services' own policies save on a schedule.</summary>
    public static HashSet<string> GetScheduled(IEnumerable<Service> services)
    {
        var scheduled = new HashSet<string>();
        foreach (var service in services.Where(HasSchedule))
        {
            var policy = service.FileSpec.Backup!;
            var saved = GetSaved(service, policy);

            // Only a writer knows that its files need no pause.
            scheduled.UnionWith(
                policy.NeedsPause() ? saved : saved.Intersect(GetWritten(service).Concat(GetSavedFolders(service)))
            );
        }

        return scheduled;
    }

    /// <summary>Returns each writable host folder that no backup can save, with its service.</summary>
    public static IEnumerable<string> ListHostFolders(Snapshot state)
    {
        foreach (var service in state.Services.Where(service => service is { IsRemoved: false, OneOffOf: null }))
        {
            foreach (var path in GetUnsavedFolders(service))
                yield return $"{path} of {service.FullName}";
        }
    }

    public static IEnumerable<string> GetUnsavedFolders(Service service) =>
        HostPaths.GetWritable(service.FileSpec.Container).Except(GetSavedFolders(service));

    /// <returns>Null if the service writes to no host folder but that of its database.</returns>
    public static string? DescribeHostFolders(Service service)
    {
        // A standby copy has no host folder at all.
        var saved = service.FileSpec.Standby is null ? GetDatabaseFolders(service) : [];
        var paths = HostPaths.GetWritable(service.FileSpec.Container).Except(saved).ToList();
        if (paths.Count == 0)
            return null;
        return $"{service.FullName} writes to {string.Join(", ", paths)} on its node. Host folders are not saved by backups or standby copies: keep that data in a volume.";
    }

    /// <summary>Names what is left out of the services that seem to be protected.</summary>
    public static IEnumerable<string> FindWarnings(Snapshot state, StackSpec stack)
    {
        var settings = state.FindByName<BackupSettings>(BackupSettings.Name);
        var hasDefault = settings?.GetVolumeSchedule() is not null;
        var isAsked = hasDefault && !settings!.UsesDefault();
        var services = stack.Services.Select(spec => ToService(state, stack.Name, spec)).ToList();
        var folders = services
            .Where(s => HasSchedule(s) || s.FileSpec.Standby is not null || (isAsked && s.FileSpec.Backup is null))
            .Select(DescribeHostFolders)
            .OfType<string>();
        return hasDefault ? folders : folders.Concat(DescribeOmittedVolumes(services));
    }

    /// <summary>Returns a problem for each standby policy that would copy nothing.</summary>
    public static IEnumerable<string> ValidateStandbys(Snapshot state, StackSpec stack)
    {
        var remote = stack.Volumes.Where(volume => !volume.IsLocal).Select(volume => volume.Name);
        foreach (var spec in stack.Services.Where(spec => spec.Standby is not null))
        {
            var local = ToService(state, stack.Name, spec).GetVolumes(spec.Container).Except(remote);
            if (!local.Any())
                yield return $"Service '{spec.Name}' has x-gantry.standby, but no local volume to copy. Host folders are not copied. List a volume for its data in `volumes`, also if its image declares one.";
        }
    }

    private static IEnumerable<string> DescribeOmittedVolumes(List<Service> services)
    {
        var scheduled = GetScheduled(services);
        foreach (var service in services.Where(HasSchedule))
        {
            // A dump is taken to stand for the only volume of its service.
            var written = GetWritten(service).ToList();
            if (service.FileSpec.Backup!.Dump is not null && written.Count <= 1)
                continue;
            var omitted = written.Except(scheduled).ToList();
            if (omitted.Count > 0)
                yield return $"The backups of {service.FullName} do not have the files of {string.Join(", ", omitted)}. List them in x-gantry.backup.volumes, or run: gantry backup configure --volumes @daily";
        }
    }

    // Only the node knows the values of other placeholders.
    private static IEnumerable<string> GetDatabaseFolders(Service service) =>
        GetDataMounts(service)
            .Select(mount => mount.Source!)
            .Intersect(HostPaths.GetUnshared(service.Spec))
            .Where(path =>
                !VolumeNameTemplate.Expand(path, slot: 1, node: null).Contains("{{", StringComparison.Ordinal)
            );

    private static bool HasSchedule(Service service) => service.FileSpec.Backup is { Schedule: not BackupSettings.Off };

    /// <summary>Returns the service that a spec would become, as far as its mounts go.</summary>
    public static Service ToService(Snapshot state, string stack, ServiceSpec spec) =>
        new(default, stack, spec, ServiceOverrides.None, Revision: 0, default, default)
        {
            ImageVolumePaths = state.FindService(stack, spec.Name)?.ImageVolumePaths ?? [],
        };
}
