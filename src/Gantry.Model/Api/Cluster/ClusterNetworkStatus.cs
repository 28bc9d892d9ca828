using Gantry.Model.Json;
using Gantry.Model.Networks;

namespace Gantry.Model.Api;

/// <summary>The networks of all nodes as they are at this moment.</summary>
/// <param name="Findings">The inconsistencies found, one sentence each.</param>
/// <param name="Missing">Names of nodes that did not answer.</param>
public sealed record ClusterNetworkStatus(
    IReadOnlyList<NodeNetworkStatus> Nodes,
    IReadOnlyList<NetworkInconsistency> Findings,
    IReadOnlyList<string> Missing
);

/// <summary>An inconsistency in a node's network state.</summary>
/// <param name="Service">Full name; null if it concerns the whole node.</param>
public sealed record NetworkInconsistency(
    string Node,
    string? Service,
    [property: Masked(MaskRule.Message)] string Text
);
