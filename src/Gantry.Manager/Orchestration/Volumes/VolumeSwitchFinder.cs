using Gantry.Manager.State;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Volumes;

namespace Gantry.Manager.Orchestration.Volumes;

/// <summary>Finds the services that a deploy separates from their data. Pure.</summary>
internal static class VolumeSwitchFinder
{
    /// <param name="prune">Whether the deploy removes the services that the stack no longer names.</param>
    public static IEnumerable<VolumeSwitch> Find(Snapshot state, StackSpec stack, bool prune) =>
        FindInDeployed(state, stack, prune).Concat(FindInAdded(state, stack));

    // A service that was removed, alone or with its stack, has left its unnamed volumes.
    private static IEnumerable<VolumeSwitch> FindInAdded(Snapshot state, StackSpec stack) =>
        from spec in stack.Services
        where !spec.Mode.IsJob && state.FindService(stack.Name, spec.Name) is not { IsRemoved: false }
        from mount in spec.Container.Mounts.Where(mount =>
            mount is { Type: MountType.Volume, Source: not null } && WouldStartEmpty(state, mount)
        )
        let source = AnonymousVolume.GetNameTemplate($"{stack.Name}_{spec.Name}", mount.Target)
        let volumes = FindExisting(state, source)
        where volumes.Count > 0
        select new VolumeSwitch($"{stack.Name}_{spec.Name}", mount.Target, source, volumes, mount)
        {
            NeedsConsent = true,
        };

    private static IEnumerable<VolumeSwitch> FindInDeployed(Snapshot state, StackSpec stack, bool prune) =>
        from service in state.GetServices(stack.Name)
        where service is { IsRemoved: false, OneOffOf: null, FileSpec.Mode.IsJob: false }
        from mount in GetVolumeMounts(service).Where(mount => !mount.ReadOnly)
        let next = stack.Services.FirstOrDefault(spec => spec.Name == service.Name)
            ?? (prune ? FindRenamed(state, stack, service) : null)
        where next is not null
        let change = FindSwitch(
            state,
            service,
            mount,
            service with
            {
                FileSpec = next,
                Overrides = ServiceOverrides.None,
            }
        )
        where change is not null
        select change;

    // Compose files have no way to say that a service was renamed.
    private static ServiceSpec? FindRenamed(Snapshot state, StackSpec stack, Service removed) =>
        stack
            .Services.Where(spec =>
                !spec.Mode.IsJob && state.FindService(stack.Name, spec.Name) is not { IsRemoved: false }
            )
            .Where(spec => GetRepository(spec.Container) == GetRepository(removed.Container))
            .MaxBy(spec =>
                spec.Container.GetVolumeNames()
                    .Any(name =>
                        removed.GetVolumes(removed.Container).Any(old => VolumeNameTemplate.Matches(old, name))
                    )
            );

    private static VolumeSwitch? FindSwitch(Snapshot state, Service service, Mount mount, Service next)
    {
        var (source, path) = (mount.Source!, mount.Target.TrimEnd('/'));
        var replacement = FindReplacement(state, next, path);
        if (replacement is { Type: MountType.Tmpfs } || (replacement is { Source: { } name } && Overlaps(name, source)))
            return null;
        if (FindExisting(state, source) is not { Count: > 0 } volumes)
            return null;
        var newPath = GetVolumeMounts(next).FirstOrDefault(other => Overlaps(other.Source!, source))?.Target;
        return new VolumeSwitch(next.FullName, path, source, volumes, replacement)
        {
            NewPath = newPath,
            NeedsConsent =
                newPath is null
                && !service.Container.GetVolumeNames().Contains(source)
                && WouldStartEmpty(state, replacement),
        };
    }

    // Without a mount in the file, the path gets the unnamed volume that it had before.
    private static Mount? FindReplacement(Snapshot state, Service next, string path)
    {
        var (mount, unnamed) = (
            AnonymousVolume.FindMount(next.Container, path),
            AnonymousVolume.GetNameTemplate(next.FullName, path)
        );
        var wasDeclared =
            mount is { Type: MountType.Volume, Source: null }
            || (mount is null && next.ImageVolumePaths.Contains(path));
        return wasDeclared && FindExisting(state, unnamed).Count > 0
            ? new Mount(MountType.Volume, unnamed, path)
            : mount;
    }

    // Gantry cannot know whether the user has copied the data to a host folder.
    private static bool WouldStartEmpty(Snapshot state, Mount? mount) =>
        mount is not { Source: { } name } || (mount.Type == MountType.Volume && FindExisting(state, name).Count == 0);

    private static IEnumerable<Mount> GetVolumeMounts(Service service) =>
        service
            .Container.Mounts.Where(mount => mount is { Type: MountType.Volume, Source: not null })
            .Concat(
                service
                    .GetAnonymousPaths(service.Container)
                    .Select(path => new Mount(
                        MountType.Volume,
                        AnonymousVolume.GetNameTemplate(service.FullName, path),
                        path
                    ))
            );

    private static List<string> FindExisting(Snapshot state, string template) =>
        [
            .. state
                .Nodes.SelectMany(node => node.GetVolumeNames())
                .Where(name => VolumeNameTemplate.Matches(template, name))
                .Distinct()
                .Order(StringComparer.Ordinal),
        ];

    private static bool Overlaps(string one, string other) =>
        VolumeNameTemplate.Matches(one, other) || VolumeNameTemplate.Matches(other, one);

    private static string GetRepository(ContainerSpec container) =>
        ImageReferenceParser.GetRepository(container.Image).Split('/')[^1];
}
