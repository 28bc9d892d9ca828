namespace Gantry.Orchestration.Schedule.Filters;

/// <summary>Checks the services that must run on the node, and those that must not.</summary>
internal static class AffinityFilter
{
    public static int GetFailedFilters(in CandidateNode candidate)
    {
        var failedFilters = 0;
        foreach (var (affinity, _) in candidate.Query.Neighbourhood?.GetViolations(candidate.Index) ?? [])
            failedFilters |= 1 << (int)GetFilterKind(affinity);
        return failedFilters;
    }

    public static IEnumerable<(NodeFilterKind Filter, string Reason, string Change)> GetRejections(
        CandidateNode candidate
    )
    {
        foreach (var (affinity, tasks) in candidate.Query.Neighbourhood?.GetViolations(candidate.Index) ?? [])
        {
            var other = affinity.Service;
            yield return affinity.Rule switch
            {
                AffinityKind.MustBe => (
                    NodeFilterKind.Affinity,
                    $"affinity: needs a task of {other}, has none",
                    $"run a task of {other} there"
                ),
                AffinityKind.MustNotBeForIt => (
                    NodeFilterKind.AntiAffinity,
                    $"anti-affinity of {other}: has {tasks} of its tasks, which must not run with {candidate.Query.Service}",
                    $"move {other} to another node"
                ),
                AffinityKind.MustNotBe => (
                    NodeFilterKind.AntiAffinity,
                    $"anti-affinity: must not run with {other}, has {tasks} of its tasks",
                    $"move {other} to another node"
                ),
                AffinityKind.Weighs => throw new InvalidOperationException(
                    $"An optional affinity cannot exclude a node: {affinity}."
                ),
                _ => throw new ArgumentOutOfRangeException(nameof(candidate), affinity.Rule, "No such rule."),
            };
        }
    }

    private static NodeFilterKind GetFilterKind(ResolvedServiceAffinity affinity) =>
        affinity.Rule == AffinityKind.MustBe ? NodeFilterKind.Affinity : NodeFilterKind.AntiAffinity;
}
