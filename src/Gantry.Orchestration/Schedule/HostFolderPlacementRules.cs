using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Schedule;

/// <summary>Places a slot on the node that has its host folders. Pure.</summary>
internal static class HostFolderPlacementRules
{
    /// <summary>Adds the rules of host folders to a request that has those of volumes.</summary>
    /// <param name="firstSlot">The only one of the request, if <see cref="HostFolderRules.HasPinPerSlot"/>.</param>
    public static PlacementRequest Apply(PlacementRequest request, Snapshot state, Service service, int firstSlot)
    {
        request = PreferEarlierStorage(request, state, service);
        if (!HostPaths.GetMounted(service.Spec).Any() && !HostFolderRules.HasFolders(state, service))
            return request;

        // Only a user gives a volume another home, and a failover must not wait for the lost node.
        if (request.IsTiedToData || service.FileSpec.Container.SidecarOf is not null)
            return request;
        if (HostFolderRules.FindPin(state, service, service.OneOffSlot ?? firstSlot) is { } pin)
            return Restrict(request, state, pin);

        var owner = HostFolderRules.GetOwner(state, service);
        var neighbour = FindNeighbourNode(state, service);
        return request with
        {
            Slots =
            [
                .. request.Slots.Select(slot =>
                    (FindPreferredNode(state, owner, service.OneOffSlot ?? slot.Slot) ?? neighbour) is { } node
                        ? slot with
                        {
                            Preferred = node,
                            HasDataOnPreferred = true,
                        }
                        : slot
                ),
            ],
        };
    }

    // A folder that is new to the service may have its files only there: under another name, or copied as a refusal advises.
    private static PlacementRequest PreferEarlierStorage(PlacementRequest request, Snapshot state, Service service)
    {
        if (request is not { IsTiedToData: false, Slots: [{ Slot: 1, Preferred: null } slot] })
            return request;
        if (service.Spec is not { Replicas: <= 1, Container.Mounts.Count: > 0 })
            return request;

        var node = FindEarlierNode(state, service)
            ?? FindRetainedNode(state, service)
            ?? RemovedServiceRules.FindNode(state, service.Stack, service.Name)?.Id;
        return node is null ? request : request with { Slots = [slot with { Preferred = node }] };
    }

    private static NodeId? FindEarlierNode(Snapshot state, Service service)
    {
        foreach (var revision in state.GetRevisions(service.Id).Reverse())
        {
            var paths = HostPaths.GetWritable(revision.Container);
            if (
                service.HostFolders?.LastOrDefault(folder => folder.LeftAt is null && paths.Contains(folder.Path)) is
                { } used
            )
                return used.Node;

            var homes = state
                .GetUses(service, revision.Container, slot: 1, node: null)
                .SelectMany(use => use.Volume.Homes);
            if (homes.FirstOrDefault() is { } home)
                return home.Node;
        }

        return null;
    }

    // A project that was renamed is a new stack.
    private static NodeId? FindRetainedNode(Snapshot state, Service service)
    {
        var paths = HostPaths.GetUnshared(service.Spec).ToList();
        var retained = paths.Count == 0 ? [] : state.Nodes.SelectMany(node => node.RetainedFolders ?? []);
        return retained
            .FirstOrDefault(entry =>
                entry.Service == service.Name && entry.Folder.Slot == 1 && paths.Contains(entry.Folder.Path)
            )
            ?.Folder.Node;
    }

    // A slot returns to a folder that it has left only if another replica goes on using its present one.
    private static NodeId? FindPreferredNode(Snapshot state, Service owner, int slot)
    {
        if (HostFolderRules.FindHome(state, owner, slot) is not { } home)
            return null;
        var folders = HostFolderRules
            .GetMounted(state, owner)
            .Where(folder => folder.Slot <= owner.Spec.Replicas)
            .ToList();
        var left = folders.FindLast(folder =>
            folder.Slot == slot && folder.LeftAt is not null && state.Find(folder.Node) is { TakesTasks: true }
        );
        return left is not null && folders.Exists(other => other.Slot != slot && other.IsCurrentUseOf(home))
            ? left.Node
            : home.Node;
    }

    // On one machine, a service sees what another one of its file writes to, above or below a path that it mounts.
    private static NodeId? FindNeighbourNode(Snapshot state, Service service) =>
        service.Spec is { Replicas: <= 1, Placement: { AntiAffinities: [], Preferences: [] } }
            ? state
                .GetServices(service.Stack)
                .Where(other => other.Id != service.Id)
                .Select(other => FindWriterNode(state, other, service) ?? FindReaderNode(state, other, service))
                .FirstOrDefault(node => node is not null)
            : null;

    private static NodeId? FindWriterNode(Snapshot state, Service writer, Service reader) =>
        ListCommonPaths(writer, reader) is [_, ..] paths
            ? writer.HostFolders?.LastOrDefault(folder => folder.LeftAt is null && paths.Contains(folder.Path))?.Node
                ?? state
                    .GetTasks(writer.Id)
                    .LastOrDefault(task => task.Observed.LocalFolders?.Intersect(paths).Any() ?? task.HoldsResources)
                    ?.NodeId
            : null;

    // In a first deploy, the reader may be placed before the writer.
    private static NodeId? FindReaderNode(Snapshot state, Service reader, Service writer) =>
        ListCommonPaths(writer, reader) is [_, ..] && state.GetTasks(writer.Id).All(task => task.NodeId is null)
            ? state.GetTasks(reader.Id).LastOrDefault(task => task.HoldsResources)?.NodeId
            : null;

    private static List<string> ListCommonPaths(Service writer, Service reader) =>
        [
            .. HostPaths
                .GetUnshared(writer.Spec)
                .Where(path => HostPaths.GetMounted(reader.Spec).Any(other => HostPaths.Overlap(path, other))),
        ];

    private static PlacementRequest Restrict(PlacementRequest request, Snapshot state, HostFolder pin) =>
        request.TieToData(state.Nodes.Where(node => node.Id != pin.Node), node =>
            (
                $"it needs the folder {HostFolderMessages.FormatLocation(state, pin)}",
                $"copy the folder there and add the constraint node.name=={node.Name}, or list it in x-gantry.shared_folders"
            )
        );
}
