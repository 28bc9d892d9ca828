using System.Globalization;
using Gantry.Model.Nodes;
using Gantry.Model.Services;

namespace Gantry.Manager.Schedule.Filters;

/// <summary>The requirements of a service that do not depend on what else is placed on a node.</summary>
/// <param name="admitsFlapping">Whether a node that is reachable again passes before it has been stable for long enough.</param>
internal sealed class LoadIndependentNodeRequirements(Placement placement, bool admitsFlapping = false)
{
    private readonly string? _platform = placement.Platform;
    private readonly List<(Constraint? Constraint, string Problem)> _constraints =
        [.. placement.Constraints.Select(text => (Constraint.TryParse(text, out var problem), problem))];

    public bool AdmittedBy(Node node) => RefusingFilters(node) == 0;

    /// <summary>The filters that reject the node, as bits <c>1 &lt;&lt; filter</c>.</summary>
    public int RefusingFilters(Node node)
    {
        var refusing = IsUsable(node) ? 0 : 1 << (int)NodeFilterKind.State;
        if (node.Availability != NodeAvailability.Active)
            refusing |= 1 << (int)NodeFilterKind.Availability;
        if (!PlatformFilter.Passes(_platform, node))
            refusing |= 1 << (int)NodeFilterKind.Platform;
        if (_constraints.Any(wanted => wanted.Constraint?.IsMetBy(node) != true))
            refusing |= 1 << (int)NodeFilterKind.Constraint;
        return refusing;
    }

    public IEnumerable<(NodeFilterKind Filter, string Reason, string Change)> Refusals(Node node)
    {
        if (!IsUsable(node))
            yield return (NodeFilterKind.State, NodeStateFilter.StateReason(node), "bring the node back");
        if (node.Availability != NodeAvailability.Active)
            yield return (NodeFilterKind.Availability, NodeStateFilter.AvailabilityReason(node), NodeStateFilter.AvailabilityChange(node));
        if (!PlatformFilter.Passes(_platform, node))
            yield return (NodeFilterKind.Platform, PlatformFilter.Reason(_platform, node), $"use an image for {PlatformFilter.Of(node)}");
        foreach (var (constraint, problem) in _constraints)
        {
            if (constraint is null)
                yield return (NodeFilterKind.Constraint, problem, "correct the constraint");
            else if (!constraint.IsMetBy(node))
                yield return (NodeFilterKind.Constraint, constraint.ReasonFor(node), constraint.ChangeFor(node));
        }
    }

    private bool IsUsable(Node node) => node.IsSteady || (admitsFlapping && node.State == NodeState.Ready);
}

/// <summary>Requires a node to be reachable and to accept new tasks.</summary>
internal static class NodeStateFilter
{
    public static string StateReason(Node node)
    {
        var what = node.State switch
        {
            NodeState.Unknown => "has never connected",
            NodeState.EngineDown => "engine not responding",
            NodeState.Down => "down",
            NodeState.Suspected => "unreachable",
            NodeState.Incompatible => "its worker has an unsupported version",
            NodeState.Ready => node.SettledAt is null ? "ready" : "back",
            NodeState.Unrecognized => "in a state that this version of Gantry does not know",
            _ => throw new ArgumentOutOfRangeException(nameof(node), node.State, "No such node state."),
        };
        var since = node.StateSince is { } at
            ? string.Create(CultureInfo.InvariantCulture, $" since {at.UtcDateTime:yyyy-MM-dd HH:mm:ss}Z")
            : "";
        return node.Problem is null ? what + since : $"{what}{since}: {node.Problem}";
    }

    public static string AvailabilityReason(Node node) => node.Availability switch
    {
        NodeAvailability.Active => "active",
        NodeAvailability.Pause => "paused",
        NodeAvailability.Drain => "drained",
        NodeAvailability.Unrecognized => "has an availability that this version of Gantry does not know",
        _ => throw new ArgumentOutOfRangeException(nameof(node), node.Availability, "No such availability."),
    };

    public static string AvailabilityChange(Node node) =>
        node.Availability == NodeAvailability.Drain ? "undrain the node" : "set the node active";
}

/// <summary>Requires a node to match the operating system and architecture of the image.</summary>
internal static class PlatformFilter
{
    /// <param name="platform">
    /// <c>os/arch</c>, <c>os/arch/variant</c> or <c>os</c>. Engines do not report their variant, so it is not compared.
    /// </param>
    public static bool Passes(string? platform, Node node)
    {
        if (string.IsNullOrEmpty(platform))
            return true;

        var parts = platform.Split('/');
        return parts[0].Equals(node.Facts.Os, StringComparison.OrdinalIgnoreCase)
            && (parts.Length == 1 || Architecture(parts[1]) == Architecture(node.Facts.Architecture));
    }

    public static string Reason(string? platform, Node node) =>
        $"platform: needs {platform}, is {Of(node)}";

    public static string Of(Node node) =>
        node.Facts.Os.Length == 0 ? "unknown" : $"{node.Facts.Os}/{Architecture(node.Facts.Architecture)}";

    /// <summary>Converts an architecture to its name in images: kernels and engines use other names for the same processors.</summary>
    public static string Architecture(string name) => name.ToLowerInvariant() switch
    {
        "x86_64" or "x86-64" => "amd64",
        "aarch64" => "arm64",
        "armv6l" or "armv7l" or "armhf" => "arm",
        "i386" or "i686" => "386",
        var known => known,
    };
}
