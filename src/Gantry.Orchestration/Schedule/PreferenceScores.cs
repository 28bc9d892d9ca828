using Gantry.Model.Services;
using Gantry.Orchestration.Schedule.Filters;

namespace Gantry.Orchestration.Schedule;

/// <summary>
/// The preference score of every node for a request: the sum of the weights of the preferences that the node meets and
/// of the affinities to services that it runs. Higher is better.
/// </summary>
internal sealed class PreferenceScores
{
    private readonly int[] _scores;

    public PreferenceScores(
        SchedulingCycle cycle,
        IReadOnlyList<NodePreference> preferences,
        AffinityTaskCounts? affinityCounts
    )
    {
        _scores = new int[cycle.Nodes.Length];
        foreach (var preference in preferences)
        {
            // Invalid constraints are refused before they are stored.
            if (Constraint.TryParse(preference.Constraint, out _) is not { } constraint)
                continue;
            for (var node = 0; node < _scores.Length; node++)
                _scores[node] += constraint.IsMetBy(cycle.Nodes[node].Node) ? preference.Weight : 0;
        }

        for (var node = 0; node < _scores.Length && affinityCounts is not null; node++)
            _scores[node] += affinityCounts.GetWeight(node);
    }

    public int this[int node] => _scores[node];

    /// <returns>Null when there are no preferences.</returns>
    public static PreferenceScores? Compute(
        SchedulingCycle cycle,
        PlacementRequest request,
        AffinityTaskCounts? affinityCounts
    )
    {
        if (
            request.Placement.Preferences.Count == 0
            && request.Neighbours.All(affinity => affinity.Rule != AffinityKind.Weighs)
        )
            return null;
        return new PreferenceScores(cycle, request.Placement.Preferences, affinityCounts);
    }
}
