using Gantry.Model.Ids;

namespace Gantry.Model.Volumes;

/// <summary>A home that was replaced while its node was unreachable, so that its tasks could not be stopped first.</summary>
/// <param name="At">When it was replaced, by the manager's clock.</param>
public sealed record AbandonedHome(NodeId Node, DateTimeOffset At);
