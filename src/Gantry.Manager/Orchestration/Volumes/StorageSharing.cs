using Gantry.Manager.State;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Volumes;

namespace Gantry.Manager.Orchestration.Volumes;

/// <summary>Determines which tasks of a service write to the same volume or folder. Pure.</summary>
internal static class StorageSharing
{
    /// <returns>
    /// Why the old and the new task of a slot must never run at the same time, for display; null if they may.
    /// </returns>
    public static string? FindExclusiveReason(Service service)
    {
        if (service.FileSpec.Container.Mounts.Count == 0 && service.ImageVolumePaths.Count == 0)
            return null;
        var spec = service.Spec;
        if (spec.Container.Mounts.FirstOrDefault(m => !m.ReadOnly && IsPerSlot(m)) is { } own)
            return $"each replica has its own writable {(own.Type == MountType.Bind ? "folder" : "volume")} {own.Source}";
        if (AnonymousVolume.GetPaths(spec.Container, service.ImageVolumePaths).FirstOrDefault() is { } path)
            return $"each replica has its own volume at {path}";
        return FindVolumeReason(spec) ?? FindDatabaseReason(spec.Container);
    }

    private static string? FindVolumeReason(ServiceSpec spec)
    {
        if (GetWritableVolumes(spec).FirstOrDefault() is not { } volume)
            return null;
        return spec.Mode.IsGlobal || (spec.Replicas > 1 && spec.Placement.MaxReplicasPerNode == 1)
                ? $"each replica has the writable volume {volume} of its node"
            : spec.Replicas <= 1 ? $"its only task mounts the writable volume {volume}"
            : null;
    }

    // Two servers in separate containers do not see each other's process, so PostgreSQL takes the lock file for a stale one.
    private static string? FindDatabaseReason(ContainerSpec container) =>
        container.Mounts.FirstOrDefault(mount =>
            mount is { Type: MountType.Bind, ReadOnly: false } && DatabaseImage.MayBeIn(container, mount)
        )
            is { } folder
            ? $"it keeps a database in the folder {folder.Source}"
            : null;

    /// <summary>Whether workers must keep a task from starting beside a container that it replaces.</summary>
    public static bool NeedsHandover(Service service) =>
        !service.FileSpec.Mode.IsJob
        && (
            FindExclusiveReason(service) is not null
            || (
                service.Spec.Replicas <= 1
                && service.UpdatePolicy.Order != UpdateOrder.StartFirst
                && service.Spec.Container.Mounts.Any(m => m is { Type: MountType.Bind, ReadOnly: false })
            )
        );

    /// <summary>Whether each task writes to a volume or a folder that is its alone. A socket of the node is no data.</summary>
    public static bool HasOwnData(Service service) =>
        NeedsHandover(service)
        && (
            FindExclusiveReason(service) is not null
            || service.Container.Mounts.Any(m =>
                m is { Type: MountType.Bind, ReadOnly: false } && !HostPaths.IsSystem(m)
            )
        );

    /// <summary>Returns the full names of the named volumes that the service can write to.</summary>
    public static IEnumerable<string> GetWritableVolumes(ServiceSpec service) =>
        service
            .Container.Mounts.Where(m => m is { Type: MountType.Volume, ReadOnly: false })
            .Select(m => m.Source)
            .OfType<string>()
            .Distinct();

    /// <summary>Returns the warnings of <see cref="FindOrderWarnings"/> for all services of a stack.</summary>
    public static IEnumerable<string> FindWarnings(StackSpec stack) =>
        from spec in stack.Services
        where spec.Container.Mounts.Count > 0
        let service = new Service(default, stack.Name, spec, ServiceOverrides.None, Revision: 0, default, default)
        from warning in FindOrderWarnings(service)
        select warning;

    /// <summary>Returns a warning for each volume that the stack would take over from another one.</summary>
    public static IEnumerable<string> FindLeftoverWarnings(Snapshot state, StackSpec stack) =>
        from volume in stack.Volumes
        where !volume.External && state.FindVolume(volume.Name)?.Stack != stack.Name
        from node in state.Nodes
        from left in node.MadeVolumes ?? []
        where left.Stack is not null && left.Stack != stack.Name && VolumeNameTemplate.Matches(volume.Name, left.Name)
        select $"Volume {left.Name} was created by another stack, and its data on node {node.Name} will be used. "
            + $"To start with an empty one, first run: gantry volume rm {left.Name}";

    /// <summary>
    /// Returns a warning if the file asks for old and new tasks side by side, and their storage forbids that.
    /// </summary>
    private static IEnumerable<string> FindOrderWarnings(Service service)
    {
        var requested =
            service.Release.Strategy == ReleaseStrategy.BlueGreen ? "the blue-green strategy"
            : service.Spec.Update?.Order == UpdateOrder.StartFirst
            || service.Spec.Rollback?.Order == UpdateOrder.StartFirst
                ? "`order: start-first`"
            : null;
        return requested is not null && FindExclusiveReason(service) is { } reason
            ?
            [
                $"The old tasks of {service.FullName} stop before the new ones start, in spite of {requested}: {reason}.",
            ]
            : [];
    }

    private static bool IsPerSlot(Mount mount) =>
        mount.Source is { } source && SwarmPlaceholderExpander.ContainsField(source, SwarmPlaceholderExpander.TaskSlot);
}
