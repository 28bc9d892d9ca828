using Gantry.Model.Ids;
using Gantry.Model.Nodes;

namespace Gantry.Manager.Orchestration.Schedule;

/// <summary>Like <see cref="AllocatedNodeResources"/>, but for countable resources. Created for a node only when a task asks for some.</summary>
/// <param name="held">The reservations of all tasks that have not ended.</param>
internal sealed class AllocatedDiscreteResources(Node node, IEnumerable<DiscreteResource> held)
{
    private readonly List<(DiscreteResource Need, long Amount)> _held = [.. held.Select(need => (need, need.GetRequiredAmount(node.Facts)))];

    // Resources of leaving tasks that were already credited to their replacements: each is credited only once.
    private readonly List<(TaskId Leaving, DiscreteResource Need, long Amount)> _given = [];

    /// <summary>
    /// How many are free for a task that starts after <paramref name="replaced"/> have ended. Null when this node does
    /// not count them.
    /// </summary>
    public long? CountFree(DiscreteResource need, IReadOnlyList<PlacedTask> replaced)
    {
        if (need.GetCapacity(node.Facts) is not { } capacity)
            return null;
        var taken = _held.Where(of => of.Need.IsAlike(need)).Sum(of => of.Amount);
        return capacity - taken + replaced.Sum(task => CountReleased(task, need));
    }

    public void Add(DiscreteResource need, IReadOnlyList<PlacedTask> replaced)
    {
        var beyond = need.GetRequiredAmount(node.Facts);
        foreach (var task in replaced)
        {
            var shared = Math.Min(beyond, CountReleased(task, need));
            if (shared <= 0)
                continue;
            _given.Add((task.Id, need, shared));
            beyond -= shared;
        }

        _held.Add((need, beyond));
    }

    private long CountReleased(PlacedTask task, DiscreteResource need)
    {
        if (task.Node != node.Id)
            return 0;
        var had = task.Counted.Where(of => of.IsAlike(need)).Sum(of => of.GetRequiredAmount(node.Facts));
        return Math.Max(0, had - _given.Where(given => given.Leaving == task.Id && given.Need.IsAlike(need)).Sum(given => given.Amount));
    }
}
