using Gantry.Model.Nodes;
using Gantry.Model.Services;

namespace Gantry.Orchestration.Schedule.Filters;

/// <summary>The requirements of a service that do not depend on what else is placed on a node.</summary>
/// <param name="admitsFlapping">
/// Whether a node that is reachable again passes before it has been stable for long enough.
/// </param>
internal sealed class LoadIndependentNodeRequirements(
    Placement placement,
    bool admitsFlapping = false,
    EngineRequirement? engine = null
)
{
    private readonly string? _platform = placement.Platform;
    private readonly List<(Constraint? Constraint, string Problem)> _constraints =
    [
        .. placement.Constraints.Select(text => (Constraint.TryParse(text, out var problem), problem)),
    ];

    public bool MeetsConstraints(Node node) => _constraints.All(desired => desired.Constraint?.IsMetBy(node) == true);

    /// <summary>The filters that reject the node, as bits <c>1 &lt;&lt; filter</c>.</summary>
    public int GetFailedFilters(Node node)
    {
        var failedFilters = IsUsable(node) ? 0 : 1 << (int)NodeFilterKind.State;
        if (node.Availability != NodeAvailability.Active)
            failedFilters |= 1 << (int)NodeFilterKind.Availability;
        if (!PlatformFilter.Accepts(_platform, node) || engine?.IsMetBy(node) == false)
            failedFilters |= 1 << (int)NodeFilterKind.Platform;
        if (!MeetsConstraints(node))
            failedFilters |= 1 << (int)NodeFilterKind.Constraint;
        return failedFilters;
    }

    public IEnumerable<(NodeFilterKind Filter, string Reason, string Change)> GetRejections(Node node)
    {
        if (!IsUsable(node))
            yield return (NodeFilterKind.State, NodeStateFilter.DescribeState(node), "bring the node back");
        if (node.Availability != NodeAvailability.Active)
            yield return (
                NodeFilterKind.Availability,
                NodeStateFilter.DescribeAvailability(node),
                NodeStateFilter.SuggestAvailabilityChange(node)
            );
        if (!PlatformFilter.Accepts(_platform, node))
            yield return (
                NodeFilterKind.Platform,
                PlatformFilter.DescribeRejection(_platform, node),
                $"use an image for {PlatformFilter.FormatPlatform(node)}"
            );
        if (engine?.IsMetBy(node) == false)
            yield return (
                NodeFilterKind.Platform,
                $"engine: {engine.Key} needs Docker API {engine.Since}, has {node.Facts.EngineApiVersion}",
                $"upgrade Docker to {engine.Engine}"
            );
        foreach (var (constraint, problem) in _constraints)
        {
            if (constraint is null)
                yield return (NodeFilterKind.Constraint, problem, "correct the constraint");
            else if (!constraint.IsMetBy(node))
                yield return (
                    NodeFilterKind.Constraint,
                    constraint.DescribeMismatch(node),
                    constraint.SuggestFix(node)
                );
        }
    }

    private bool IsUsable(Node node) => node.IsSteady || (admitsFlapping && node.State == NodeState.Ready);
}
