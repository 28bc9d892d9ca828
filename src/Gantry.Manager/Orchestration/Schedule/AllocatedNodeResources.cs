using Gantry.Model.Ids;

namespace Gantry.Manager.Orchestration.Schedule;

/// <summary>
/// The resources held by the tasks of one node. A task placed as a replacement only counts for what it needs beyond the
/// task that it replaces.
/// </summary>
internal sealed class AllocatedNodeResources(NodeId node, ResourceAmount held)
{
    // Resources of leaving tasks that were already credited to their replacements: each is credited only once.
    private List<(TaskId Leaving, ResourceAmount Given)>? _given;

    public ResourceAmount Held { get; private set; } = held;

    public void Reset(ResourceAmount now) => (Held, _given) = (now, null);

    /// <summary>The resources released when <paramref name="replaced"/> end. Tasks on other nodes are ignored.</summary>
    public ResourceAmount GetReleased(IReadOnlyList<PlacedTask> replaced)
    {
        var credit = default(ResourceAmount);
        for (var i = 0; i < replaced.Count; i++)
            credit += GetReleased(replaced[i]);
        return credit;
    }

    /// <returns>By how much the resources held on the node increase.</returns>
    public ResourceAmount Add(ResourceAmount need, IReadOnlyList<PlacedTask> replaced)
    {
        var beyond = need;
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

        var credit = ResourceAmount.FromReservation(task.Reservation, task.DiskBytes);
        foreach (var (leaving, given) in _given ?? [])
        {
            if (leaving == task.Id)
                credit -= given;
        }

        return credit.ClampToZero();
    }
}
