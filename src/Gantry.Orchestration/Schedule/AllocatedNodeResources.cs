using Gantry.Model.Ids;

namespace Gantry.Orchestration.Schedule;

/// <summary>
/// The resources held by the tasks of one node. A task placed as a replacement only counts for what it needs beyond the
/// task that it replaces.
/// </summary>
internal sealed class AllocatedNodeResources(NodeId node, ResourceAmount reserved)
{
    // Resources of leaving tasks that were already credited to their replacements: each is credited only once.
    private List<(TaskId Leaving, ResourceAmount Given)>? _given;

    public ResourceAmount Held { get; private set; } = reserved;

    /// <summary>
    /// The resources released when <paramref name="replaced"/> end. Tasks on other nodes are ignored.
    /// </summary>
    public ResourceAmount GetReleased(IReadOnlyList<PlacedTask> replaced)
    {
        var released = default(ResourceAmount);
        for (var i = 0; i < replaced.Count; i++)
            released += GetReleased(replaced[i]);
        return released;
    }

    /// <returns>By how much the resources held on the node increase.</returns>
    public ResourceAmount Add(ResourceAmount required, IReadOnlyList<PlacedTask> replaced)
    {
        var beyond = required;
        for (var i = 0; i < replaced.Count; i++)
        {
            var shared = ResourceAmount.Min(beyond, GetReleased(replaced[i])).ClampToZero();
            if (shared == default)
                continue;
            (_given ??= []).Add((replaced[i].Id, shared));
            beyond -= shared;
        }

        Held += beyond;
        return beyond;
    }

    private ResourceAmount GetReleased(PlacedTask task)
    {
        if (task.Node != node)
            return default;

        var released = ResourceAmount.FromReservation(task.Reservation);
        foreach (var (leaving, given) in _given ?? [])
        {
            if (leaving == task.Id)
                released -= given;
        }

        return released.ClampToZero();
    }
}
