using Gantry.Model.Ids;
using Gantry.Model.Nodes;

namespace Gantry.Orchestration.Schedule;

/// <summary>
/// Like <see cref="AllocatedNodeResources"/>, but for countable resources. Created for a node only when a task asks for
/// some.
/// </summary>
/// <param name="held">The reservations of all tasks that have not ended.</param>
internal sealed class AllocatedDiscreteResources(Node node, IEnumerable<DiscreteResource> held)
{
    private readonly List<(DiscreteResource Need, long Amount)> _held =
    [
        .. held.Select(required => (required, required.GetRequiredAmount(node.Facts))),
    ];

    // Resources of leaving tasks that were already credited to their replacements: each is credited only once.
    private readonly List<(TaskId Leaving, DiscreteResource Need, long Amount)> _given = [];

    /// <summary>
    /// Returns how many units are free for a task that starts after <paramref name="replaced"/> have ended. Null when
    /// this node does not count them.
    /// </summary>
    public long? CountFree(DiscreteResource required, IReadOnlyList<PlacedTask> replaced)
    {
        if (required.CountShares(node) is not { } shares)
            return null;
        var taken = _held.Where(entry => entry.Need.IsAlike(required)).Sum(entry => entry.Amount);

        // One task cannot use two shares of the same GPU.
        return Math.Min(
            shares - taken + replaced.Sum(task => CountReleased(task, required)),
            required.GetCapacity(node.Facts) ?? 0
        );
    }

    public void Add(DiscreteResource required, IReadOnlyList<PlacedTask> replaced)
    {
        var beyond = required.GetRequiredAmount(node.Facts);
        foreach (var task in replaced)
        {
            var shared = Math.Min(beyond, CountReleased(task, required));
            if (shared <= 0)
                continue;
            _given.Add((task.Id, required, shared));
            beyond -= shared;
        }

        _held.Add((required, beyond));
    }

    private long CountReleased(PlacedTask task, DiscreteResource required)
    {
        if (task.Node != node.Id)
            return 0;
        var had = task
            .Counted.Where(resource => resource.IsAlike(required))
            .Sum(resource => resource.GetRequiredAmount(node.Facts));
        return Math.Max(
            0,
            had
                - _given
                    .Where(given => given.Leaving == task.Id && given.Need.IsAlike(required))
                    .Sum(given => given.Amount)
        );
    }
}
