using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Services;

namespace Gantry.Manager.Orchestration.Dangers;

/// <summary>The closed list of dangers (decision 0070). It compares two states, so it holds for every kind of change. Pure.</summary>
internal static class DangerFinder
{
    public static List<SuspectedDanger> Find(Snapshot previous, Snapshot changed, string stack, bool isUnattended)
    {
        var (before, after) = (DeclaredStack.Read(previous, stack), DeclaredStack.Read(changed, stack));
        return
        [
            .. SecondWriterFinder.FindDangers(before, after),
            .. FindEmptyStarts(before, after),
            .. isUnattended ? FindAbandonedData(before, after, [.. VolumeSwitchFinder.Find(before, after)]) : [],
        ];
    }

    /// <summary>Returns the dangers of the kind <c>empty-start</c>.</summary>
    public static IEnumerable<SuspectedDanger> FindEmptyStarts(DeclaredStack before, DeclaredStack after) =>
        [
            .. EmptyStartFinder.Find(before, after),
            .. EmptyStartFinder.FindMovedDataFolders(before, after),
            .. from change in VolumeSwitchFinder.Find(before, after)
            where change.StartsEmpty
            from volume in change.Volumes
            select new SuspectedDanger(Danger.EmptyStart, volume, change.DescribeEmptyStart(volume))
            {
                NeedsData = true,
            },
        ];

    private static IEnumerable<SuspectedDanger> FindAbandonedData(
        DeclaredStack before,
        DeclaredStack after,
        List<VolumeSwitch> switches
    )
    {
        if (after.Services.Count == 0 && before.Services.Count > 0)
            return [new(Danger.AbandonedData, after.Name, "The compose files have no services.")];

        var switched =
            from change in switches
            from volume in change.Volumes
            select new SuspectedDanger(Danger.AbandonedData, volume, change.Describe()) { NeedsData = true };
        var unmounted =
            from service in before.Services
            from mount in DeclaredStack.GetVolumeMounts(service)
            where !after.Mounts(mount.Source!)
            from volume in before.FindExisting(mount.Source!)
            where !after.ReadOthers().Prepend(after).Any(stack => stack.Mounts(volume))
            select Create(service, "volume", volume) with
            {
                NeedsData = true,
            };
        var mounted = after
            .Services.SelectMany(service => service.FileSpec.Container.Mounts)
            .Select(mount => mount.Source)
            .ToList();
        var folders =
            from service in before.Services
            from path in HostPaths.GetWritable(service.FileSpec.Container)
            where !mounted.Contains(path)
            select Create(service, "folder", path);
        return [.. switched, .. unmounted, .. folders];

        static SuspectedDanger Create(Service service, string noun, string subject) =>
            new(
                Danger.AbandonedData,
                subject,
                $"No service would use the data that {service.FullName} has in {noun} {subject}. To keep it in use, mount it in a service."
            );
    }
}
