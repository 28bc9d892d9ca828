using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Dangers;

/// <summary>The services that a stack has once its newest revision is applied. Pure.</summary>
internal sealed record DeclaredStack(
    Snapshot State,
    string Name,
    IReadOnlyList<Service> Services,
    IReadOnlyList<VolumeSpec> Volumes
)
{
    public bool IsStopped => State.FindStack(Name) is { IsStopped: true };

    public static DeclaredStack Read(Snapshot state, string name)
    {
        if (state.FindStack(name) is not { IsRemoved: false } stack)
            return new(state, name, [], []);

        var existing = state.GetServices(name).Where(service => service is { IsRemoved: false, OneOffOf: null });
        var revision = state.FindStackRevision(name, stack.Revision);
        if (revision is null || stack.AppliedRevision == stack.Revision)
            return new(state, name, [.. existing], revision?.Volumes ?? []);

        var deployed = revision.Services.Select(spec =>
            state.FindService(name, spec.Name) switch
            {
                { } service when revision.LeavesAlone(service) => service,
                { IsRemoved: false } service when revision.IsAmendment => MountCoverage.ToService(
                    state,
                    name,
                    spec
                ) with
                {
                    Overrides = service.Overrides,
                },
                _ => MountCoverage.ToService(state, name, spec),
            }
        );
        return new(
            state,
            name,
            [.. deployed.UnionBy(revision.Prune ? [] : existing, service => service.Name)],
            revision.Volumes
        );
    }

    /// <summary>Returns how many replicas a service can get without another request.</summary>
    public static int GetMaxReplicas(Service service) =>
        service.FileSpec.Mode.IsGlobal
            ? ServiceSpec.MaxReplicas
            : service.Overrides.Replicas ?? service.FileSpec.Autoscale?.Max ?? service.FileSpec.Replicas;

    /// <summary>Returns the stack as it would be with these services and volumes in place of those of the same names.</summary>
    public DeclaredStack With(StackSpec part) =>
        this with
        {
            Services =
            [
                .. part
                    .Services.Select(spec => MountCoverage.ToService(State, Name, spec))
                    .UnionBy(Services, service => service.Name),
            ],
            Volumes = [.. part.Volumes.UnionBy(Volumes, volume => volume.Name)],
        };

    public IEnumerable<DeclaredStack> ReadOthers() =>
        State.Stacks.Where(stack => stack.Name != Name).Select(stack => Read(State, stack.Name));

    public Service? Find(string service) => Services.FirstOrDefault(candidate => candidate.Name == service);

    /// <summary>Like <see cref="Find"/>, but also returns a service that was removed, and has left data.</summary>
    public Service? FindLatest(string service) => Find(service) ?? RemovedServiceRules.Find(State, Name, service);

    public bool Mounts(string volume) =>
        Services
            .SelectMany(MountCoverage.GetVolumeMounts)
            .Any(mount => VolumeNameTemplate.Matches(mount.Source!, volume));

    /// <summary>Returns a service with a slot that would mount this volume; null if there is none.</summary>
    public Service? FindUser(string volume) => Services.FirstOrDefault(service => Uses(service, volume));

    /// <param name="name">A name or a name template.</param>
    public VolumeSpec GetVolumeSpec(string name) =>
        Volumes.FirstOrDefault(volume => !volume.External && VolumeNameTemplate.Matches(volume.Name, name))
        ?? State.FindVolume(name)?.Spec
        ?? new VolumeSpec(name, External: Volumes.Any(volume => volume.Name == name));

    /// <returns>The host folder or the volume that has the files of a mount; null if no node can tell what it has.</returns>
    public string? FindPlace(Mount mount)
    {
        if (mount.Type == MountType.Bind)
            return mount.Source!.Contains("{{", StringComparison.Ordinal) ? null : mount.Source;
        if (
            mount is not { Type: MountType.Volume, Source: { } name }
            || GetVolumeSpec(name) is not { IsLocal: true } volume
        )
            return null;

        return (State.FindMadeVolume(name) ?? volume).GetBoundFolder() ?? name;
    }

    /// <summary>Returns the volumes of a name or a name template that a node has, or had when it was removed.</summary>
    public List<string> FindExisting(string template) =>
        [
            .. State
                .Nodes.SelectMany(node => node.GetVolumeNames())
                .Union(
                    State
                        .Volumes.Where(volume => volume.Homes.Any(home => home.State != VolumeHomeState.New))
                        .Select(volume => volume.Name)
                )
                .Where(name => VolumeNameTemplate.Matches(template, name))
                .Order(StringComparer.Ordinal),
        ];

    /// <summary>Whether a task that mounts this volume would get a new, empty one.</summary>
    public bool WouldCreate(string volume) =>
        GetVolumeSpec(volume) is { IsLocal: true, External: false } && FindExisting(volume).Count == 0;

    private static bool Uses(Service service, string volume)
    {
        var slots = Enumerable.Range(1, GetMaxReplicas(service));
        var container = service.FileSpec.Container;
        var template = service.GetVolumes(container).FirstOrDefault(name => VolumeNameTemplate.Matches(name, volume));
        if (template is not null)
            return service.FileSpec.Mode.IsGlobal
                || slots.Any(slot => VolumeNameTemplate.Expand(template, slot, node: null) == volume);

        // The volumes that an image declares are known only once a node has run it, but their names tell the slot.
        return volume.StartsWith(service.FullName, StringComparison.Ordinal)
            && slots.Any(slot => volume.StartsWith($"{service.FullName}.{slot}.", StringComparison.Ordinal))
            && !container.Mounts.Any(mount =>
                VolumeNameTemplate.Matches(AnonymousVolume.GetNameTemplate(service.FullName, mount.Target), volume)
            );
    }
}
