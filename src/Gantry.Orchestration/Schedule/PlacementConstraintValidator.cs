using Gantry.Model.Services;
using Gantry.Orchestration.Schedule.Filters;

namespace Gantry.Orchestration.Schedule;

/// <summary>
/// Validates a service's placement before it is accepted: the scheduler could only reject every node.
/// </summary>
internal static class PlacementConstraintValidator
{
    /// <returns>One sentence per error; empty when everything is valid.</returns>
    public static IReadOnlyList<string> Validate(Placement placement)
    {
        var problems = new List<string>();
        foreach (var text in placement.Constraints)
        {
            if (Constraint.TryParse(text, out var problem) is null)
                problems.Add(problem);
        }

        foreach (var preference in placement.Preferences)
        {
            if (Constraint.TryParse(preference.Constraint, out var problem) is null)
                problems.Add($"x-gantry.prefer: {problem}");
        }

        foreach (var property in placement.SpreadOver)
        {
            if (NodeProperty.TryParse(property) is null)
                problems.Add($"spread over '{property}': not a node property. Use {NodeProperty.KnownProperties}.");
        }

        if (placement.MaxReplicasPerNode < 0)
            problems.Add(
                $"max_replicas_per_node {placement.MaxReplicasPerNode}: must be 1 or more; remove it for no limit."
            );
        return problems;
    }
}
