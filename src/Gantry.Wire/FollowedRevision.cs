using Gantry.Model.Ids;

namespace Gantry.Wire;

/// <summary>The revision of the store from which a worker got its last assignments.</summary>
/// <param name="Node">The node that the machine was then. It may have joined again since.</param>
public sealed record FollowedRevision(NodeId Node, long Epoch, long Number);
