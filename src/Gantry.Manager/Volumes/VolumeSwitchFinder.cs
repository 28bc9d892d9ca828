using Gantry.Manager.State;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Volumes;

namespace Gantry.Manager.Volumes;

/// <summary>Finds the services that a deploy separates from their data. Pure.</summary>
internal static class VolumeSwitchFinder
{
    /// <param name="prune">Whether the deploy removes the services that the stack no longer names.</param>
    public static IEnumerable<VolumeSwitch> Find(Snapshot state, StackSpec stack, bool prune) =>
        from service in state.ServicesOf(stack.Name)
        where service is { IsRemoved: false, OneOffOf: null, FileSpec.Mode.IsJob: false }
        from mount in GetVolumeMounts(service).Where(mount => !mount.ReadOnly)
        let next = stack.Services.FirstOrDefault(spec => spec.Name == service.Name)
            ?? (prune ? FindRenamed(state, stack, service) : null)
        where next is not null
        let change = FindSwitch(state, service, mount, service with { FileSpec = next, Overrides = ServiceOverrides.None })
        where change is not null
        select change;

    // Compose files have no way to say that a service was renamed.
    private static ServiceSpec? FindRenamed(Snapshot state, StackSpec stack, Service removed) => stack.Services
        .Where(spec => !spec.Mode.IsJob && state.FindService(stack.Name, spec.Name) is not { IsRemoved: false })
        .Where(spec => GetRepository(spec.Container) == GetRepository(removed.Container))
        .MaxBy(spec => spec.Container.VolumeNames().Any(name =>
            removed.GetVolumes(removed.Container).Any(old => VolumeNameTemplate.Matches(old, name))));

    private static VolumeSwitch? FindSwitch(Snapshot state, Service service, Mount mount, Service next)
    {
        var (source, path) = (mount.Source!, mount.Target.TrimEnd('/'));
        var replacement = AnonymousVolume.FindMount(next.Container, path);
        if (replacement?.Type == MountType.Tmpfs || next.GetVolumes(next.Container).Any(name => Overlap(name, source)))
            return null;
        if (FindExisting(state, source) is not { Count: > 0 } volumes)
            return null;
        return new VolumeSwitch(next.FullName, path, source, volumes, replacement)
        {
            NeedsConsent = !service.Container.VolumeNames().Contains(source) && StartsEmpty(state, replacement),
        };
    }

    // Gantry cannot know whether the user has copied the data to a host folder.
    private static bool StartsEmpty(Snapshot state, Mount? mount) =>
        mount is not { Source: { } name } || (mount.Type == MountType.Volume && FindExisting(state, name).Count == 0);

    private static IEnumerable<Mount> GetVolumeMounts(Service service) => service.Container.Mounts
        .Where(mount => mount is { Type: MountType.Volume, Source: not null })
        .Concat(service.GetAnonymousPaths(service.Container)
            .Select(path => new Mount(MountType.Volume, AnonymousVolume.GetNameTemplate(service.FullName, path), path)));

    private static List<string> FindExisting(Snapshot state, string template) =>
    [
        .. state.Nodes.SelectMany(node => node.GetVolumeNames())
            .Where(name => VolumeNameTemplate.Matches(template, name)).Distinct().Order(StringComparer.Ordinal),
    ];

    private static bool Overlap(string one, string other) =>
        VolumeNameTemplate.Matches(one, other) || VolumeNameTemplate.Matches(other, one);

    private static string GetRepository(ContainerSpec container) =>
        ImageReferenceParser.NameOf(container.Image).Split('/')[^1];
}
