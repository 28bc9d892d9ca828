using Gantry.Manager.Orchestration.Volumes;
using Gantry.Manager.State;
using Gantry.Model.Ids;
using Gantry.Model.Services;

namespace Gantry.Manager.Orchestration.Schedule;

/// <summary>Places a slot on the node that has its host folders. Pure.</summary>
internal static class HostFolderPlacementRules
{
    /// <summary>Adds the rules of host folders to a request that has those of volumes.</summary>
    public static PlacementRequest Apply(PlacementRequest request, Snapshot state, Service service)
    {
        if (!HostPaths.GetUnshared(service.Spec).Any() && !HostFolderRules.HasFolders(state, service))
            return request;

        // Only a user gives a volume another home, and a failover must not wait for the lost node.
        if (request.IsTiedToData || service.FileSpec.Container.SidecarOf is not null)
            return request;
        if (HostFolderRules.FindPin(state, service) is { } pin)
            return Restrict(request, state, pin);

        var owner = HostFolderRules.GetOwner(state, service);
        return request with
        {
            Slots =
            [
                .. request.Slots.Select(slot =>
                    FindPreferredNode(state, owner, service.OneOffSlot ?? slot.Slot) is { } node
                        ? slot with
                        {
                            Preferred = node,
                            HasDataOnPreferred = true,
                        }
                        : slot with
                        {
                            Preferred = slot.Preferred ?? FindNeighbourNode(state, service),
                        }
                ),
            ],
        };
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

    // On one machine, the services of a file that mount the same path see the same data.
    private static NodeId? FindNeighbourNode(Snapshot state, Service service) =>
        (
            from other in state.GetServices(service.Stack)
            where
                other.Id != service.Id
                && service.Spec is { Replicas: <= 1, Placement: { AntiAffinities: [], Preferences: [] } }
            let paths = HostPaths.GetUnshared(other.Spec).Intersect(HostPaths.GetUnshared(service.Spec)).ToList()
            where paths.Count > 0
            select other
                .HostFolders?.LastOrDefault(folder => folder.LeftAt is null && paths.Contains(folder.Path))
                ?.Node
                ?? state
                    .GetTasks(other.Id)
                    .LastOrDefault(task => task.Observed.LocalFolders?.Intersect(paths).Any() ?? task.HoldsResources)
                    ?.NodeId
        ).FirstOrDefault(node => node is not null);

    private static PlacementRequest Restrict(PlacementRequest request, Snapshot state, HostFolder pin)
    {
        var refusals = request.VolumeRefusals.ToDictionary();
        foreach (var node in state.Nodes.Where(node => node.Id != pin.Node))
            refusals[node.Id] = (
                $"it needs the folder {HostFolderMessages.FormatLocation(state, pin)}",
                $"copy the folder there and add the constraint node.name=={node.Name}, or list it in x-gantry.shared_folders"
            );
        return request with { VolumeRefusals = refusals, IsTiedToData = true };
    }
}
