using Gantry.Model.Ids;

namespace Gantry.Orchestration.Schedule.Scoring;

/// <summary>A row of the table that explains a placement: the compared values, most important first.</summary>
/// <param name="IsPreferred">The slot asked for this node.</param>
/// <param name="IsAvoided">This revision recently failed too often here.</param>
/// <param name="Wished">
/// Sum of the weights of the preferences that the node meets: higher is better. Null when there are no preferences.
/// </param>
/// <param name="Branches">One entry per level of the properties to spread over.</param>
/// <param name="ReservedShare">Reserved share before placing, 0 to 1 and above.</param>
/// <param name="HeldShareAfter">Reserved share including this task.</param>
/// <param name="Tasks">Tasks of all services.</param>
/// <param name="Epvm">Null for other strategies.</param>
/// <param name="Turn">Round robin: how many nodes away its turn is; null for other strategies.</param>
/// <param name="HasImage">Whether the node is known to have the image. Used to break ties.</param>
internal sealed record NodeScore(
    NodeId NodeId,
    string Node,
    bool IsPreferred,
    bool IsAvoided,
    IReadOnlyList<SpreadGroupTaskCount> Branches,
    int? Wished,
    int ServiceTasks,
    int RecentFailures,
    double ReservedShare,
    double HeldShareAfter,
    int Tasks,
    MarginalPlacementCost? Epvm,
    int? Turn,
    bool HasImage
);

/// <summary>The number of the service's tasks in the node's branch.</summary>
/// <param name="Property">The node property, for example <c>node.labels.zone</c>.</param>
/// <param name="Value">Empty when the node does not have the property.</param>
internal sealed record SpreadGroupTaskCount(string Property, string Value, int Tasks);
