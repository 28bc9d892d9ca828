using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Tasks;
using Gantry.Store;

namespace Gantry.Orchestration.Planning;

/// <summary>Lists the slots of a service whose task is replaced, removed, or cannot be placed. Pure.</summary>
internal static class PlannedTaskChangeFinder
{
    /// <param name="oldId">
    /// Null when there was no such service, likewise <paramref name="nextId"/>. They differ when another service took
    /// over the name.
    /// </param>
    public static IReadOnlyList<PlannedTaskChange> Find(
        Snapshot before,
        ServiceId? oldId,
        Snapshot after,
        ServiceId? nextId
    )
    {
        var old = oldId is { } previous ? GetTasksBySlot(before, previous) : [];
        var next = nextId is { } updated ? GetTasksBySlot(after, updated) : [];
        var slots = old.Keys.Union(next.Keys).OrderBy(k => k.Slot).ThenBy(k => k.Node);
        return
        [
            .. slots
                .Select(slot =>
                    FindChange(before, after, slot.Slot, old.GetValueOrDefault(slot), next.GetValueOrDefault(slot))
                )
                .OfType<PlannedTaskChange>(),
        ];
    }

    private static PlannedTaskChange? FindChange(
        Snapshot before,
        Snapshot after,
        int slot,
        ServiceTask? old,
        ServiceTask? next
    )
    {
        var from = GetNodeName(before, old?.NodeId);
        if (next is null)
            return new PlannedTaskChange(slot, PlannedChangeType.Remove, null, from);
        if (old?.Id == next.Id && (old.State >= TaskState.Assigned || next.State < TaskState.Assigned))
            return null;

        var blocked = next.State < TaskState.Assigned ? GetBlockedReason(next) : null;
        var node = blocked is null ? GetNodeName(after, next.NodeId) : null;
        return new PlannedTaskChange(
            slot,
            old is null || old.Id == next.Id ? PlannedChangeType.Create : PlannedChangeType.Replace,
            node,
            from,
            blocked
        );
    }

    private static string GetBlockedReason(ServiceTask task) =>
        task.NotBefore is { } timestamp
            ? $"waits until {timestamp:HH:mm:ss} UTC, because the previous task failed"
            : task.Observed.Message;

    /// <summary>The newest task of each slot that is wanted, or whose task finished successfully.</summary>
    private static Dictionary<(int Slot, NodeId? Node), ServiceTask> GetTasksBySlot(Snapshot state, ServiceId id)
    {
        var holders = new Dictionary<(int, NodeId?), ServiceTask>();
        foreach (var task in state.GetTasks(id).Where(t => t.IsLive || t.State == TaskState.Complete))
        {
            var slot = (task.Slot, task.Slot > 0 ? null : task.NodeId);
            var isNewer =
                !holders.TryGetValue(slot, out var holder)
                || task.Revision > holder.Revision
                || (task.Revision == holder.Revision && task.IsLive && !holder.IsLive);
            if (isNewer)
                holders[slot] = task;
        }

        return holders;
    }

    private static string? GetNodeName(Snapshot state, NodeId? id) =>
        id is { } node ? state.Find(node)?.Name ?? node.ToString() : null;
}
