using System.Globalization;
using Gantry.Model.Nodes;

namespace Gantry.Orchestration.Schedule.Filters;

/// <summary>Requires a node to be reachable and to accept new tasks.</summary>
internal static class NodeStateFilter
{
    public static string DescribeState(Node node)
    {
        var description = node.State switch
        {
            NodeState.Unknown => "has never connected",
            NodeState.EngineDown => "engine not responding",
            NodeState.Down => "down",
            NodeState.Suspected => "unreachable",
            NodeState.Incompatible => "its worker has an unsupported version",
            NodeState.Ready when node.IsolatedSince is not null =>
                "cut off from other nodes, but connected to the manager",
            NodeState.Ready => node.SettledAt is null ? "ready" : "back",
            NodeState.Unrecognized => "in a state that this version of Gantry does not know",
            _ => throw new ArgumentOutOfRangeException(nameof(node), node.State, "No such node state."),
        };
        var since = node.StateSince is { } timestamp
            ? string.Create(CultureInfo.InvariantCulture, $" since {timestamp.UtcDateTime:yyyy-MM-dd HH:mm:ss}Z")
            : "";
        return node.Problem is null ? description + since : $"{description}{since}: {node.Problem}";
    }

    public static string DescribeAvailability(Node node) =>
        node.Availability switch
        {
            NodeAvailability.Active => "active",
            NodeAvailability.Pause => "paused",
            NodeAvailability.Drain => "drained",
            NodeAvailability.Unrecognized => "has an availability that this version of Gantry does not know",
            _ => throw new ArgumentOutOfRangeException(nameof(node), node.Availability, "No such availability."),
        };

    public static string SuggestAvailabilityChange(Node node) =>
        node.Availability == NodeAvailability.Drain ? "undrain the node" : "set the node active";
}
