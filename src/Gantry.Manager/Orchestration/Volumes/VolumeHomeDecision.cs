using Gantry.Manager.State;
using Gantry.Model.Ids;
using Gantry.Model.Tasks;
using Gantry.Model.Volumes;

namespace Gantry.Manager.Orchestration.Volumes;

/// <summary>
/// Brings the record of a local volume up to date with the copies that nodes report and the tasks that were placed. It
/// gives a volume its first home, but never replaces one: only commands do that. Pure.
/// </summary>
internal static class VolumeHomeDecision
{
    /// <param name="uses">The slots that mount the volume.</param>
    /// <param name="holders">The live tasks that mount the volume and have a node, by slot.</param>
    /// <returns>The same object if nothing changes.</returns>
    public static Volume Decide(
        Snapshot state,
        Volume volume,
        IReadOnlyList<VolumeUse> uses,
        IReadOnlyList<(VolumeUse Use, NodeId Node)> holders
    )
    {
        var (copies, isPerNode) = (state.FindCopies(volume.Name), uses.Any(use => use.IsPerNode));
        volume = RemoveGoneCopies(state, volume, copies, isPerNode);

        // Bind services to the only home before another service adds more, because a stopped service has its data
        // there.
        if (volume.Homes is [var only])
            volume = uses.Where(use => !use.IsPerNode)
                .Aggregate(volume, (next, use) => Bind(use with { Volume = next }, only.Node));
        volume = Adopt(volume, copies, isPerNode, [.. holders.Select(h => h.Node)]);
        volume = uses.Where(use => use.IsPerSlot)
            .DistinctBy(use => use.Service.Id)
            .Aggregate(volume, (next, use) => LimitSlots(use with { Volume = next }));
        volume = holders.Aggregate(volume, (next, holder) =>
            Place(holder.Use with { Volume = next }, holder.Node, copies)
        );
        return MarkStale(state, Confirm(volume, copies), copies);
    }

    /// <summary>Returns the copies between which a user must choose; empty if there is no doubt.</summary>
    public static List<NodeVolumeCopy> FindUndecided(Volume volume, List<NodeVolumeCopy> copies, bool isPerNode) =>
        Adopt(volume, copies, isPerNode, []).Homes.Count > 0
            ? []
            : copies.FindAll(copy => !volume.StaleNodes.Contains(copy.Node.Id));

    /// <summary>
    /// Whether a task must stop, because its volume is being moved or restored, or its node has a stale copy.
    /// </summary>
    public static bool MustStop(Snapshot state, VolumeUse use, ServiceTask task, NodeId node)
    {
        var volume = use.Volume;
        if (volume.Move is { StopsTasks: true } move && move.From == node)
            return true;
        if (task.State >= TaskState.Ready && state.IsBeingRestored(volume.Name, node))
            return true;

        // A global service would get a new task on the same node at once; that one waits there.
        if (volume.StaleNodes.Contains(node))
            return !use.IsGlobal || task.State >= TaskState.Ready;
        return !use.IsGlobal && volume.Homes.Count > 0 && use.FindHome(node)?.Node != node;
    }

    // The home on a removed node stays as long as a slot needs its data: that slot waits for a user.
    private static Volume RemoveGoneCopies(
        Snapshot state,
        Volume volume,
        List<NodeVolumeCopy> copies,
        bool isPerNode
    ) =>
        volume
            .Nodes.Where(node =>
                volume.FindHome(node) is { } home
                    ? state.Find(node) is null
                        && (home.State == VolumeHomeState.New || (isPerNode && home.Slots.Count == 0))
                    : state.Find(node) is null
                        || (volume.StaleNodes.Contains(node) && !copies.Exists(c => c.Node.Id == node))
            )
            .Aggregate(volume, (next, node) => next.RemoveNode(node));

    private static Volume Adopt(Volume volume, List<NodeVolumeCopy> copies, bool isPerNode, List<NodeId> inUseOn)
    {
        var candidates = copies.FindAll(copy => IsCandidate(volume, copy));
        if (!isPerNode)
            candidates = volume.Homes.Count > 0 ? [] : SelectOnly(candidates, copies, inUseOn);
        foreach (var copy in candidates.OrderByDescending(c => c.Generation))
        {
            if (!volume.Homes.Any(home => home.Slots.Intersect(copy.Slots).Any()))
                volume = Choose(volume, copy, copies, copy.Slots);
        }

        return volume;
    }

    /// <summary>Returns the volume with this copy as a home, at a generation above that of every copy.</summary>
    public static Volume Choose(
        Volume volume,
        NodeVolumeCopy copy,
        List<NodeVolumeCopy> copies,
        IReadOnlyList<string> slots
    ) =>
        (volume with { Generation = Math.Max(volume.Generation, copies.Max(c => c.Generation)) }).AddHome(
            copy.Node.Id,
            VolumeHomeState.Chosen,
            slots
        );

    private static bool IsCandidate(Volume volume, NodeVolumeCopy copy) =>
        copy.IsUsable
        && volume.FindHome(copy.Node.Id) is null
        && !volume.StaleNodes.Contains(copy.Node.Id)
        && !(volume.Move is { IsActive: true } move && move.To == copy.Node.Id);

    // Tasks run before there is a home only in a cluster that was upgraded: their copy has the newest data.
    private static List<NodeVolumeCopy> SelectOnly(
        List<NodeVolumeCopy> candidates,
        List<NodeVolumeCopy> copies,
        List<NodeId> inUseOn
    ) =>
        candidates.FindAll(c => inUseOn.Contains(c.Node.Id)) is [var used] ? [used]
        : candidates is [var only] && copies.TrueForAll(c => c.Generation <= only.Generation) ? [only]
        : [];

    // After max_replicas_per_node was lowered, the lowest slots keep the copy that they shared.
    private static Volume LimitSlots(VolumeUse use) =>
        use.Volume.Homes.Aggregate(use.Volume, (volume, home) =>
            use.GetSiblings(home)
                .OrderBy(key => key.Length)
                .ThenBy(key => key, StringComparer.Ordinal)
                .Skip(use.Capacity)
                .ToList()
                is { Count: > 0 } surplus
                ? volume.UpdateHome(home with { Slots = [.. home.Slots.Except(surplus)] })
                : volume
        );

    private static Volume Place(VolumeUse use, NodeId node, List<NodeVolumeCopy> copies) =>
        Bind(
            use.Volume.FindHome(node) is null && CanCreate(use, node, copies)
                ? use with
                {
                    Volume = use.Volume.AddHome(node, VolumeHomeState.New, []),
                }
                : use,
            node
        );

    private static bool CanCreate(VolumeUse use, NodeId node, List<NodeVolumeCopy> copies)
    {
        var volume = use.Volume;
        if (volume.Spec.External || volume.StaleNodes.Contains(node) || copies.Exists(c => c.Node.Id == node))
            return false;
        return volume.Homes.Count == 0
            ? copies.TrueForAll(c => volume.StaleNodes.Contains(c.Node.Id))
            : use is { IsPerNode: true, BoundHome: null };
    }

    private static Volume Bind(VolumeUse use, NodeId node) =>
        use is { IsGlobal: false, Service.OneOffOf: null, BoundHome: null }
        && use.Volume.FindHome(node) is { } home
        && use.GetSiblings(home).Count() < use.Capacity
            ? use.Volume.UpdateHome(home with { Slots = [.. home.Slots, use.Key] })
            : use.Volume;

    private static Volume Confirm(Volume volume, List<NodeVolumeCopy> copies) =>
        volume
            .Homes.Where(home =>
                home.State != VolumeHomeState.Confirmed
                && copies.Exists(c => c.Node.Id == home.Node && c.IsUsable && c.Generation == home.Generation)
            )
            .Aggregate(volume, (next, home) => next.UpdateHome(home with { State = VolumeHomeState.Confirmed }));

    private static Volume MarkStale(Snapshot state, Volume volume, List<NodeVolumeCopy> copies) =>
        copies
            .Where(c =>
                volume.Homes.Count > 0
                && volume.FindHome(c.Node.Id) is null
                && !volume.StaleNodes.Contains(c.Node.Id)
                && !c.IsNewerThan(volume)
                && !c.IsFormerHome(state, volume)
            )
            .Aggregate(volume, (next, copy) => next.MarkStale(copy.Node.Id));
}
