using Gantry.Model.Events;

namespace Gantry.Web.Parts;

/// <summary>What the charts of a page have in common.</summary>
/// <param name="Period">Such as <c>6 hours</c>.</param>
/// <param name="Marks">The releases and restarts.</param>
public sealed record ChartFrame(
    DateTimeOffset From,
    DateTimeOffset To,
    TimeSpan Step,
    string Period,
    IReadOnlyList<ClusterEvent> Marks
);

/// <param name="Second">The value of a second, thinner line; null for none.</param>
public sealed record ChartPoint(DateTimeOffset At, double Value, double? Second = null);
