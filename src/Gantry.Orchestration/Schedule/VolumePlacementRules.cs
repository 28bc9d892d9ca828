using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Schedule.Filters;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Schedule;

/// <summary>
/// Restricts the nodes of a slot to those that have the data of its volumes, or may create them. Pure.
/// </summary>
internal static class VolumePlacementRules
{
    /// <summary>
    /// Whether the rules differ between the slots of a service, so that each needs a request of its own.
    /// </summary>
    public static bool HasPerSlotRules(Service service, ContainerSpec container) =>
        !service.FileSpec.Mode.IsGlobal
        && service
            .GetVolumes(container)
            .Any(name => VolumeNameTemplate.IsTemplate(name) || VolumeUse.NeedsVolumePerNode(service.Spec));

    /// <summary>Adds the rules of one slot to a request, for its volumes and its host folders.</summary>
    public static PlacementRequest Apply(
        PlacementRequest request,
        Snapshot state,
        Service service,
        ContainerSpec container,
        int slot
    )
    {
        request = ApplyVolumes(request, state, service, container, slot);
        request = RestoredVolumePlacementRules.Apply(request, state, service);
        return HostFolderPlacementRules.Apply(request, state, service, slot);
    }

    private static PlacementRequest ApplyVolumes(
        PlacementRequest request,
        Snapshot state,
        Service service,
        ContainerSpec container,
        int slot
    )
    {
        if (service.FileSpec.Mode.IsGlobal || !service.GetVolumes(container).Any())
            return request;
        var (shared, rejections) = (new List<string>(), new Dictionary<NodeId, (string Reason, string Change)>());
        var uses = state.GetUses(service, container, slot, node: null).ToList();
        foreach (var use in uses)
        {
            if (!use.IsPerNode && use.Volume.Homes.Count <= 1)
                shared.Add(use.Volume.Name);
            foreach (var (node, rejection) in FindRejections(state, use))
                rejections.TryAdd(node, rejection);
        }

        return request with
        {
            Volumes = shared,
            VolumeRefusals = rejections,
            HasVolumePerNode = uses.Exists(use => use.IsPerNode),
            IsTiedToData = uses.Exists(use => FindRequiredHomes(state, use).Any()),
        };
    }

    private static IEnumerable<(NodeId Node, (string Reason, string Change) Refusal)> FindRejections(
        Snapshot state,
        VolumeUse use
    )
    {
        var volume = use.Volume;
        if (!use.IsPerNode && volume.Homes.Count == 1)
            return [];
        List<Node> homes = [.. FindRequiredHomes(state, use).Select(home => state.Find(home.Node)).OfType<Node>()];
        return homes.Count > 0
            ? state
                .Nodes.Where(node => !homes.Contains(node))
                .Select(node => (node.Id, DescribeOtherHome(volume, homes, node)))
            : state
                .Nodes.Select(node => (node.Id, Refusal: FindNewCopyRejection(use, node)))
                .Where(n => n.Refusal is not null)
                .Select(n => (n.Id, n.Refusal!.Value));
    }

    // Restoring or moving the data to another home would replace that of another slot.
    private static (string Reason, string Change) DescribeOtherHome(Volume volume, List<Node> homes, Node node)
    {
        var rejection = VolumeFilter.DescribeRejection(volume.Name, homes, node, isPerNode: true);
        return volume.FindHome(node.Id) is null
            ? rejection
            : (
                rejection.Reason,
                $"make {homes[0].Name} available, or add a node for this replica's copy of volume {volume.Name}"
            );
    }

    // A slot without a home takes data that no other slot has, before it starts with none.
    private static IEnumerable<VolumeHome> FindRequiredHomes(Snapshot state, VolumeUse use)
    {
        if (use.BoundHome is { } bound)
            return [bound];
        if (!use.IsPerNode)
            return use.Volume.Homes;
        var requirements = new LoadIndependentNodeRequirements(use.Service.Spec.Placement);
        return use.Volume.Homes.Where(home =>
            use.Service.Spec.Container.SidecarOf is null
            && !use.GetSiblings(home).Any()
            && state.Find(home.Node) is { } node
            && (requirements.GetFailedFilters(node) & ~(1 << (int)NodeFilterKind.State)) == 0
        );
    }

    private static (string Reason, string Change)? FindNewCopyRejection(VolumeUse use, Node node)
    {
        var name = use.Volume.Name;
        if (use.Volume.StaleNodes.Contains(node.Id))
        {
            var copy = $"{name} --node {node.Name}";
            return (
                $"has a stale copy of volume {name}",
                $"use that copy if it is this replica's (gantry volume use {copy}), or delete its data (gantry volume rm {copy})"
            );
        }

        if (use.Volume.FindHome(node.Id) is { } home)
            return use.GetSiblings(home).Count() < use.Capacity
                ? null
                : ($"its volume {name} belongs to {string.Join(", ", use.GetSiblings(home))}", "add a node");
        return use.Volume is { Spec.External: true, Homes.Count: > 0 }
            ? ($"does not have the external volume {name}", $"create volume {name} there")
            : null;
    }
}
