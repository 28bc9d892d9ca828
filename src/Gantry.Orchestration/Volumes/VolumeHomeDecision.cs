using Gantry.Model.Ids;
using Gantry.Model.Tasks;
using Gantry.Model.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Volumes;

/// <summary>
/// Brings the record of a local volume up to date with the copies that nodes report and the tasks that were placed. Pure.
/// </summary>
/// <remarks>
/// <list type="number">
/// <item>It adds homes, but never replaces one: only commands do that.</item>
/// <item>A copy that is stale, incomplete or the target of a running move never becomes a home.</item>
/// <item>If several copies may have the current data, a user chooses.</item>
/// <item>A slot gets no empty volume while a copy may have its data.</item>
/// <item>A home is remembered as long as a slot needs its data, also after its node was removed.</item>
/// <item>A copy that may have the newest data is never marked as stale.</item>
/// </list>
/// </remarks>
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
        var copies = state.FindCopies(volume.Name);
        var isPerNode = uses.Any(use => use.IsPerNode);
        foreach (var node in volume.Nodes)
        {
            if (CanForget(state, volume, node, copies, isPerNode))
                volume = volume.RemoveNode(node);
        }

        volume = BindToOnlyHome(volume, uses);
        volume = Adopt(volume, copies, isPerNode, [.. holders.Select(holder => holder.Node)]);
        foreach (var use in uses.Where(use => use.IsPerSlot).DistinctBy(use => use.Service.Id))
            volume = LimitSlots(use with { Volume = volume });
        foreach (var (use, node) in holders)
            volume = Place(use with { Volume = volume }, node, copies);
        volume = Confirm(volume, copies);
        foreach (var copy in copies)
        {
            if (HasBecomeStale(state, volume, copy))
                volume = volume.MarkStale(copy.Node.Id);
        }

        return volume;
    }

    /// <summary>Returns the copies between which a user must choose; empty if there is no doubt.</summary>
    public static List<NodeVolumeCopy> FindUndecided(Volume volume, List<NodeVolumeCopy> copies, bool isPerNode)
    {
        if (Adopt(volume, copies, isPerNode, inUseOn: []).Homes.Count > 0)
            return [];
        return copies.FindAll(copy => !volume.StaleNodes.Contains(copy.Node.Id));
    }

    /// <summary>
    /// Whether a task must stop, because its volume is being moved or restored, or its node has a stale copy.
    /// </summary>
    public static bool MustStop(Snapshot state, VolumeUse use, ServiceTask task, NodeId node)
    {
        var volume = use.Volume;
        var hasContainer = task.State >= TaskState.Ready;
        if (volume.Move is { } move && move.StopsTasks && move.From == node)
            return true;
        if (hasContainer && state.IsBeingRestored(volume.Name, node))
            return true;

        // A global service would get a new task on the same node at once; that one waits there.
        var isStale = volume.StaleNodes.Contains(node);
        if (use.IsGlobal)
            return isStale && hasContainer;
        var isHomeElsewhere = volume.Homes.Count > 0 && use.FindHome(node)?.Node != node;
        return isStale || isHomeElsewhere;
    }

    /// <summary>Returns the volume with this copy as a home, at a generation above that of every copy.</summary>
    /// <param name="isNewest">Whether the copy is known to have all writes of its lineage. Otherwise it begins another.</param>
    public static Volume Choose(
        Volume volume,
        NodeVolumeCopy copy,
        List<NodeVolumeCopy> copies,
        IReadOnlyList<string> slots,
        bool isNewest
    )
    {
        var highest = Math.Max(volume.Generation, copies.Max(other => other.Generation));
        return (volume with { Generation = highest }).AddHome(
            copy.Node.Id,
            VolumeHomeState.Chosen,
            slots,
            isNewest ? copy.Marker?.Lineage : null
        );
    }

    private static bool CanForget(
        Snapshot state,
        Volume volume,
        NodeId node,
        List<NodeVolumeCopy> copies,
        bool isPerNode
    )
    {
        var nodeWasRemoved = state.Find(node) is null;
        if (volume.FindHome(node) is { } home)
            return nodeWasRemoved && !HasNeededData(home, isPerNode);
        var staleCopyWasDeleted = volume.StaleNodes.Contains(node) && !HasCopy(copies, node);
        return nodeWasRemoved || staleCopyWasDeleted;
    }

    private static bool HasNeededData(VolumeHome home, bool isPerNode)
    {
        if (home.State == VolumeHomeState.New)
            return false;
        return !isPerNode || home.Slots.Count > 0;
    }

    // A stopped service has its data in the only home. That must be recorded before another service adds more homes.
    private static Volume BindToOnlyHome(Volume volume, IReadOnlyList<VolumeUse> uses)
    {
        if (volume.Homes.Count != 1)
            return volume;
        foreach (var use in uses.Where(use => !use.IsPerNode))
            volume = Bind(use with { Volume = volume }, volume.Homes[0].Node);
        return volume;
    }

    private static Volume Adopt(Volume volume, List<NodeVolumeCopy> copies, bool isPerNode, List<NodeId> inUseOn)
    {
        var candidates = copies.FindAll(copy => CanBecomeHome(volume, copy));
        if (isPerNode)
            return AdoptEach(volume, candidates, copies);
        if (volume.Homes.Count > 0)
            return volume;
        return FindCurrent(candidates, copies, inUseOn) is { } current
            ? Choose(volume, current, copies, current.Slots, isNewest: true)
            : volume;
    }

    private static Volume AdoptEach(Volume volume, List<NodeVolumeCopy> candidates, List<NodeVolumeCopy> copies)
    {
        foreach (var copy in candidates.OrderByDescending(copy => copy.Generation))
        {
            var slotHasHome = volume.Homes.Any(home => home.Slots.Intersect(copy.Slots).Any());
            if (!slotHasHome)
                volume = Choose(volume, copy, copies, copy.Slots, isNewest: true);
        }

        return volume;
    }

    private static bool CanBecomeHome(Volume volume, NodeVolumeCopy copy)
    {
        var node = copy.Node.Id;
        var isHome = volume.FindHome(node) is not null;
        var isStale = volume.StaleNodes.Contains(node);
        var isMoveTarget = volume.Move is { } move && move.IsActive && move.To == node;
        return copy.IsUsable && !isHome && !isStale && !isMoveTarget;
    }

    /// <returns>Null if it is unknown which copy has the current data.</returns>
    private static NodeVolumeCopy? FindCurrent(
        List<NodeVolumeCopy> candidates,
        List<NodeVolumeCopy> copies,
        List<NodeId> inUseOn
    )
    {
        // Tasks run before there is a home only in a cluster that was upgraded: their copy has the newest data.
        var used = candidates.FindAll(copy => inUseOn.Contains(copy.Node.Id));
        if (used.Count == 1)
            return used[0];
        if (candidates.Count != 1)
            return null;
        var isNewest = copies.TrueForAll(copy => copy.Generation <= candidates[0].Generation);
        return isNewest ? candidates[0] : null;
    }

    // After max_replicas_per_node was lowered, the lowest slots keep the copy that they shared.
    private static Volume LimitSlots(VolumeUse use)
    {
        var volume = use.Volume;
        foreach (var home in volume.Homes)
        {
            var byNumber = use.GetSiblings(home).OrderBy(key => key.Length).ThenBy(key => key, StringComparer.Ordinal);
            var surplus = byNumber.Skip(use.Capacity).ToList();
            if (surplus.Count > 0)
                volume = volume.UpdateHome(home with { Slots = [.. home.Slots.Except(surplus)] });
        }

        return volume;
    }

    private static Volume Place(VolumeUse use, NodeId node, List<NodeVolumeCopy> copies)
    {
        if (use.Volume.FindHome(node) is null && CanCreateEmpty(use, node, copies))
            use = use with { Volume = use.Volume.AddHome(node, VolumeHomeState.New, []) };
        return Bind(use, node);
    }

    private static bool CanCreateEmpty(VolumeUse use, NodeId node, List<NodeVolumeCopy> copies)
    {
        var volume = use.Volume;
        if (volume.Spec.External || HasCopy(copies, node))
            return false;
        if (volume.Homes.Count == 0)
            return copies.TrueForAll(copy => volume.StaleNodes.Contains(copy.Node.Id));
        return use.IsPerNode && use.BoundHome is null;
    }

    private static Volume Bind(VolumeUse use, NodeId node)
    {
        var volume = use.Volume;
        var hasOwnSlot = !use.IsGlobal && use.Service.OneOffOf is null;
        if (!hasOwnSlot || use.BoundHome is not null)
            return volume;
        if (volume.FindHome(node) is not { } home)
            return volume;
        var hasRoom = use.GetSiblings(home).Count() < use.Capacity;
        return hasRoom ? volume.UpdateHome(home with { Slots = [.. home.Slots, use.Key] }) : volume;
    }

    private static Volume Confirm(Volume volume, List<NodeVolumeCopy> copies)
    {
        foreach (var home in volume.Homes)
        {
            if (copies.Find(copy => copy.Node.Id == home.Node && copy.Matches(home)) is not { } reported)
                continue;
            var confirmed = home with { State = VolumeHomeState.Confirmed, Lineage = reported.Marker?.Lineage };
            if (confirmed != home)
                volume = volume.UpdateHome(confirmed);
        }

        return volume;
    }

    private static bool HasBecomeStale(Snapshot state, Volume volume, NodeVolumeCopy copy)
    {
        var isHomeElsewhere = volume.Homes.Count > 0 && volume.FindHome(copy.Node.Id) is null;
        if (!isHomeElsewhere || volume.StaleNodes.Contains(copy.Node.Id))
            return false;
        var mayHaveNewestData = copy.IsNewerThan(volume) || copy.IsFormerHome(state, volume);
        return !mayHaveNewestData;
    }

    private static bool HasCopy(List<NodeVolumeCopy> copies, NodeId node) =>
        copies.Exists(copy => copy.Node.Id == node);
}
