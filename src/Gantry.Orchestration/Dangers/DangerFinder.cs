using Gantry.Model.Api;
using Gantry.Model.Services;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Dangers;

/// <summary>The closed list of dangers (decision 0070). It compares two states, so it holds for every kind of change. Pure.</summary>
internal static class DangerFinder
{
    public static List<SuspectedDanger> Find(Snapshot previous, Snapshot changed, string stack, bool isUnattended)
    {
        var before = DeclaredStack.Read(previous, stack);
        var after = DeclaredStack.Read(changed, stack);
        List<SuspectedDanger> dangers =
        [
            .. SecondWriterFinder.FindDangers(before, after),
            .. FindEmptyStarts(before, after),
            .. SqliteFileFinder.Find(before, after),
            .. NewSecretFinder.Find(before, after),
            .. FindDowngrades(before, after),
        ];
        if (isUnattended)
            dangers.AddRange(FindAbandonedData(before, after));
        return dangers;
    }

    /// <summary>Returns the dangers of the kind <c>empty-start</c>.</summary>
    public static IEnumerable<SuspectedDanger> FindEmptyStarts(DeclaredStack before, DeclaredStack after) =>
        [.. EmptyStartFinder.Find(before, after), .. StorageVerdicts.FindDangers(before, after)];

    private static IEnumerable<SuspectedDanger> FindDowngrades(DeclaredStack before, DeclaredStack after) =>
        from service in after.Services
        let old = before.Find(service.Name)
        where old is not null && old.Container.Image != service.Container.Image && !IsAborted(old, service)
        let message = DatabaseUpgrade.Find(before.State, before.Name, service.Spec)?.DescribeDowngrade()
        where message is not null
        select new SuspectedDanger(Danger.Downgrade, service.FullName, message) { CopyId = service.Container.Image };

    // An abort ends an update as its failure would, and an automatic rollback is never refused.
    private static bool IsAborted(Service before, Service after) =>
        after.Rollback is { IsRequested: false } && after.Rollback != before.Rollback;

    private static IEnumerable<SuspectedDanger> FindAbandonedData(DeclaredStack before, DeclaredStack after)
    {
        if (after.Services.Count == 0 && before.Services.Count > 0)
            return [new(Danger.AbandonedData, after.Name, "The compose files have no services.")];
        return
        [
            .. FindSwitchedVolumes(before, after),
            .. before.Services.SelectMany(service => FindUnmountedVolumes(before, after, service)),
            .. FindUnmountedFolders(before, after),
        ];
    }

    private static IEnumerable<SuspectedDanger> FindSwitchedVolumes(DeclaredStack before, DeclaredStack after)
    {
        foreach (var pair in StorageVerdicts.FindSwitches(before, after))
        {
            foreach (var volume in pair.Volumes)
                yield return new(Danger.AbandonedData, volume, StorageMessages.DescribeSwitch(pair))
                {
                    NeedsData = true,
                };
        }
    }

    private static IEnumerable<SuspectedDanger> FindUnmountedVolumes(
        DeclaredStack before,
        DeclaredStack after,
        Service service
    )
    {
        var dropped = MountCoverage
            .GetVolumeMounts(service)
            .Select(mount => mount.Source!)
            .Where(template => !after.Mounts(template));
        foreach (var volume in dropped.SelectMany(before.FindExisting))
        {
            var isMounted = after.Mounts(volume) || after.ReadOthers().Any(stack => stack.Mounts(volume));
            if (!isMounted)
                yield return CreateUnused(service, "volume", volume) with
                {
                    NeedsData = true,
                };
        }
    }

    private static IEnumerable<SuspectedDanger> FindUnmountedFolders(DeclaredStack before, DeclaredStack after)
    {
        var mounted = after
            .Services.SelectMany(service => service.FileSpec.Container.Mounts)
            .Select(mount => mount.Source)
            .ToHashSet();
        foreach (var service in before.Services)
        {
            foreach (var path in HostPaths.GetWritable(service.FileSpec.Container))
            {
                if (!mounted.Contains(path))
                    yield return CreateUnused(service, "folder", path);
            }
        }
    }

    private static SuspectedDanger CreateUnused(Service service, string noun, string subject) =>
        new(
            Danger.AbandonedData,
            subject,
            $"No service would use the data that {service.FullName} has in {noun} {subject}. To keep it in use, mount it in a service."
        );
}
