using Gantry.Model.Api;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Volumes;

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

    /// <summary>Like <see cref="FindExclusiveReason"/>, for an update, whose tasks share a node.</summary>
    public static string? FindUpdateReason(Service service) =>
        OverlapsOnVolume(service) ? null : FindExclusiveReason(service);

    /// <summary>Whether its only task is replaced beside its successor, unless the node finds a store in its storage (decision 0101).</summary>
    public static bool OverlapsOnVolume(Service service) =>
        service is { MayOverlapOnVolume: true, UpdatePolicy.Order: UpdateOrder.StartFirst }
        && CanOverlapOnVolume(service);

    /// <summary>Whether the deploy of this revision has accepted an order that was overruled.</summary>
    public static bool IsOverlapAccepted(StackRevision? revision, Service service) =>
        revision?.AcceptedDangers?.Contains(FormatOverlapName(service)) is true;

    private static string FormatOverlapName(Service service) =>
        Danger.FormatName(Danger.StartFirst, service.FullName, data: "");

    private static bool CanOverlapOnVolume(Service service)
    {
        var container = service.Spec.Container;
        return service.Spec.Replicas <= 1
            && !service.GetAnonymousPaths(container).Any()
            && !container.Mounts.Any(mount =>
                !mount.ReadOnly && (IsPerSlot(mount) || MayHoldDatabase(container, mount))
            );
    }

    private static bool MayHoldDatabase(ContainerSpec container, Mount mount) =>
        mount.Type is MountType.Volume or MountType.Bind && DatabaseImage.MayBeIn(container, mount);

    private static string? FindVolumeReason(ServiceSpec spec)
    {
        if (GetWritableVolumes(spec).FirstOrDefault() is not { } volume)
            return null;
        var isOnePerNode = spec.Mode.IsGlobal || (spec.Replicas > 1 && spec.Placement.MaxReplicasPerNode == 1);
        if (isOnePerNode)
            return $"each replica has the writable volume {volume} of its node";
        return spec.Replicas <= 1 ? $"its only task mounts the writable volume {volume}" : null;
    }

    // Two servers in separate containers do not see each other's process, so PostgreSQL takes the lock file for a stale one.
    private static string? FindDatabaseReason(ContainerSpec container)
    {
        var folder = container.Mounts.FirstOrDefault(mount =>
            IsWritableBind(mount) && DatabaseImage.MayBeIn(container, mount)
        );
        return folder is null ? null : $"it keeps a database in the folder {folder.Source}";
    }

    /// <summary>Whether workers must keep a task from starting beside a container that it replaces.</summary>
    public static bool NeedsHandover(Service service)
    {
        if (service.FileSpec.Mode.IsJob)
            return false;
        if (FindExclusiveReason(service) is not null)
            return true;
        var runsAlone = service.Spec.Replicas <= 1 && service.UpdatePolicy.Order != UpdateOrder.StartFirst;
        return runsAlone && service.Spec.Container.Mounts.Any(IsWritableBind);
    }

    /// <summary>Whether each task writes to a volume or a folder that is its alone. A socket of the node is no data.</summary>
    public static bool HasOwnData(Service service)
    {
        if (!NeedsHandover(service))
            return false;
        if (FindExclusiveReason(service) is not null)
            return true;
        return service.Container.Mounts.Any(mount => IsWritableBind(mount) && !HostPaths.IsSystem(mount));
    }

    /// <summary>Returns the full names of the named volumes that the service can write to.</summary>
    public static IEnumerable<string> GetWritableVolumes(ServiceSpec service) =>
        service
            .Container.Mounts.Where(m => m is { Type: MountType.Volume, ReadOnly: false })
            .Select(m => m.Source)
            .OfType<string>()
            .Distinct();

    /// <summary>Returns a warning for each service that asks for old and new tasks side by side, although its storage forbids that.</summary>
    public static IEnumerable<string> FindWarnings(Snapshot state, StackSpec stack)
    {
        foreach (var spec in stack.Services.Where(spec => spec.Container.Mounts.Count > 0))
        {
            var service = new Service(default, stack.Name, spec, ServiceOverrides.None, Revision: 0, default, default);
            if (FindOverlapSetting(service) is not { } setting || FindExclusiveReason(service) is not { } reason)
                continue;
            var warning = $"The old tasks of {service.FullName} stop before the new ones start, in spite of {setting}";
            if (!service.AsksForOverlapOnVolume() || !CanOverlapOnVolume(service))
                yield return $"{warning}: {reason}.";
            else if (
                state.FindService(stack.Name, spec.Name) is { MayOverlapOnVolume: false } deployed
                && deployed.AsksForOverlapOnVolume()
            )
                yield return $"{warning}. To let both write to its volume at once, give a deploy that changes the stack: --accept {FormatOverlapName(service)}";
        }
    }

    /// <summary>Returns a warning for each volume that the stack would take over from another one.</summary>
    public static IEnumerable<string> FindLeftoverWarnings(Snapshot state, StackSpec stack) =>
        stack
            .Volumes.Where(volume => !volume.External && state.FindVolume(volume.Name)?.Stack != stack.Name)
            .SelectMany(volume => DescribeLeftovers(state, stack.Name, volume.Name));

    private static IEnumerable<string> DescribeLeftovers(Snapshot state, string stack, string template)
    {
        foreach (var node in state.Nodes)
        {
            foreach (var left in node.MadeVolumes ?? [])
            {
                var isOfOtherStack = left.Stack is not null && left.Stack != stack;
                if (isOfOtherStack && VolumeNameTemplate.Matches(template, left.Name))
                    yield return $"Volume {left.Name} was created by another stack, and its data on node {node.Name} will be used. "
                        + $"To start with an empty one, first run: gantry volume rm {left.Name}";
            }
        }
    }

    /// <returns>The setting that asks for old and new tasks side by side, for display; null if there is none.</returns>
    private static string? FindOverlapSetting(Service service)
    {
        if (service.Release.Strategy == ReleaseStrategy.BlueGreen)
            return "the blue-green strategy";
        var startsFirst =
            service.Spec.Update?.Order == UpdateOrder.StartFirst
            || service.Spec.Rollback?.Order == UpdateOrder.StartFirst;
        return startsFirst ? "`order: start-first`" : null;
    }

    private static bool IsWritableBind(Mount mount) => mount is { Type: MountType.Bind, ReadOnly: false };

    private static bool IsPerSlot(Mount mount) =>
        mount.Source is { } source && SwarmPlaceholderExpander.ContainsField(source, SwarmPlaceholderExpander.TaskSlot);
}
