namespace Gantry.Orchestration.Schedule;

/// <summary>
/// Counts the tasks of other services that a request's affinities refer to, by node. The counts do not change while the
/// request is placed, so they are computed once.
/// </summary>
internal sealed class AffinityTaskCounts
{
    private readonly List<(ResolvedServiceAffinity Of, Dictionary<int, int> Tasks)> _counted = [];

    public AffinityTaskCounts(SchedulingCycle cycle, IReadOnlyList<ResolvedServiceAffinity> affinities)
    {
        foreach (var affinity in affinities)
        {
            var tasks = new Dictionary<int, int>();
            foreach (var (node, live) in cycle.GetTaskCounts(affinity.Service, affinity.Present).Tasks.Index())
            {
                if (live > 0)
                    tasks[node] = live;
            }

            _counted.Add((affinity, tasks));
        }
    }

    /// <summary>The sum of the weights of the affinities that apply to the node.</summary>
    public int GetWeight(int node) =>
        _counted.Sum(affinity => affinity.Tasks.ContainsKey(node) ? affinity.Of.Weight : 0);

    /// <summary>The affinities that the node violates, with the number of such tasks there.</summary>
    public IEnumerable<(ResolvedServiceAffinity Neighbour, int Tasks)> GetViolations(int node)
    {
        foreach (var (affinity, tasks) in _counted)
        {
            if (!IsMet(affinity.Rule, tasks.ContainsKey(node)))
                yield return (affinity, tasks.GetValueOrDefault(node));
        }
    }

    private static bool IsMet(AffinityKind rule, bool isThere) =>
        rule switch
        {
            AffinityKind.Weighs => true,
            AffinityKind.MustBe => isThere,
            AffinityKind.MustNotBe or AffinityKind.MustNotBeForIt => !isThere,
            _ => throw new ArgumentOutOfRangeException(nameof(rule), rule, "No such rule."),
        };
}
