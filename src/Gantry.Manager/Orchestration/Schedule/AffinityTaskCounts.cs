namespace Gantry.Manager.Orchestration.Schedule;

/// <summary>
/// Counts the tasks of other services that a request's affinities refer to, by node. The counts do not change while the
/// request is placed, so they are computed once.
/// </summary>
internal sealed class AffinityTaskCounts
{
    private readonly List<(ResolvedServiceAffinity Of, Dictionary<int, int> Tasks)> _counted = [];

    public AffinityTaskCounts(SchedulingCycle set, IReadOnlyList<ResolvedServiceAffinity> neighbours)
    {
        foreach (var neighbour in neighbours)
        {
            var tasks = new Dictionary<int, int>();
            foreach (var (node, live, _) in set.GetTaskCounts(neighbour.Service, neighbour.Present, neighbour.Present.Count).Entries)
            {
                if (live > 0)
                    tasks[node] = live;
            }

            _counted.Add((neighbour, tasks));
        }
    }

    public bool Allows(int node) => _counted.TrueForAll(neighbour => IsMet(neighbour.Of.Rule, neighbour.Tasks.ContainsKey(node)));

    /// <summary>The sum of the weights of the affinities that apply to the node.</summary>
    public int GetWeight(int node) => _counted.Sum(neighbour => neighbour.Tasks.ContainsKey(node) ? neighbour.Of.Weight : 0);

    /// <summary>The affinities that the node violates, with the number of such tasks there.</summary>
    public IEnumerable<(ResolvedServiceAffinity Neighbour, int Tasks)> GetViolations(int node)
    {
        foreach (var (neighbour, tasks) in _counted)
        {
            if (!IsMet(neighbour.Rule, tasks.ContainsKey(node)))
                yield return (neighbour, tasks.GetValueOrDefault(node));
        }
    }

    private static bool IsMet(AffinityKind rule, bool isThere) => rule switch
    {
        AffinityKind.Weighs => true,
        AffinityKind.MustBe => isThere,
        AffinityKind.MustNotBe or AffinityKind.MustNotBeForIt => !isThere,
        _ => throw new ArgumentOutOfRangeException(nameof(rule), rule, "No such rule."),
    };
}
