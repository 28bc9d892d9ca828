using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Schedule;

/// <summary>
/// Places the first task of a slot where its <see cref="AnonymousVolume"/> was restored before the service existed. Only that
/// node can tell at which path the image has it, so no other rule knows the volume yet. Pure.
/// </summary>
internal static class RestoredVolumePlacementRules
{
    public static PlacementRequest Apply(PlacementRequest request, Snapshot state, Service service)
    {
        if (request.IsTiedToData || service.FileSpec.Mode.IsGlobal)
            return request;
        if (state.GetTasks(service.Id).Any(task => task.Observed.StartedAt is not null))
            return request;

        var restored = FindRestored(state, service);
        if (restored.Count == 0)
            return request;

        if (request.Slots is not [var only])
            return request with { Slots = [.. request.Slots.Select(slot => Prefer(slot, Find(slot)?.Node))] };
        if (Find(only) is not var (node, volume))
            return request;

        return request.TieToData(state.Nodes.Where(other => other.Id != node.Id), other =>
            (
                $"volume {volume} was restored on node {node.Name}",
                $"make {node.Name} available, or move that volume: gantry volume move {volume} --to {other.Name}"
            )
        );

        RestoredVolume? Find(PendingTask slot) =>
            restored.Find(copy => AnonymousVolume.BelongsTo(copy.Volume, service.FullName, slot.Slot));
    }

    private static PendingTask Prefer(PendingTask slot, Node? node) =>
        node is null ? slot : slot with { Preferred = node.Id, HasDataOnPreferred = true };

    private static List<RestoredVolume> FindRestored(Snapshot state, Service service)
    {
        var prefix = $"{service.FullName}.";
        List<RestoredVolume> restored = [];
        foreach (var node in state.Nodes)
        {
            foreach (var copy in node.VolumeCopies)
            {
                var isUnclaimed = copy is { Service: null, State: VolumeCopyState.Current };
                if (isUnclaimed && copy.Name.StartsWith(prefix, StringComparison.Ordinal))
                    restored.Add(new(node, copy.Name));
            }
        }

        return restored;
    }

    private sealed record RestoredVolume(Node Node, string Volume);
}
